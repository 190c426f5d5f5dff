package io.queuestarter.internal.autoconfigure.condition;

import java.util.Locale;
import java.util.Set;

import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcomes;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.KeyOrigins;

/**
 * Evaluates {@link ConditionalOnSwitch}: it matches if a property has any value that
 * Spring Boot's binder reads as true.
 */
public final class SwitchCondition extends SpringBootCondition {

	/** The words that the binder reads as true. */
	private static final Set<String> TRUE = Set.of("true", "on", "yes", "1");

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		MergedAnnotation<ConditionalOnSwitch> annotation = metadata.getAnnotations().get(ConditionalOnSwitch.class);
		String name = annotation.getString("name");
		boolean isOn = isOn(context.getEnvironment(), name, annotation.getBoolean("matchIfMissing"));
		return new Outcome(name, isOn);
	}

	/**
	 * Whether a property is true. An empty or unknown value counts as false, because
	 * existing applications may rely on that.
	 * @param environment the application's settings
	 * @param name the key of the property
	 * @param ifMissing the result if it is not set
	 * @return whether the switch is on
	 */
	public static boolean isOn(Environment environment, String name, boolean ifMissing) {
		return EnvironmentVariables.earlyBinder(environment)
			.bind(name, String.class)
			.map(environment::resolveRequiredPlaceholders)
			.map((value) -> TRUE.contains(value.trim().toLowerCase(Locale.ROOT)))
			.orElseGet(() -> ifMissing);
	}

	/**
	 * Refuses a switch that got another value after its condition had been evaluated.
	 * @param report has the values that the conditions saw
	 * @param environment has the present values
	 */
	public static void refuseLateChanges(ConditionEvaluationReport report, Environment environment) {
		for (ConditionAndOutcomes outcomes : report.getConditionAndOutcomesBySource().values()) {
			for (ConditionAndOutcome each : outcomes) {
				if (each.getOutcome() instanceof Outcome seen
						&& isOn(environment, seen.name, seen.isMatch()) != seen.isMatch()) {
					throw new QueueConfigurationException(
							KeyOrigins.of(seen.name, environment) + " is '" + environment.getProperty(seen.name)
									+ "', but it is set too late, because Spring has already chosen its beans.",
							"Set it in a configuration file or an environment variable.");
				}
			}
		}
	}

	private static final class Outcome extends ConditionOutcome {

		private final String name;

		Outcome(String name, boolean isOn) {
			super(isOn, name + " is " + isOn);
			this.name = name;
		}

	}

}
