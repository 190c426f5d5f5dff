package io.queuestarter.internal.spring.listener;

/**
 * Thrown when application code calls the Kafka consumer on a worker thread, where only a
 * few read-only methods are available. It is a fault of the code, not of the record.
 */
public final class ConsumerUseException extends UnsupportedOperationException {

	private static final long serialVersionUID = 1L;

	ConsumerUseException(String queue, String method) {
		super("Handlers of queue '" + queue + "' run outside the consumer thread and must not use the consumer, but "
				+ method + " was called");
	}

}
