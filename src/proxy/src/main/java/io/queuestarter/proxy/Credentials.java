package io.queuestarter.proxy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.security.oauth2.client.autoconfigure.OAuth2ClientProperties;
import org.springframework.boot.security.oauth2.client.autoconfigure.OAuth2ClientPropertiesMapper;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;

/**
 * Provides the proxy's SSL bundles and OAuth2 clients, and updates them when the
 * configuration is reloaded. Spring Boot defines its own only at startup, but a queue
 * that is added later may need new ones.
 * <p>
 * A reload has two steps, so that an invalid configuration changes nothing: {@link #read}
 * loads and checks a {@link Version}, and {@code Version.apply()} puts it in force.
 */
@Configuration(proxyBeanMethods = false)
class Credentials implements DisposableBean {

	private static final String SSL = "spring.ssl.bundle";

	private static final String OAUTH2 = "spring.security.oauth2.client";

	private final DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry();

	/** Volatile; replaced as a whole. */
	private volatile Map<String, ClientRegistration> clients = Map.of();

	/**
	 * The SSL and OAuth2 properties in force. Confined to the thread that applies a
	 * version.
	 */
	private Map<String, String> keys = Map.of();

	/**
	 * A small application context in which Spring Boot loads the SSL bundles and watches
	 * their files. Confined to the thread that applies a version.
	 */
	private @Nullable ConfigurableApplicationContext bundleContext;

	Credentials(ConfigurableEnvironment environment) {
		try (Version first = read(environment)) {
			first.apply();
		}
	}

	@Bean
	DefaultSslBundleRegistry sslBundleRegistry() {
		return this.bundles;
	}

	@Bean
	ClientRegistrationRepository clientRegistrationRepository() {
		return (id) -> this.clients.get(id);
	}

	/** Reads and checks a version, but does not use it yet. */
	final Version read(ConfigurableEnvironment environment) {
		Version version = new Version(environment);
		try {
			version.load();
			return version;
		}
		catch (RuntimeException ex) {
			version.close();
			throw ex;
		}
	}

	@Override
	public void destroy() {
		if (this.bundleContext != null) {
			this.bundleContext.close();
		}
	}

	/**
	 * Credentials that are not in force yet. Closing it discards them, unless they were
	 * applied.
	 */
	final class Version implements AutoCloseable {

		private final ConfigurableEnvironment environment;

		private final Map<String, String> keys = new HashMap<>();

		private Map<String, ClientRegistration> clients = Credentials.this.clients;

		/**
		 * The context with the new SSL bundles; null if no bundle has changed, or once
		 * this version is applied.
		 */
		private @Nullable ConfigurableApplicationContext bundleContext;

		private Version(ConfigurableEnvironment environment) {
			this.environment = environment;
		}

		private void load() {
			Binder binder = Binder.get(this.environment);
			for (String prefix : List.of(SSL, OAUTH2)) {
				binder.bind(prefix, Bindable.mapOf(String.class, String.class))
					.orElse(Map.of())
					.forEach((key, value) -> this.keys.put(prefix + "." + key, value));
			}
			if (differs(OAUTH2)) {
				checked(OAUTH2, () -> {
					OAuth2ClientProperties properties = binder.bindOrCreate(OAUTH2, OAuth2ClientProperties.class);
					properties.validate();
					this.clients = new OAuth2ClientPropertiesMapper(properties).asClientRegistrations();
				});
			}
			if (differs(SSL)) {
				checked(SSL, this::loadBundles);
			}
			ConfigurableApplicationContext current = (this.bundleContext != null) ? this.bundleContext
					: Credentials.this.bundleContext;
			new CredentialCheck(this.environment).check(
					(current != null) ? current.getBean(SslBundles.class) : new DefaultSslBundleRegistry(),
					this.clients);
		}

		private void loadBundles() {
			AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
			this.bundleContext = context;
			context.setEnvironment(this.environment);
			context.register(SslAutoConfiguration.class);
			context.refresh();
		}

		private void checked(String prefix, Runnable load) {
			try {
				load.run();
			}
			catch (RuntimeException ex) {
				throw CredentialCheck.unusable(prefix, this.environment, ex);
			}
		}

		private boolean differs(String prefix) {
			return Stream.concat(this.keys.keySet().stream(), Credentials.this.keys.keySet().stream())
				.anyMatch((key) -> key.startsWith(prefix)
						&& !Objects.equals(this.keys.get(key), Credentials.this.keys.get(key)));
		}

		void apply() {
			if (this.bundleContext != null) {
				destroy();
				SslBundles next = this.bundleContext.getBean(SslBundles.class);
				next.getBundleNames().forEach((name) -> publishBundle(name, next));
				Credentials.this.bundleContext = this.bundleContext;
				this.bundleContext = null;
			}
			Credentials.this.clients = this.clients;
			Credentials.this.keys = this.keys;
		}

		/**
		 * Copies a new or changed bundle into the registry that the queues use, and
		 * forwards its later reloads there.
		 */
		private void publishBundle(String name, SslBundles next) {
			DefaultSslBundleRegistry registry = Credentials.this.bundles;
			if (!registry.getBundleNames().contains(name)) {
				registry.registerBundle(name, next.getBundle(name));
			}
			else if (differs(SSL + ".pem." + name + ".") || differs(SSL + ".jks." + name + ".")) {
				registry.updateBundle(name, next.getBundle(name));
			}
			next.addBundleUpdateHandler(name, (reloaded) -> registry.updateBundle(name, reloaded));
		}

		@Override
		public void close() {
			if (this.bundleContext != null) {
				this.bundleContext.close();
			}
		}

	}

}
