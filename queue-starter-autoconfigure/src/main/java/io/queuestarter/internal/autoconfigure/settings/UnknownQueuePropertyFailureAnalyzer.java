package io.queuestarter.internal.autoconfigure.settings;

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

import io.queuestarter.setting.QueueProperties;

/**
 * Reports an unknown key under {@code kafka-queue} and suggests the closest valid one.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class UnknownQueuePropertyFailureAnalyzer
		extends AbstractFailureAnalyzer<UnboundConfigurationPropertiesException> {

	/** A key of a lane. */
	private static final Pattern LANE = Pattern.compile("lanes\\.named\\.(?:\\[[^]]*]|[^.]+)\\.(.+)");

	/** A key below a setting of tenants, where the name of a tenant is meant. */
	private static final Pattern OF_TENANT = Pattern.compile("(.*dispatch\\.tenant-?(rate|max-?in-?flight))[.\\[].+");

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
		String found = property.getName() + " is set to '" + property.getValue() + "' (" + property.getOrigin() + ")";
		Matcher ofTenant = OF_TENANT.matcher(key);
		if (ofTenant.matches()) {
			return new FailureAnalysis(found + ", but tenants have no settings of their own.", "Set "
					+ ofTenant.group(1)
					+ " to one value for all tenants. To give each tenant its own rate, define a QueueTenantRate bean.",
					cause);
		}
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
		return new FailureAnalysis(found + ", but there is no such setting" + (ofLane.matches() ? " of a lane." : "."),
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
