package io.queuestarter.autoconfigure.settings;

import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.setting.QueueProperties;

/**
 * Reports an unknown key under {@code kafka-queue} and suggests the closest valid one.
 *
 * @since 0.1.0
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class UnknownQueuePropertyFailureAnalyzer
		extends AbstractFailureAnalyzer<UnboundConfigurationPropertiesException> {

	/** A key of a lane. */
	private static final Pattern LANE = Pattern.compile("lanes\\.named\\.(?:\\[[^]]*]|[^.]+)\\.(.+)");

	private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("kafka-queue");

	@Override
	protected @Nullable FailureAnalysis analyze(Throwable rootFailure, UnboundConfigurationPropertiesException cause) {
		for (ConfigurationProperty property : cause.getUnboundProperties()) {
			if (PREFIX.isAncestorOf(property.getName())) {
				return analyze(property, cause);
			}
		}
		return null;
	}

	/**
	 * Suggests a similar global key, such as {@code doctor.interval}. If there is none,
	 * it suggests and lists the keys of a queue or lane.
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
		String common = Spelling.suggestion(property.getName().subName(1).toString(),
				SettingKey.allOf(KafkaQueueProperties.class)
					.stream()
					.map(SettingKey::name)
					.filter((name) -> !name.matches("defaults.*|listeners"))
					.toList());
		return new FailureAnalysis(
				property.getName() + " is set to '" + property.getValue() + "' (" + property.getOrigin()
						+ "), but there is no such setting" + (ofLane.matches() ? " of a lane." : "."),
				!common.isEmpty() ? "Correct or remove it." + common
						: "Correct or remove it." + Spelling.suggestion(ofLane.matches() ? ofLane.group(1) : key, known)
								+ " Settings of a " + (ofLane.matches() ? "lane" : "queue") + " are: "
								+ String.join(", ", known)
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
