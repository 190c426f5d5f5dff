package io.queuestarter.autoconfigure;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.validation.Validator;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.decode.PayloadValidation;

/**
 * Auto-configuration of {@code @Valid} payloads of queues.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class,
		afterName = { "org.springframework.boot.validation.autoconfigure.ValidationAutoConfiguration",
				"org.springframework.boot.autoconfigure.validation.ValidationAutoConfiguration" })
@ConditionalOnClass({ KafkaListenerConfigurer.class, Validator.class })
@ConditionalOnBean(Queues.class)
public final class QueueValidationAutoConfiguration {

	QueueValidationAutoConfiguration() {
	}

	@Bean
	PayloadValidation queueStarterPayloadValidation(ObjectProvider<Validator> validator) {
		return new PayloadValidation(validator);
	}

}
