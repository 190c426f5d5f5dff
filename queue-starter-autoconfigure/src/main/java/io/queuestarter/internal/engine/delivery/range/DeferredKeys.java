package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.Digests;
import io.queuestarter.internal.engine.ledger.DeferredKey;

/**
 * The deferred keys of a partition, whose backlogs wait in the log instead of the window
 * (ADR 18). Their records are settled in the ledger when they are read, so the commit
 * must name these keys, too. A record is finished if the ledger has settled it and no key
 * here <em>covers</em> it. <em>Consumer thread only</em>, except where a method says
 * otherwise.
 */
public final class DeferredKeys {

	private final PartitionRange range;

	private final Map<Long, DeferredBacklog> byDigest = new HashMap<>();

	/** Volatile; the oldest first. */
	private volatile List<DeferredBacklog> all = List.of();

	/** Volatile; set before the first record. */
	private volatile boolean isEnabled;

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

	/** The memory for each key. */
	private long bytesPerKey;

	private long recordsTaken;

	private long turns;

	private @Nullable Refusal refusal;

	DeferredKeys(PartitionRange range, List<DeferredKey> stored) {
		this.range = range;
		stored.forEach((key) -> add(new DeferredBacklog(range, key)));
	}

	/** Lets keys be deferred. Otherwise only those of a former owner are finished. */
	public void enable() {
		this.isEnabled = true;
	}

	/** Thread-safe. */
	public boolean isEnabled() {
		return this.isEnabled;
	}

	/** Thread-safe. */
	public boolean isEmpty() {
		return this.all.isEmpty();
	}

	/** Thread-safe. */
	public List<DeferredBacklog> all() {
		return this.all;
	}

	/**
	 * Whether deferring its key covers a record. That must depend on the record alone.
	 */
	public static boolean isDeferrable(ConsumerRecord<byte[], byte[]> record) {
		return LenientHeaders.last(record.headers(), QueueSchedule.HEADER) == null;
	}

	/** The backlog that must still get this record, or null. */
	public @Nullable DeferredBacklog covering(ConsumerRecord<byte[], byte[]> record) {
		DeferredBacklog backlog = (!isEmpty() && isDeferrable(record)) ? this.byDigest.get(Digests.ofKey(record.key()))
				: null;
		return (backlog != null && record.offset() >= backlog.cursor()) ? backlog : null;
	}

	/**
	 * Settles a covered record in the ledger, as the partition's reader meets it.
	 * @return whether the backlog can take it at once; otherwise it waits in the log
	 */
	public boolean pass(DeferredBacklog backlog, long offset) {
		boolean isNew = offset >= this.range.ledger().knownEnd();
		this.range.ledger().appendSettled(offset);
		return backlog.pass(offset, isNew) && backlog.isBelow(this.bytesPerKey);
	}

	/** Takes the next record of a backlog into memory. */
	public Delivery take(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> record, RecordContext context,
			long nowNanos) {
		Delivery delivery = this.range.admitDeferred(record, context, nowNanos);
		// The key is cached while the content is there.
		delivery.orderKey();
		delivery.setDeferrable(true);
		backlog.addNext(delivery);
		this.recordsTaken++;
		return delivery;
	}

	/** Notes a record that no key covers, and that has entered the ledger unsettled. */
	public void noteAdmitted(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		if (this.isEnabled && isDeferrable(record)) {
			delivery.setDeferrable(true);
			if (this.range.ledger().restoredRangesAhead() > 0) {
				this.unfinishedBeforeRestored.add(Digests.ofKey(record.key()));
			}
		}
	}

	/** Notes a record that no key covers, and that a former owner has settled. */
	public void noteRestored(ConsumerRecord<byte[], byte[]> record) {
		if (!this.unfinishedBeforeRestored.isEmpty() && isDeferrable(record)) {
			long digest = Digests.ofKey(record.key());
			if (this.unfinishedBeforeRestored.contains(digest)) {
				this.finishedOutOfTurn.put(digest, record.offset());
			}
		}
	}

	/**
	 * Whether a later record of a key is finished already, as after an operator has
	 * skipped it. Deferring the key would run that record.
	 * @param first the key's first unfinished record
	 */
	public boolean hasFinishedOutOfTurn(Delivery first) {
		return this.finishedOutOfTurn.getOrDefault(DeliveryOrder.digestOf(first), -1L) > first.offset()
				|| Objects.requireNonNull(first.queue()).hasFinishedFollower(first);
	}

	/**
	 * Defers keys. Each keeps the records in memory that have had their turn. The ledger
	 * must have passed all restored offsets.
	 */
	public void defer(Collection<Long> digests) {
		// Keys with the same digest must be deferred together.
		Map<Object, Long> known = new HashMap<>();
		Map<Long, List<Delivery>> records = new LinkedHashMap<>();
		this.range.ledger().forEachOutstanding((delivery) -> {
			Object key = delivery.isDeferrable() ? delivery.orderKey() : null;
			Long digest = (key != null) ? known.computeIfAbsent(key, (same) -> DeliveryOrder.digestOf(delivery)) : null;
			if (digest != null && digests.contains(digest) && !this.byDigest.containsKey(digest)) {
				records.computeIfAbsent(digest, (same) -> new ArrayList<>()).add(delivery);
			}
		});
		records.forEach((digest, unfinished) -> {
			DeferredBacklog backlog = new DeferredBacklog(this.range, digest, unfinished);
			add(backlog);
			unfinished.forEach(this.range::removeFromLedger);
			backlog.returnFollowersToLog();
		});
		this.range.ledger().advance();
	}

	private void add(DeferredBacklog backlog) {
		this.byDigest.put(backlog.digest(), backlog);
		this.all = Stream.concat(this.all.stream(), Stream.of(backlog)).toList();
	}

	/**
	 * Advances each backlog, and releases the keys that have caught up. None is released
	 * while restored offsets lie ahead, because a former owner may have passed its
	 * records there.
	 */
	public void advance() {
		if (!this.unfinishedBeforeRestored.isEmpty() && this.range.ledger().restoredRangesAhead() == 0) {
			this.unfinishedBeforeRestored.clear();
		}
		for (DeferredBacklog backlog : this.all) {
			backlog.advance();
			if (backlog.isEmpty() && this.range.ledger().restoredRangesAhead() == 0) {
				this.byDigest.remove(backlog.digest());
				this.all = this.all.stream().filter((other) -> other != backlog).toList();
			}
		}
	}

	/** The ledger has forgotten its restored offsets from this one on. */
	void lowerTo(long offset) {
		this.all.forEach((backlog) -> backlog.lowerTo(offset));
	}

	/** The backlog with the lowest unfinished offset, or null. Thread-safe. */
	public @Nullable DeferredBacklog oldest() {
		return isEmpty() ? null : this.all.stream().min(Comparator.comparingLong(DeferredBacklog::from)).orElse(null);
	}

	/** The lowest offset that a key covers, or {@link Long#MAX_VALUE}. Thread-safe. */
	public long from() {
		DeferredBacklog oldest = oldest();
		return (oldest != null) ? oldest.from() : Long.MAX_VALUE;
	}

	/** Whether a backlog begins at an offset. Thread-safe. */
	public boolean beginsAt(long offset) {
		return this.all.stream().anyMatch((backlog) -> backlog.from() == offset);
	}

	/** Whether a former owner has left a backlog at an offset. Thread-safe. */
	public boolean isInherited(long offset) {
		return !isEmpty() && this.all.stream().anyMatch((backlog) -> backlog.isInherited(offset));
	}

	/** Whether a backlog of a former owner has not tried its first record yet. */
	public boolean hasUntried() {
		return this.all.stream().anyMatch((backlog) -> backlog.isUntried() && !backlog.isEmpty());
	}

	/** Whether a backlog has no record in memory, but some in the log. */
	public boolean awaitsRecords() {
		return this.all.stream().anyMatch((backlog) -> backlog.first() == null && backlog.hasRecordsInLog());
	}

	/** Roughly the number of covered records that are not in memory. */
	public long recordsInLog() {
		return this.all.stream().mapToLong(DeferredBacklog::recordsInLog).sum();
	}

	/** A number that grows with each record that is taken into memory. */
	public long recordsTaken() {
		return this.recordsTaken;
	}

	public long bytesPerKey() {
		return this.bytesPerKey;
	}

	/**
	 * Sets the memory for each key. A key that has far more returns its followers to the
	 * log.
	 */
	public void setBytesPerKey(long bytes) {
		if (bytes < this.bytesPerKey) {
			this.all.stream()
				.filter((backlog) -> !backlog.isBelow(2 * bytes))
				.forEach(DeferredBacklog::returnFollowersToLog);
		}
		this.bytesPerKey = bytes;
	}

	/**
	 * The backlog whose turn it is to be read, among those that have used half of their
	 * records; or null.
	 */
	public @Nullable DeferredBacklog nextToRead() {
		DeferredBacklog next = this.all.stream()
			.filter((backlog) -> backlog.hasRecordsInLog() && backlog.isBelow(this.bytesPerKey / 2))
			.min(Comparator.comparingLong((backlog) -> backlog.turn))
			.orElse(null);
		if (next != null) {
			next.turn = ++this.turns;
		}
		return next;
	}

	/**
	 * Holds a scheduled or merged record of this partition if it would overtake the
	 * backlog of its key. Thread-safe.
	 * @param delivery a queued record that has not entered the dispatcher
	 * @param enter runs if it is not held
	 * @return whether it is held
	 */
	boolean holdOr(Delivery delivery, Runnable enter) {
		if (!isEmpty() && !delivery.isDeferred() && !delivery.isDeferrable() && delivery.orderKey() != null) {
			long digest = DeliveryOrder.digestOf(delivery);
			for (DeferredBacklog backlog : this.all) {
				if (backlog.digest() == digest
						&& !(delivery.goesBeforeWaiting() && DeliveryOrder.sourceOffsetOf(delivery) < backlog.from())) {
					return backlog.awaited().holdOr(delivery, enter);
				}
			}
		}
		enter.run();
		return false;
	}

	/** Visits the unsettled records in memory, key by key. Thread-safe. */
	public void forEachOutstanding(Consumer<? super Delivery> visitor) {
		this.all.forEach((backlog) -> backlog.forEachOutstanding(visitor));
	}

	List<DeferredKey> stored() {
		return this.all.stream().map(DeferredBacklog::stored).toList();
	}

	void close() {
		this.all.forEach((backlog) -> backlog.awaited().dispatchAll());
	}

	/** Why keys that stop the partition are not deferred, or null. */
	public @Nullable Refusal refusal() {
		return this.refusal;
	}

	public void setRefusal(@Nullable Refusal why) {
		this.refusal = why;
	}

	/** A reason not to defer a key. */
	public enum Refusal {

		/** The commit has no room for all keys that are failing or busy. */
		TOO_MANY_KEYS,

		/** See {@link DeferredKeys#hasFinishedOutOfTurn}. */
		FINISHED_OUT_OF_TURN,

		/** Scheduled records stay in the window. */
		SCHEDULED_RECORDS,

		/** The broker allows less commit metadata than by default. */
		SMALL_METADATA,

		/** An interceptor could change or drop a record that is read again. */
		INTERCEPTOR

	}

}
