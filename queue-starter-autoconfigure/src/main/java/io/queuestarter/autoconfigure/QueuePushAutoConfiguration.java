package io.queuestarter.autoconfigure;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.security.oauth2.client.OAuth2AuthorizedClientManager;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.push.PushQueues;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.PushConfiguration;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.push.OAuth2Token;
import io.queuestarter.internal.spring.push.PushExtension;
import io.queuestarter.internal.spring.push.PushTracing;
import io.queuestarter.internal.spring.registry.RuntimeQueues;

/**
 * Auto-configuration of push queues, which deliver their records to an HTTP or gRPC
 * service. Each {@link PushExtension} bean is asked, for each new queue and its lanes,
 * what to add to its requests: trace headers, an OAuth2 token, or nothing (null).
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class)
@ConditionalOnBean(QueueDefinitions.class)
public final class QueuePushAutoConfiguration {

	QueuePushAutoConfiguration() {
	}

	@Bean
	PushQueues queueStarterPushQueues(KafkaQueueProperties properties, Environment environment,
			EnvironmentVariables variables, QueueDefinitions definitions, RuntimeQueues queues,
			ConfigurableListableBeanFactory beans) {
		return new PushQueues(new PushConfiguration(properties, environment, variables), definitions, queues, beans);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(ObservationRegistry.class)
	static class Tracing {

		@Bean
		PushExtension queueStarterPushTracing(ObjectProvider<ObservationRegistry> registries) {
			return (queue, registration, key) -> {
				ObservationRegistry registry = registries.getIfUnique(() -> ObservationRegistry.NOOP);
				return registry.isNoop() ? null : new PushTracing(queue, registry);
			};
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(OAuth2AuthorizedClientManager.class)
	static class Tokens {

		@Bean
		PushExtension queueStarterPushTokens(ObjectProvider<ClientRegistrationRepository> repositories) {
			Map<String, OAuth2Token> tokens = new ConcurrentHashMap<>();
			return (queue, registration, key) -> {
				if (registration == null) {
					return null;
				}
				ClientRegistrationRepository repository = repositories.getIfUnique();
				if (repository == null || repository.findByRegistrationId(registration) == null) {
					throw new QueueConfigurationException(
							"kafka-queue.listeners." + queue + "." + key + " is '" + registration
									+ "', but there is no such client registration.",
							"Configure spring.security.oauth2.client.registration." + registration + ".");
				}
				return tokens.computeIfAbsent(registration, (id) -> new OAuth2Token(repository, id));
			};
		}

	}

}
