package io.queuestarter.internal.engine.journal;

import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * An entry of the journal, in which operators look up how records have ended. A block
 * covers 1,024 consecutive offsets of a source partition, and has one bit for each record
 * to which the event in its {@link Key} has happened. For example, if offset 2050 is
 * processed, bit 2 is set in the PROCESSED block that starts at 2048.
 * <em>Thread-safe.</em>
 */
public final class JournalBlock {

	static final int OFFSETS = 1024;

	private final Key key;

	/** Blocks that were created later have higher numbers. */
	private final long number;

	private final AtomicLongArray bits = new AtomicLongArray(OFFSETS / Long.SIZE);

	private final AtomicLong earliest = new AtomicLong(Long.MAX_VALUE);

	private final AtomicLong latest = new AtomicLong(Long.MIN_VALUE);

	/** Volatile; set before the block is read. */
	private volatile boolean isClosed;

	/** Volatile; set once. */
	private volatile boolean isStored;

	JournalBlock(Key key, long number) {
		this.number = number;
		this.key = key;
	}

	/**
	 * Adds a record. Returns false if the block was closed, so that its reader may have
	 * missed the record. The caller must then add the record to a new block.
	 */
	boolean add(long offset, long timestamp) {
		if (timestamp < this.earliest.get()) {
			this.earliest.accumulateAndGet(timestamp, Math::min);
		}
		if (timestamp > this.latest.get()) {
			this.latest.accumulateAndGet(timestamp, Math::max);
		}
		int index = (int) (offset - this.key.start());
		this.bits.accumulateAndGet(index / Long.SIZE, 1L << (index % Long.SIZE), (word, bit) -> word | bit);
		return !this.isClosed;
	}

	long number() {
		return this.number;
	}

	void close() {
		this.isClosed = true;
	}

	/** Notes that the broker has acknowledged a page with this block. */
	public void markStored() {
		this.isStored = true;
	}

	/** Whether its events survive a crash; only known for reservations of a merge. */
	public boolean isStored() {
		return this.isStored;
	}

	public Key key() {
		return this.key;
	}

	public RecordEvent event() {
		OperatorAction action = this.key.action();
		return (action != null) ? new RecordEvent(this.key.kind(), action.at(), action.by(), action.reason(),
				action.job(), action.target()) : new RecordEvent(this.key.kind(), null, null, null, null, null);
	}

	public OffsetRanges offsets() {
		long[] words = new long[this.bits.length()];
		Arrays.setAll(words, this.bits::get);
		BitSet set = BitSet.valueOf(words);
		OffsetRanges.Builder offsets = new OffsetRanges.Builder();
		int first = set.nextSetBit(0);
		while (first >= 0) {
			int end = set.nextClearBit(first);
			offsets.add(this.key.start() + first, this.key.start() + end - 1);
			first = set.nextSetBit(end);
		}
		return offsets.build();
	}

	/** The lowest timestamp of the records. */
	public long earliest() {
		return this.earliest.get();
	}

	/** The highest timestamp of the records. */
	public long latest() {
		return this.latest.get();
	}

	/**
	 * What the records of a block have in common.
	 *
	 * @param source their source partition
	 * @param topicId short id of the source topic; empty if it is unknown
	 * @param start lowest offset that the block can hold
	 * @param assignment identifies the partition's assignment, and so differs after the
	 * topic was recreated or truncated; 0 for the events of a job
	 * @param lane their lane; empty for the events of a job
	 * @param kind what happened
	 * @param cause class of the exception with which they failed, or {@code null}
	 * @param action the operator's request that caused the event, or {@code null}
	 * @param isMerged whether they were dead letters before
	 */
	public record Key(TopicPartition source, String topicId, long start, int assignment, String lane,
			RecordEvent.Kind kind, @Nullable String cause, @Nullable OperatorAction action, boolean isMerged) {

	}

}
