package io.queuestarter.internal.engine.copies;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Writes copies of records to other topics: dead-letter, side and schedule topics, and
 * the topics of other lanes. A record is settled only once its copy is stored, so a
 * failed write cannot lose it.
 */
@FunctionalInterface
public interface CopyWriter {

	/**
	 * Writes a record to another topic, and settles it when the broker acknowledges the
	 * write. Thread-safe; never blocks and never throws because of a failed write.
	 * <p>
	 * A failed write is repeated until it succeeds or the record is released unsettled,
	 * for example in a rebalance. A record that only moves may run here instead. After
	 * the writer is closed, records are released at once.
	 * @param delivery a polled record in state {@code COPYING}
	 * @param failure why the record is moved
	 */
	void publish(Delivery delivery, Failure failure, Destination destination);

	/**
	 * Like {@link #publish}, for a record that can also wait in memory. The write is
	 * tried at most once; the default implementation does not try it.
	 * @param onNotWritten runs if the copy is not written; the record is then in state
	 * {@code DECIDING}
	 */
	default void offer(Delivery delivery, Failure failure, Destination destination, Runnable onNotWritten) {
		if (delivery.move(DeliveryState.COPYING, DeliveryState.DECIDING)) {
			onNotWritten.run();
		}
	}

}
