package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.GenericMessage;

/**
 * Removes the {@code Acknowledgment} from the message headers of a handler that has no
 * such parameter. The queue does not wait for it, so the header would make a promise that
 * nobody keeps. <em>Thread-safe.</em>
 */
final class AcknowledgmentHeader {

	private static final Logger LOGGER = LoggerFactory.getLogger(AcknowledgmentHeader.class);

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	private final Method handler;

	AcknowledgmentHeader(Method handler) {
		this.handler = handler;
	}

	/**
	 * Removes the header, also from the messages in a batch. A message class of the
	 * application stays as it is, because the handler may take that class.
	 */
	Message<?> removeFrom(Message<?> message) {
		if (message.getClass() != GenericMessage.class) {
			return message;
		}
		Object payload = message.getPayload();
		if (payload instanceof List<?> batch && !batch.isEmpty() && batch.get(0) instanceof Message) {
			payload = batch.stream()
				.map((each) -> (each instanceof Message<?> inner) ? removeFrom(inner) : each)
				.collect(Collectors.toCollection(ArrayList::new));
		}
		OnDemandHeaders headers = (message.getHeaders() instanceof OnDemandHeaders own) ? own
				: new OnDemandHeaders(message::getHeaders);
		headers.withhold(this);
		return (headers == message.getHeaders() && payload == message.getPayload()) ? message
				: new GenericMessage<>(payload, headers);
	}

	static MessageHeaders without(MessageHeaders all) {
		return new OtherHeaders(all);
	}

	/**
	 * The attempt does not fail, because code that serves each of Spring Kafka's ack
	 * modes looks for the header, too.
	 */
	void noteLookup(Object name) {
		if (KafkaHeaders.ACKNOWLEDGMENT.equals(name) && !this.hasWarned.getAndSet(true)) {
			LOGGER.warn("{}.{} looks for an Acknowledgment in the message headers, and finds none. "
					+ "If its work continues on another thread, add a parameter of type Acknowledgment, so that the queue waits",
					this.handler.getDeclaringClass().getSimpleName(), this.handler.getName());
		}
	}

	/** Unlike the public constructor, this one generates no id and no timestamp. */
	private static final class OtherHeaders extends MessageHeaders {

		private static final long serialVersionUID = 1L;

		OtherHeaders(MessageHeaders all) {
			super(null, ID_VALUE_NONE, -1L);
			getRawHeaders().putAll(all);
			getRawHeaders().remove(KafkaHeaders.ACKNOWLEDGMENT);
		}

	}

}
