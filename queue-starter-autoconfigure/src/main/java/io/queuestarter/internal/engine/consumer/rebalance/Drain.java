package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Waits, up to a timeout, for the records in flight of partitions that are revoked or
 * whose consumer stops. The last commit can then include these records. Waiting records
 * are <em>released</em> at once: they stay unsettled, and the next owner runs them.
 * <em>Consumer thread only.</em>
 */
final class Drain {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionRevoker.class);

	/** Time between two checks. */
	static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/**
	 * Longest wait for records whose listener has returned without acknowledging them,
	 * because the acknowledgement may never come.
	 */
	private static final long RESULT_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * Longest wait until the last results of a handover are written for the next owner.
	 */
	private static final long LAST_NOTICE_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final String queue;

	private final List<OwnedPartition> partitions;

	private final Duration timeout;

	private final TimeSource time;

	private final ConsumerSignal signal;

	private final long startNanos;

	private final PermitWaiters permitWaiters;

	/** Calls that were cancelled before the timeout, and are not logged yet. */
	private int cancelledEarly;

	Drain(String queue, List<OwnedPartition> partitions, Duration timeout, TimeSource time, ConsumerSignal signal) {
		this.queue = queue;
		this.partitions = partitions;
		this.timeout = timeout;
		this.time = time;
		this.signal = signal;
		this.permitWaiters = new PermitWaiters(timeout);
		this.startNanos = time.nanoTime();
		partitions.forEach((partition) -> partition.ranges().revoke());
		int running = releaseIdle(true);
		if (running > 0) {
			LOGGER.info("Draining {} of queue '{}': {} records in flight, timeout {}",
					partitions.stream().map(OwnedPartition::id).toList(), queue, running, timeout);
		}
	}

	long elapsedNanos() {
		return this.time.nanoTime() - this.startNanos;
	}

	/**
	 * Waits until the calls have ended, the timeout has passed, or the condition holds.
	 * Returns true only in the last case. If only acknowledgements are outstanding, the
	 * wait ends five seconds after the start of the drain.
	 */
	boolean awaitCallsOr(BooleanSupplier condition) {
		while (releaseIdle(true) > 0 && elapsedNanos() < this.timeout.toNanos()
				&& (elapsedNanos() < RESULT_NANOS || !calls().isEmpty())) {
			if (condition.getAsBoolean()) {
				return true;
			}
			awaitNextCheck(calls());
		}
		return false;
	}

	private void awaitNextCheck(List<Delivery> calls) {
		this.cancelledEarly += this.permitWaiters.cancelIfLate(calls, this.time.nanoTime(),
				this.timeout.toNanos() - elapsedNanos());
		this.signal.await(CHECK_NANOS);
	}

	/**
	 * Cancels the calls that are left, and releases all records.
	 * @param afterCalls runs in between; it may still acknowledge records
	 */
	void cancel(Runnable afterCalls) {
		List<Delivery> unfinished = calls();
		logCancelled(unfinished.size());
		unfinished.forEach(Delivery::release);
		afterCalls.run();
		while (releaseIdle(false) > 0 && elapsedNanos() < this.timeout.toNanos()) {
			this.signal.await(CHECK_NANOS);
		}
	}

	/**
	 * Waits until the timeout for the calls that have continued here after their
	 * partitions moved, and cancels those that are left.
	 */
	void endKeptCalls(Handovers handovers) {
		awaitResults(handovers, this.timeout.toNanos());
		logCancelled(handovers.owesResults() ? handovers.cancel() : 0);
		awaitResults(handovers, elapsedNanos() + LAST_NOTICE_NANOS);
	}

	private void awaitResults(Handovers handovers, long untilNanos) {
		while (handovers.owesResults() && elapsedNanos() < untilNanos) {
			awaitNextCheck(handovers.keptCalls());
		}
	}

	private void logCancelled(int atTimeout) {
		int records = atTimeout + this.cancelledEarly;
		this.cancelledEarly = 0;
		if (records > 0) {
			LOGGER.warn("{} records of queue '{}' did not finish within {}; they are cancelled and run again", records,
					this.queue, this.timeout);
		}
	}

	/**
	 * The records in flight whose listener has not returned, or whose key waits for its
	 * result.
	 */
	List<Delivery> calls() {
		List<Delivery> calls = new ArrayList<>();
		this.partitions.forEach((partition) -> partition.ranges().forEachOutstanding((delivery) -> {
			if (!delivery.waits().awaitsResultAlone() && !delivery.isEnded()) {
				calls.add(delivery);
			}
		}));
		return calls;
	}

	/**
	 * Releases waiting records and returns the number in flight. A processed record
	 * counts until the ledger has it, since the final commit is built from the ledger.
	 * @param awaitsResults whether to keep and count the records whose adopted listener
	 * has returned, but has not delivered its acknowledgement or asynchronous result yet
	 */
	private int releaseIdle(boolean awaitsResults) {
		int running = 0;
		for (OwnedPartition partition : this.partitions) {
			partition.ranges().forEachOutstanding((delivery) -> {
				if (!awaitsResults || !delivery.waits().awaitsResult()) {
					delivery.releaseIfIdle();
				}
			});
			running += (int) partition.ranges().sum(PartitionRange::outstanding);
		}
		return running;
	}

}
