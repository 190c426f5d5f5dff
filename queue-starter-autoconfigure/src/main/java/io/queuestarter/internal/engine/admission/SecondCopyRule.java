package io.queuestarter.internal.engine.admission;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * The admission rule that skips a scheduled record if this instance has the same record
 * at another position. If an owner copies a record and fails before its commit, the next
 * owner copies it again. Both copies end in the side partition of their source partition,
 * so they meet here. <em>Thread-safe.</em>
 */
/*
 * Skipping is safe only if the first record certainly stands in for the second. It must
 * have another position, because a record that Kafka delivers again must run again. It
 * must never have been copied, because the second record could be its only successor.
 *
 * It must also have run to its end here, or be unsettled in a partition that the calling
 * consumer still owns, so that Kafka delivers it again if this instance fails. Until it
 * has run, the skip is provisional.
 *
 * In every other case, both run.
 */
final class SecondCopyRule implements Rule {

	private static final Logger LOGGER = LoggerFactory.getLogger(SecondCopyRule.class);

	/** At 100 scheduled records a second, this outlasts a takeover of 45 seconds. */
	private static final int MAX_RECORDS = 10_000;

	private final TimeSource time;

	/** The oldest entry is the first. */
	@GuardedBy("this")
	private final Map<Identity, FirstCopy> records = new LinkedHashMap<>();

	SecondCopyRule(TimeSource time) {
		this.time = time;
	}

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		long due = Schedule.dueMillis(record, this.time);
		if (due == 0 || delivery.polled().history().attempts() > 0
				|| delivery.polled().history().mergesOf(record) > 0) {
			return null;
		}
		Origin origin = Objects.requireNonNullElseGet(delivery.polled().copiedFrom(), () -> Origin.at(record));
		Identity identity = new Identity(delivery.source(), origin.offset(), origin.timestamp(), due,
				31 * Arrays.hashCode(record.key()) + Arrays.hashCode(record.value()));
		return isFirst(identity, delivery) ? null : (second, parkedRecords, copyWriter) -> {
			if (second.settle(DeliveryState.QUEUED)) {
				LOGGER.debug("Skipped {}, a second copy of {}@{}", second, second.source(), origin.offset());
			}
		};
	}

	private synchronized boolean isFirst(Identity identity, Delivery delivery) {
		FirstCopy known = this.records.get(identity);
		if (known != null && known.standsInFor(delivery)) {
			delivery.range().ranges().skippedProvisionally(known.finished);
			return false;
		}
		FirstCopy first = new FirstCopy(delivery);
		delivery.onEnd(first::ended);
		this.records.remove(identity);
		this.records.put(identity, first);
		if (this.records.size() > MAX_RECORDS) {
			this.records.remove(this.records.keySet().iterator().next());
		}
		return true;
	}

	/**
	 * While the queue was stopped, an operator may have reset its offsets for a rerun.
	 */
	synchronized void forget() {
		this.records.clear();
	}

	private record Identity(TopicPartition source, long offset, long timestamp, long dueMillis, int content) {
	}

	private static final class FirstCopy {

		private final TopicPartition partition;

		private final long offset;

		private final Thread consumer = Thread.currentThread();

		/** Volatile; null once it has ended, so that its partition can be collected. */
		private volatile @Nullable Delivery open;

		/** Completed before {@code open} is cleared, if it has run to its end. */
		private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

		FirstCopy(Delivery delivery) {
			this.partition = delivery.range().partition();
			this.offset = delivery.offset();
			this.open = delivery;
		}

		void ended() {
			Delivery delivery = this.open;
			// Retention settles a record without an attempt.
			if (delivery != null && delivery.state() == DeliveryState.SETTLED && !delivery.mayHaveCopy()
					&& delivery.startNumber() > 0) {
				this.finished.complete(true);
			}
			this.open = null;
		}

		boolean standsInFor(Delivery second) {
			if (this.offset == second.offset() && this.partition.equals(second.range().partition())) {
				return false;
			}
			Delivery first = this.open;
			if (first == null) {
				return this.finished.isDone();
			}
			return !first.mayHaveCopy() && first.state() != DeliveryState.RELEASED
					&& !first.range().ranges().isRevoked() && this.consumer.equals(Thread.currentThread());
		}

	}

}
