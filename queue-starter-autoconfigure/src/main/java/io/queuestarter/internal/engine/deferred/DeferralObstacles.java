package io.queuestarter.internal.engine.deferred;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.ledger.PartitionLedger;

/**
 * What keeps the keys of a partition from being deferred. <em>Consumer thread only.</em>
 */
public final class DeferralObstacles {

	private final PartitionLedger<Delivery> ledger;

	private final AwaitedBacklogs awaited;

	private final boolean isEnabled;

	/**
	 * The keys with an unfinished record among the restored offsets, until those are
	 * passed.
	 */
	private final Set<Long> unfinishedBeforeRestored = new HashSet<>();

	/**
	 * For each of those keys, the last of its restored records that follows an unfinished
	 * one.
	 */
	private final Map<Long, Long> finishedOutOfTurn = new HashMap<>();

	private @Nullable DeferralObstacle current;

	DeferralObstacles(PartitionLedger<Delivery> ledger, AwaitedBacklogs awaited, boolean isEnabled) {
		this.awaited = awaited;
		this.ledger = ledger;
		this.isEnabled = isEnabled;
	}

	/** Whether keys may be deferred. Otherwise only those of a former owner finish. */
	public boolean isEnabled() {
		return this.isEnabled;
	}

	/** Notes a deferrable record that has entered the ledger unsettled. */
	void noteUnfinished(ConsumerRecord<byte[], byte[]> record) {
		if (this.ledger.restoredRangesAhead() > 0) {
			this.unfinishedBeforeRestored.add(Digests.ofKey(record.key()));
		}
	}

	/** Notes a record that no key covers, and that a former owner has settled. */
	void noteRestored(ConsumerRecord<byte[], byte[]> record) {
		if (!this.unfinishedBeforeRestored.isEmpty() && DeferredKeys.isDeferrable(record)) {
			long digest = Digests.ofKey(record.key());
			if (this.unfinishedBeforeRestored.contains(digest)) {
				noteOutOfTurn(digest, record.offset());
			}
		}
	}

	/**
	 * Notes a record that a former owner has finished before an earlier one of its key.
	 */
	void noteOutOfTurn(long digest, long offset) {
		this.finishedOutOfTurn.merge(digest, offset, Math::max);
	}

	void advance() {
		if (!this.unfinishedBeforeRestored.isEmpty() && this.ledger.restoredRangesAhead() == 0) {
			this.unfinishedBeforeRestored.clear();
		}
	}

	/**
	 * Whether a later record of a key is finished already, as after an operator has
	 * skipped it. Deferring the key would run that record. A key whose records supersede
	 * each other always counts, because its correction must not wait in the log.
	 * @param first the key's first unfinished record
	 */
	public boolean hasFinishedOutOfTurn(Delivery first) {
		long digest = DeliveryOrder.digestOf(first);
		return this.finishedOutOfTurn.getOrDefault(digest, -1L) > first.offset() || this.awaited.hasEnded(digest)
				|| Objects.requireNonNull(first.queue()).hasFinishedFollower(first);
	}

	/** Why keys that stop the partition are not deferred, or null. */
	public @Nullable DeferralObstacle current() {
		return this.current;
	}

	public void setCurrent(@Nullable DeferralObstacle obstacle) {
		this.current = obstacle;
	}

}
