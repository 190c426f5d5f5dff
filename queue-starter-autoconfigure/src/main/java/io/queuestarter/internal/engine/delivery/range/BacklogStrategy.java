package io.queuestarter.internal.engine.delivery.range;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * What happens to a backlog in one partition: it moves aside to another topic, or it
 * stays in the log. Intake, ranges and the commit ask this strategy, and never the
 * ordering. {@code BacklogStrategies} chooses it.
 * <p>
 * A strategy may take backlogs out of the window, by settling their records in the ledger
 * although they are unfinished. It must then name these backlogs in each commit, and hold
 * the committed offset at the lowest. The default methods describe a strategy that has no
 * such backlogs. <em>Consumer thread only</em>, except where a method says otherwise.
 */
public interface BacklogStrategy {

	/** Admits each record to the ledger, and makes no room. */
	BacklogStrategy NONE = new BacklogStrategy() {
	};

	// Intake

	/** Whether it can take further polled records now. */
	default boolean admitsRecords() {
		return true;
	}

	/**
	 * Takes the next polled record of a range.
	 * @param contexts reads the context of a record
	 * @return the record with its state, or null if it is settled or waits in the log
	 */
	default @Nullable Delivery admit(PartitionRange range, ConsumerRecord<byte[], byte[]> record,
			Function<ConsumerRecord<byte[], byte[]>, RecordContext> contexts, long nowNanos) {
		if (range.isSettledBefore(record)) {
			range.ledger().appendSettled(record.offset());
			return null;
		}
		return range.admit(record, contexts.apply(record), nowNanos);
	}

	/**
	 * Holds a record if it would overtake a backlog. Thread-safe.
	 * @param delivery a queued record that has not entered the dispatcher
	 * @param enter runs if it is not held
	 * @return whether it is held
	 */
	default boolean holdOr(Delivery delivery, Runnable enter) {
		enter.run();
		return false;
	}

	/** Ends all waits, because the partition is no longer read. */
	default void close() {
	}

	/**
	 * Whether the unsettled records in memory are not enough to restart the partition.
	 */
	default boolean needsLog() {
		return false;
	}

	// Making room

	/**
	 * Moves or drops the records that block a range, if it is nearly full.
	 * @return whether further such records may follow soon
	 */
	default boolean makeRoom(PartitionRange range, long nowNanos) {
		return false;
	}

	/**
	 * Drops the content of a record that is about to be submitted, if it will run after
	 * records that are dropped already.
	 */
	default void dropIfBehindDropped(Delivery delivery) {
	}

	// The commit

	/** Moves the backlogs past their finished records. */
	default void advance() {
	}

	/** Notes that the ledger has forgotten its restored offsets from this one on. */
	default void lowerTo(long offset) {
	}

	/** Counts the records of backlogs among offsets that retention has deleted. */
	default void lose(long from, long logStart, LostRecords lost) {
	}

	/** The lowest offset that a backlog holds, or {@link Long#MAX_VALUE}. Thread-safe. */
	default long from() {
		Backlog oldest = oldest();
		return (oldest != null) ? oldest.from() : Long.MAX_VALUE;
	}

	/** Adds the backlogs to the progress of the ledger. */
	default Progress addTo(Supplier<Progress> ofLedger) {
		return ofLedger.get();
	}

	/** Number of backlogs. Thread-safe. */
	default int size() {
		return all().size();
	}

	/** The space that the backlogs need in the commit, in entries of a deferred key. */
	default int entries() {
		return size();
	}

	/** Whether the ledger alone tells which records are finished. Thread-safe. */
	default boolean isEmpty() {
		return size() == 0;
	}

	// The records of the backlogs

	/** Number of the backlogs that are those of keys. Thread-safe. */
	default int deferredKeys() {
		return 0;
	}

	/** Why backlogs that stop the partition stay in its window, or null. */
	default @Nullable DeferralObstacle refusal() {
		return null;
	}

	/** The backlogs that have left the window. Thread-safe. */
	default List<? extends Backlog> all() {
		return List.of();
	}

	/** The backlog that the commit names by this digest, or null. Thread-safe. */
	default @Nullable Backlog find(long digest) {
		return all().stream().filter((backlog) -> backlog.digest() == digest).findAny().orElse(null);
	}

	/** The backlog with the lowest unfinished offset, or null. Thread-safe. */
	default @Nullable Backlog oldest() {
		return isEmpty() ? null : all().stream().min(Comparator.comparingLong(Backlog::from)).orElse(null);
	}

	/** Visits the unsettled records that the backlogs have in memory. Thread-safe. */
	default void forEachOutstanding(Consumer<? super Delivery> visitor) {
	}

	/**
	 * Whether a backlog has a record at an offset that waits for no earlier one.
	 * Thread-safe.
	 */
	default boolean hasTurn(long offset) {
		return false;
	}

	/**
	 * Whether a backlog may have an unfinished record at an offset that could start now.
	 */
	default boolean mayHold(long offset) {
		return false;
	}

	/** Whether a record that was read may be unfinished in a backlog. Thread-safe. */
	default boolean mayHold(ConsumerRecord<byte[], byte[]> record) {
		return false;
	}

	/** Whether records of a key up to an offset may wait in the log. Thread-safe. */
	default boolean mayHoldKey(long digest, long lastOffset) {
		return false;
	}

	/**
	 * A backlog that has a record of a key up to an offset in the log, or null.
	 * Thread-safe.
	 */
	default @Nullable Backlog holding(long digest, long lastOffset) {
		return null;
	}

	/**
	 * The backlog of a tenant or lane that has a record in memory, or null. Thread-safe.
	 */
	default @Nullable Backlog partyOf(Delivery delivery) {
		return null;
	}

	/**
	 * Reads a record of a backlog before its turn, for an operator. Thread-safe.
	 * @param action runs on the consumer thread, before the record can start
	 * @return whether the action has run, which it does not if no backlog has the record;
	 * or {@code null} if records must wait for their turn. Cancel it to end the request
	 */
	default @Nullable CompletableFuture<Boolean> actOutOfTurn(long offset, Consumer<Delivery> action) {
		return null;
	}

	/** Whether a former owner has left a backlog at an offset. Thread-safe. */
	default boolean isInherited(long offset) {
		return false;
	}

	/** Whether a backlog of a former owner has not tried its first record yet. */
	default boolean hasUntried() {
		return false;
	}

	/** Whether a backlog has no record in memory, but some in the log. */
	default boolean awaitsRecords() {
		return false;
	}

	/** A number that grows with each record that a backlog takes into memory. */
	default long recordsTaken() {
		return 0;
	}

	/** What others may know of one backlog, as of the last advance. Thread-safe. */
	interface Backlog {

		long digest();

		/** The offset of its first unfinished record, or a lower one. */
		long from();

		/** Its oldest record in memory, or null. */
		@Nullable Delivery first();

		/** Roughly the number of its records that wait in the log. */
		long shownInLog();

		/** It has no record in the log from this offset on. */
		long shownEnd();

		/** Whether its records can be assumed to have one tenant. */
		default boolean hasOneTenant() {
			return true;
		}

		/** Number of its records that have finished since it left the window. */
		long finished();

	}

}
