package io.queuestarter.internal.engine.deferred;

import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The reading by which a new owner of an ordered partition learns the keys of the
 * deferred parties, which no commit has room for. No new record is admitted until it has
 * ended. <em>Consumer thread only.</em>
 */
public final class InheritedKeys {

	private static final Logger LOGGER = LoggerFactory.getLogger(InheritedKeys.class);

	private final BacklogTable table;

	/** The partition's own reader notes the keys from here on. */
	private final long end;

	private long records;

	private boolean hadLastTurn;

	private @Nullable Long startNanos;

	InheritedKeys(BacklogTable table) {
		this.table = table;
		this.end = table.isOrdered ? table.range.ledger().next() : -1;
		continueAt(0);
	}

	public boolean areKnown() {
		return this.table.awaited.unknownFrom() == Long.MAX_VALUE;
	}

	/**
	 * Whether it goes next. The sweeps get every second turn, so that the parties run.
	 */
	public boolean takesTurn() {
		this.hadLastTurn = !this.hadLastTurn && wantsRecords();
		return this.hadLastTurn;
	}

	/** Skips the offsets at which no party has an unfinished record. */
	private void continueAt(long offset) {
		this.table.awaited.setUnknown(this.table.parties()
			.all()
			.stream()
			.mapToLong((party) -> party.nextLacked(offset))
			.min()
			.orElse(this.end), this.end);
	}

	/**
	 * Whether it reads on. While no further key fits, the parties run what it has read.
	 */
	public boolean wantsRecords() {
		return !areKnown() && !this.table.awaited.isFull();
	}

	/** The offset from which it needs the log. */
	public long position() {
		return this.table.awaited.unknownFrom();
	}

	/** Takes records from the head of those that the log has before an offset. */
	public void read(Deque<ConsumerRecord<byte[], byte[]>> polled, long polledEnd, long nowNanos) {
		this.startNanos = Objects.requireNonNullElse(this.startNanos, nowNanos);
		while (!polled.isEmpty() && polled.element().offset() < this.end && !this.table.awaited.isFull()) {
			note(polled.remove());
		}
		continueAt(polled.isEmpty() ? polledEnd : polled.element().offset());
		if (areKnown()) {
			LOGGER.info("Read {} records of '{}' in {} ms to learn the keys of its deferred tenants; it continues now",
					this.records, this.table.range.partition(),
					TimeUnit.NANOSECONDS.toMillis(nowNanos - this.startNanos));
		}
	}

	private void note(ConsumerRecord<byte[], byte[]> record) {
		this.records++;
		long digest = this.table.parties().digestOf(record);
		PartyBacklog party = this.table.parties().covering(record, digest);
		if (party != null) {
			this.table.noteKey(party, record);
		}
		else if (this.table.parties().hasFinished(digest, record.offset())) {
			long key = Digests.ofKey(record.key());
			if (this.table.awaited.holding(key, record.offset()) != null) {
				this.table.keys().obstacles().noteOutOfTurn(key, record.offset());
			}
		}
	}

}
