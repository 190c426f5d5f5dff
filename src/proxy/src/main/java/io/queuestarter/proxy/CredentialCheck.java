package io.queuestarter.proxy;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.core.AuthorizationGrantType;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.KeyOrigins;

/**
 * Checks that each SSL bundle and OAuth2 client registration that a queue names exists
 * and is usable, before the proxy applies a configuration.
 *
 * @param environment the configuration
 */
record CredentialCheck(Environment environment) {

	private static final String QUEUES = "kafka-queue.listeners";

	void check(SslBundles bundles, Map<String, ClientRegistration> clients) {
		Binder binder = Binder.get(this.environment);
		Set<String> checked = new HashSet<>();
		binder.bind(QUEUES, Bindable.mapOf(String.class, Uses.class)).orElse(Map.of()).forEach((id, queue) -> {
			String key = QUEUES + (id.contains(".") ? "[" + id + "]" : "." + id) + ".push.";
			String bundle = queue.push().sslBundle();
			if (bundle != null && checked.add(bundle)) {
				checkBundle(key + "ssl-bundle", bundle, bundles);
			}
			String registration = queue.push().oauth2Registration();
			ClientRegistration client = (registration != null) ? clients.get(registration) : null;
			if (registration != null && (client == null
					|| !AuthorizationGrantType.CLIENT_CREDENTIALS.equals(client.getAuthorizationGrantType()))) {
				throw new QueueConfigurationException(
						KeyOrigins.of(key + "oauth2-registration", this.environment) + " is '" + registration
								+ "', but there is no such registration with the grant type client_credentials.",
						"Configure spring.security.oauth2.client.registration." + registration + ".");
			}
		});
	}

	private void checkBundle(String key, String name, SslBundles bundles) {
		if (!bundles.getBundleNames().contains(name)) {
			throw new QueueConfigurationException(
					KeyOrigins.of(key, this.environment) + " is '" + name + "', but there is no such bundle.",
					"Configure it in spring.ssl.bundle, or use one of " + bundles.getBundleNames() + ".");
		}
		try {
			bundles.getBundle(name).createSslContext();
		}
		catch (RuntimeException ex) {
			throw unusable(key, this.environment, ex);
		}
	}

	static QueueConfigurationException unusable(String key, Environment environment, RuntimeException error) {
		return new QueueConfigurationException(KeyOrigins.of(key, environment) + " cannot be used: "
				+ NestedExceptionUtils.getMostSpecificCause(error) + ".", "Correct these credentials.");
	}

	/** The part of a queue's properties that names credentials. */
	record Uses(@DefaultValue Push push) {
	}

	record Push(@Nullable String sslBundle, @Nullable String oauth2Registration) {
	}

}
