package io.queuestarter.internal.spring.listener;

/**
 * Code of the application has used the Kafka consumer on a worker thread. That says
 * nothing about the record.
 */
public final class ConsumerUseException extends UnsupportedOperationException {

	private static final long serialVersionUID = 1L;

	ConsumerUseException(String queue, String method) {
		super("Handlers of queue '" + queue + "' run outside the consumer thread and must not use the consumer, but "
				+ method + " was called");
	}

}
