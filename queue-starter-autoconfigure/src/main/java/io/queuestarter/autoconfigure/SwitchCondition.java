package io.queuestarter.autoconfigure;

import java.util.Locale;
import java.util.Set;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Evaluates {@link ConditionalOnSwitch}: it matches if a property has any value that
 * Spring Boot's binder reads as true.
 */
final class SwitchCondition extends SpringBootCondition {

	/** The words that the binder reads as true. */
	private static final Set<String> TRUE = Set.of("true", "on", "yes", "1");

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		MergedAnnotation<ConditionalOnSwitch> annotation = metadata.getAnnotations().get(ConditionalOnSwitch.class);
		String name = annotation.getString("name");
		boolean isOn = isOn(context.getEnvironment(), name, annotation.getBoolean("matchIfMissing"));
		return new ConditionOutcome(isOn, name + " is " + isOn);
	}

	/**
	 * Whether a property is true. An empty or unknown value counts as false, because
	 * existing applications may rely on that.
	 */
	static boolean isOn(Environment environment, String name, boolean ifMissing) {
		String value = environment.getProperty(name);
		return (value != null) ? TRUE.contains(value.trim().toLowerCase(Locale.ROOT)) : ifMissing;
	}

}
