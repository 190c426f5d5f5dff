package io.queuestarter.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

import io.queuestarter.context.ContextInterceptor;
import io.queuestarter.internal.autoconfigure.condition.ConditionalOnSwitch;
import io.queuestarter.internal.base.cluster.ClientProperties;

/**
 * Auto-configuration of the application's producer factories. Records sent by a handler
 * inherit the lane and zone headers of the record being processed.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration
@ConditionalOnClass(DefaultKafkaProducerFactory.class)
@ConditionalOnSwitch(name = "kafka-queue.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KafkaQueueProperties.class)
public final class QueueProducerAutoConfiguration {

	private QueueProducerAutoConfiguration() {
	}

	@Bean
	static BeanPostProcessor queueStarterContextProducerFactories(ObjectProvider<KafkaQueueProperties> properties) {
		return new BeanPostProcessor() {

			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				if (bean instanceof DefaultKafkaProducerFactory<?, ?> factory) {
					addInterceptor(factory, properties.getObject());
				}
				return bean;
			}

		};
	}

	private static void addInterceptor(DefaultKafkaProducerFactory<?, ?> factory, KafkaQueueProperties properties) {
		if (properties.propagation().enabled() && properties.hasLanes()) {
			String key = ProducerConfig.INTERCEPTOR_CLASSES_CONFIG;
			factory.updateConfigs(Map.of(key, withContextInterceptor(factory.getConfigurationProperties().get(key))));
		}
	}

	/**
	 * Adds the {@link ContextInterceptor} to the value of {@code interceptor.classes},
	 * which may be a class, a list of names or classes, or comma-separated text.
	 */
	private static List<Object> withContextInterceptor(@Nullable Object configured) {
		List<Object> interceptors = new ArrayList<>(ClientProperties.listOf(configured));
		if (!interceptors.contains(ContextInterceptor.class)
				&& !interceptors.contains(ContextInterceptor.class.getName())) {
			interceptors.add(ContextInterceptor.class.getName());
		}
		return interceptors;
	}

}
