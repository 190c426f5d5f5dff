package io.queuestarter.internal.autoconfigure.condition;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Conditional;

/**
 * Matches if a setting is true, as the binder reads it. {@code @ConditionalOnProperty}
 * compares texts, so it would take {@code on}, or {@code true} with a trailing space, for
 * false.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.TYPE, ElementType.METHOD })
@Conditional(SwitchCondition.class)
public @interface ConditionalOnSwitch {

	/**
	 * The setting.
	 * @return its key
	 */
	String name();

	/**
	 * The default of the setting.
	 * @return what an absent value means
	 */
	boolean matchIfMissing() default false;

}
