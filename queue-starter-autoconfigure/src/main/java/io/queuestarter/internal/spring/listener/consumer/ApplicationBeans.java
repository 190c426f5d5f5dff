package io.queuestarter.internal.spring.listener.consumer;

import java.util.Map;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionService;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.SendTransactionLimiter;
import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.PayloadValidation;
import io.queuestarter.internal.spring.inbox.Inbox;

/**
 * The beans and settings of the application that a queue uses. They are looked up when
 * the first queue is created, because all other beans exist by then.
 *
 * @param consumers factory of the consumers
 * @param isOwnFactory whether {@code consumers} differs from the application's default
 * consumer factory
 * @param isolationLevel {@code isolation.level} of queues whose annotation has none
 * @param handlerMethods resolves the arguments of handlers, as Spring Kafka does
 * @param validation validates payloads, or {@code null}
 * @param converter converts records to messages
 * @param values converts record values to the parameter types of handlers
 * @param transactions transactions for the sends of handlers, or {@code null}
 * @param observer observes attempts, or {@code null}
 * @param inbox creates the inbox; it returns {@code null} without a database
 * @param hasMdc whether the MDC identifies the record being processed
 * @param producerProperties those of the application's producer factory
 * @param allowsTrailingText whether text may follow the JSON of a key or value
 * @since 0.1.0
 */
public record ApplicationBeans(ConsumerFactory<?, ?> consumers, boolean isOwnFactory, String isolationLevel,
		MessageHandlerMethodFactory handlerMethods, @Nullable PayloadValidation validation,
		RecordMessageConverter converter, ElementConverter values, @Nullable SendTransactionLimiter transactions,
		@Nullable AttemptObserver observer, Supplier<@Nullable Inbox> inbox, boolean hasMdc,
		Supplier<Map<String, Object>> producerProperties, boolean allowsTrailingText) {

	/** Looks up the beans. */
	public interface Source {

		/** The beans for a queue that names no container factory. */
		ApplicationBeans common();

		/**
		 * The beans for a queue that brings its own consumer factory and converter. If
		 * the converter is null, the built-in converter is used.
		 */
		ApplicationBeans with(ConsumerFactory<?, ?> consumers, @Nullable RecordMessageConverter converter);

		/** The application's own converters, which Spring Kafka applies to payloads. */
		ConversionService converters();

		/**
		 * Whether {@code @Transactional} may get a reactive transaction manager.
		 * @param qualifier the one that it names, or empty
		 */
		boolean isReactive(String qualifier);

	}

}
