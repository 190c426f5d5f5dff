package io.queuestarter.internal.base.setting;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Default and limits of a component of {@link QueueProperties}, written as in
 * {@code application.yml}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Setting {

	/**
	 * The value that applies if none is set.
	 * @return the value; empty if it is optional or follows from other settings
	 */
	String builtIn() default "";

	/**
	 * The lowest valid value.
	 * @return the value; empty for no limit
	 */
	String min() default "";

	/**
	 * The highest valid value. It requires {@link #min()}.
	 * @return the value; empty for no limit
	 */
	String max() default "";

	/**
	 * The attribute of {@code @QueueListener} that sets it, too.
	 * @return its name; empty for none
	 */
	String attribute() default "";

}
