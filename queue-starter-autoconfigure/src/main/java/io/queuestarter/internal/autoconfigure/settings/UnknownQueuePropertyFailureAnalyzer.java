package io.queuestarter.internal.autoconfigure.settings;

import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.convert.ConverterNotFoundException;

import io.queuestarter.setting.QueueProperties;

/**
 * Reports an unknown key under {@code kafka-queue} and suggests the closest valid one.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class UnknownQueuePropertyFailureAnalyzer
		extends AbstractFailureAnalyzer<UnboundConfigurationPropertiesException> {

	/** A key of a lane. */
	private static final Pattern LANE = Pattern.compile("lanes\\.named\\.(?:\\[[^]]*]|[^.]+)\\.(.+)");

	/**
	 * Also covers a setting in the place of a queue's id or a lane's name, which Spring
	 * Boot fails to convert.
	 */
	@Override
	public @Nullable FailureAnalysis analyze(Throwable failure) {
		BindException binding = findCause(failure, BindException.class);
		if (binding != null && binding.getCause() instanceof ConverterNotFoundException
				&& List.of(QueueProperties.class, QueueProperties.Lane.class)
					.contains(binding.getTarget().getType().toClass())) {
			String suggestion = KeySuggestion.forKey(binding.getName());
			if (!suggestion.isEmpty()) {
				return new FailureAnalysis(
						binding.getName() + " has a value, but stands where the name of a queue or lane belongs.",
						"Correct or remove it." + suggestion, binding);
			}
		}
		return super.analyze(failure);
	}

	@Override
	protected @Nullable FailureAnalysis analyze(Throwable rootFailure, UnboundConfigurationPropertiesException cause) {
		for (ConfigurationProperty property : cause.getUnboundProperties()) {
			if (VariableNames.ROOT.isAncestorOf(property.getName())) {
				return analyze(property, cause);
			}
		}
		return null;
	}

	/**
	 * Suggests similar keys. It also lists those of a queue or lane, unless the key
	 * stands outside of them and has a suggestion.
	 */
	private static FailureAnalysis analyze(ConfigurationProperty property, Throwable cause) {
		String key = keyOf(property.getName());
		Matcher ofLane = LANE.matcher(key);
		Collection<String> known = SettingKey
			.allOf(ofLane.matches() ? QueueProperties.Lane.class : QueueProperties.class)
			.stream()
			.map(SettingKey::name)
			.sorted()
			.toList();
		String suggestion = KeySuggestion.forKey(property.getName());
		boolean isOfQueue = property.getName()
			.getElement(1, ConfigurationPropertyName.Form.UNIFORM)
			.matches("defaults|listeners");
		return new FailureAnalysis(
				property.getName() + " is set to '" + property.getValue() + "' (" + property.getOrigin()
						+ "), but there is no such setting" + (ofLane.matches() ? " of a lane." : "."),
				(!isOfQueue && !suggestion.isEmpty()) ? KeySuggestion.ADVICE + suggestion
						: KeySuggestion.ADVICE + suggestion + " Settings of a " + (ofLane.matches() ? "lane" : "queue")
								+ " are: " + String.join(", ", known)
								+ ". A queue id with other characters than letters, digits and '-' needs brackets: "
								+ "\"[orders.v1]\".",
				cause);
	}

	/** Part of the name after {@code defaults}, or after {@code listeners} and the id. */
	private static String keyOf(ConfigurationPropertyName name) {
		boolean listener = name.getNumberOfElements() > 3
				&& name.getElement(1, ConfigurationPropertyName.Form.UNIFORM).equals("listeners");
		return name.subName(Math.min(listener ? 3 : 2, name.getNumberOfElements() - 1)).toString();
	}

}
