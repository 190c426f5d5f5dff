package io.queuestarter.internal.engine.deadletter;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Writes records to other topics: dead-letter topics, side topics and topics of other
 * lanes.
 */
@FunctionalInterface
public interface CopyWriter {

	/**
	 * Writes a record to another topic, and settles it when the broker acknowledges the
	 * write. Thread-safe; never blocks and never throws because of a failed write.
	 * <p>
	 * A failed write is repeated until it succeeds or the record is released. After the
	 * publisher is closed, records are released at once.
	 * @param delivery a delivery in state {@code DEAD_LETTERING}
	 * @param failure why the record is moved
	 * @param destination the topic to write to
	 */
	void publish(Delivery delivery, Failure failure, Destination destination);

	/**
	 * The same for a record that may as well stay. Its write is tried at most once.
	 * @param delivery the record
	 * @param failure why it is moved
	 * @param destination topic to write to
	 * @param otherwise gets the record back, in state {@code DECIDED}
	 */
	default void offer(Delivery delivery, Failure failure, Destination destination, Runnable otherwise) {
		if (delivery.move(DeliveryState.DEAD_LETTERING, DeliveryState.DECIDED)) {
			otherwise.run();
		}
	}

}
