package io.queuestarter.internal.engine.handler;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Keeps the order of each key in a batch that has partly failed. If record 1 of a key
 * fails and record 2 counts as processed, the retry of record 1 runs last. With
 * {@code batch.keep-order}, record 2 runs again after it. Without that setting, record 2
 * does not, because the handler may book it twice; a warning says so once.
 * <em>Thread-safe.</em>
 */
public final class BatchOrder {

	/** For an unordered queue. */
	static final BatchOrder NONE = new BatchOrder(null, false);

	private static final Logger LOGGER = LoggerFactory.getLogger(BatchOrder.class);

	private final @Nullable DeliveryOrder order;

	private final boolean isKept;

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	/**
	 * Creates the rule of a lane.
	 * @param order its order, or {@code null} if it is unordered
	 * @param isKept the value of {@code batch.keep-order}
	 */
	public BatchOrder(@Nullable DeliveryOrder order, boolean isKept) {
		this.order = order;
		this.isKept = isKept;
	}

	/**
	 * Finds the records that must run again because of an earlier record of their key.
	 * @param hasFailed whether the record at an index has failed. A record whose attempt
	 * was cut off runs again, too
	 */
	Set<Attempt> followersOfFailures(List<Attempt> records, IntPredicate hasFailed) {
		if (this.order == null || !this.isKept) {
			return Set.of();
		}
		Set<Object> failedKeys = new HashSet<>();
		Set<Attempt> followers = new HashSet<>();
		for (int index = 0; index < records.size(); index++) {
			Attempt attempt = records.get(index);
			Object key = this.order.keyOf(attempt.delivery());
			if (failedKeys.contains(key)) {
				followers.add(attempt);
			}
			else if (key != null && (hasFailed.test(index) || attempt.isCutOff())) {
				failedKeys.add(key);
			}
		}
		return followers;
	}

	/**
	 * Warns if a record that counts as processed has overtaken a failed record of its
	 * key.
	 */
	void warnIfOvertaking(Attempt processed, List<Attempt> failedBefore) {
		DeliveryOrder keys = this.order;
		if (keys != null && !this.hasWarned.get()
				&& failedBefore.stream()
					.anyMatch((failed) -> keys.haveSameOrderKey(failed.delivery(), processed.delivery()))
				&& !this.hasWarned.getAndSet(true)) {
			LOGGER.warn("{} counts as processed, although an earlier record of its key has failed in the same batch. "
					+ "The retry of that record runs last, which breaks the ordering. "
					+ "Let the handler leave out the later records of a failed key, and name them in its QueueBatchException. "
					+ "Or set batch.keep-order to true, as preset 2027b does, if they may run twice",
					processed.delivery());
		}
	}

}
