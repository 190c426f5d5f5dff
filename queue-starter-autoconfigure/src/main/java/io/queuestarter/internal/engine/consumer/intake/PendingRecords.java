package io.queuestarter.internal.engine.consumer.intake;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * The polled records of one partition that have not entered the ledger yet, because a
 * limit is reached or their topic has a delay. If memory is short, they can be
 * <em>dropped</em> and polled again later.
 * <p>
 * The class also computes when the next delayed record is due. And it measures how fast
 * records leave, in periods of about 500 ms, from which {@link ReadAhead} decides how
 * much to fetch. <em>Consumer thread only.</em>
 */
public final class PendingRecords {

	/** Heap that a record takes in addition to its content. */
	private static final int RECORD_BYTES = 200;

	private static final int MAX_LOG_ENDS = 64;

	/** By this much, the timestamps of hosts with right clocks may be out of order. */
	private static final long DISORDER_MILLIS = 1_000;

	private final ArrayDeque<ConsumerRecord<byte[], byte[]>> records = new ArrayDeque<>();

	private long bytes;

	/** Bytes that left for the ledger in this period. */
	private long takenBytes;

	/** Bytes that left for the ledger in the previous period. */
	private long takenBefore;

	/** Bytes of the largest poll, halved in each period. */
	private long pollBytes;

	/** The last poll with records. */
	private Poll lastPoll = new Poll(0, 0, 0);

	/** The first dropped record without its content, until it is polled again. */
	private @Nullable ConsumerRecord<byte[], byte[]> firstDropped;

	/** Offset after the dropped records, which keep the time of their first poll. */
	private long droppedEnd;

	/** The poll that first returned the dropped records. */
	private Poll firstPolled = this.lastPoll;

	/** When each end of the log was first seen; only for a delayed topic. */
	private final NavigableMap<Long, Poll> logEnds = new TreeMap<>();

	/**
	 * The first of these ends. A former owner may have waited for the records before it.
	 */
	private Map.@Nullable Entry<Long, Poll> firstLogEnd;

	/** The last record whose timestamp was compared with those behind it, and fits. */
	private long plausibleOffset = -1;

	void add(List<ConsumerRecord<byte[], byte[]>> added, TimeSource time) {
		this.lastPoll = new Poll(time.now().toEpochMilli(), time.nanoTime(), time.skew().toMillis());
		this.firstDropped = null;
		long before = this.bytes;
		for (ConsumerRecord<byte[], byte[]> record : added) {
			this.records.add(record);
			this.bytes += sizeOf(record);
		}
		this.pollBytes = Math.max(this.pollBytes, this.bytes - before);
	}

	/**
	 * Notes that the log had records up to an offset at the last poll. The delay of these
	 * records counts from that poll at the latest, even if their timestamps lie in the
	 * future. If 64 ends are stored, the new end replaces the newest.
	 */
	public void noteLogEnd(long end) {
		if (!isEmpty()) {
			this.logEnds.headMap(first().offset(), true).clear();
		}
		if (this.logEnds.isEmpty() || end > this.logEnds.lastKey()) {
			if (this.logEnds.size() == MAX_LOG_ENDS) {
				this.logEnds.pollLastEntry();
			}
			this.logEnds.put(end, this.lastPoll);
		}
		if (this.firstLogEnd == null) {
			this.firstLogEnd = Map.entry(end, this.lastPoll);
		}
	}

	/**
	 * Whether it is unknown how long the next record has waited for a former owner. That
	 * is so if its timestamp is later than this owner's first poll, or than that of a
	 * record behind it, because the clock of its writer was ahead.
	 */
	boolean hasUnknownWait() {
		ConsumerRecord<byte[], byte[]> next = next();
		Map.Entry<Long, Poll> inherited = this.firstLogEnd;
		if (next == null || inherited == null || next.offset() >= inherited.getKey()
				|| next.offset() == this.plausibleOffset) {
			return false;
		}
		long written = next.timestamp() - DISORDER_MILLIS;
		// If this host's clock is behind, the brokers' clock tells what is in the future.
		long polled = inherited.getValue().millis() - Math.min(0, inherited.getValue().skewMillis());
		if (written > polled || this.records.stream().anyMatch((later) -> later.timestamp() < written)) {
			return true;
		}
		this.plausibleOffset = next.offset();
		return false;
	}

	boolean isEmpty() {
		return this.records.isEmpty();
	}

	public int size() {
		return this.records.size();
	}

	long bytes() {
		return this.bytes;
	}

	Collection<ConsumerRecord<byte[], byte[]>> all() {
		return this.records;
	}

	ConsumerRecord<byte[], byte[]> first() {
		return this.records.element();
	}

	@Nullable ConsumerRecord<byte[], byte[]> last() {
		return this.records.peekLast();
	}

	void removeFirst() {
		long size = sizeOf(this.records.remove());
		this.bytes -= size;
		this.takenBytes += size;
	}

	void beginPeriod() {
		this.takenBefore = this.takenBytes;
		this.takenBytes = 0;
		this.pollBytes /= 2;
	}

	/** Bytes that the next poll may add, judged by recent ones. */
	long pollBytes() {
		return this.pollBytes;
	}

	/** Bytes that left for the ledger in this period and the one before. */
	long recentBytes() {
		return this.takenBefore + this.takenBytes;
	}

	/**
	 * The next record, for its times and size only: it has no content if it was dropped.
	 */
	@Nullable ConsumerRecord<byte[], byte[]> next() {
		return isEmpty() ? this.firstDropped : first();
	}

	/**
	 * Time until the next record has a minimum age. A clock that jumps ahead shortens the
	 * wait, but one that is set back does not prolong it. A timestamp in the future
	 * counts as the first poll at which the record was in the log, or it could hold the
	 * partition for years.
	 * @return the time, or 0 if nothing waits for its time
	 */
	long nanosUntilDue(Duration delay, TimeSource time) {
		ConsumerRecord<byte[], byte[]> next = next();
		if (next == null || delay.isZero()) {
			return 0;
		}
		Poll poll = (next.offset() < this.droppedEnd) ? this.firstPolled : this.lastPoll;
		Map.Entry<Long, Poll> seen = this.logEnds.higherEntry(next.offset());
		if (seen != null && seen.getValue().nanos() - poll.nanos() < 0) {
			poll = seen.getValue();
		}
		// A timestamp from the broker's clock is converted to this instance's clock.
		// Otherwise a copy could look old as soon as it is written, and be copied again.
		long timestamp = Math.min(next.timestamp(), Long.MAX_VALUE / 2)
				+ ((next.timestampType() == TimestampType.LOG_APPEND_TIME) ? poll.skewMillis() : 0);
		long left = Math.min(timestamp, poll.millis()) + delay.toMillis() - poll.millis();
		long sincePoll = poll.nanos() + TimeUnit.MILLISECONDS.toNanos(left) - time.nanoTime();
		long byTimestamp = TimeUnit.MILLISECONDS.toNanos(timestamp + delay.toMillis() - time.now().toEpochMilli());
		return Math.max(0, Math.min(sincePoll, byTimestamp));
	}

	/** The first record that does not fit into a number of bytes, or null. */
	@Nullable ConsumerRecord<byte[], byte[]> firstBeyond(long maxBytes) {
		long sum = 0;
		for (ConsumerRecord<byte[], byte[]> record : this.records) {
			sum += sizeOf(record);
			if (sum > maxBytes) {
				return record;
			}
		}
		return null;
	}

	/**
	 * Drops a record and all behind it. They must be polled again. The times and the size
	 * of the first are kept, so that the partition is not fetched before that record is
	 * due and fits.
	 */
	void dropFrom(ConsumerRecord<byte[], byte[]> record) {
		if (first().offset() >= this.droppedEnd) {
			this.droppedEnd = this.records.getLast().offset() + 1;
			this.firstPolled = this.lastPoll;
		}
		while (!isEmpty() && this.records.getLast().offset() >= record.offset()) {
			this.bytes -= sizeOf(this.records.removeLast());
		}
		byte[] none = {};
		this.firstDropped = new ConsumerRecord<>(record.topic(), record.partition(), record.offset(),
				record.timestamp(), record.timestampType(), 0, RangeMemory.sizeOf(record), none, none,
				new RecordHeaders(
						Stream.ofNullable(LenientHeaders.last(record.headers(), QueueSchedule.HEADER)).toList()),
				record.leaderEpoch());
	}

	/**
	 * Notes the consumer's position. A dropped record below it is no longer in the log.
	 */
	void reached(long position) {
		if (this.firstDropped != null && this.firstDropped.offset() < position) {
			this.firstDropped = null;
		}
	}

	private static long sizeOf(ConsumerRecord<byte[], byte[]> record) {
		return RECORD_BYTES + (long) RangeMemory.sizeOf(record);
	}

	/**
	 * The time of a poll on the wall clock and on the monotonic clock, and how far the
	 * wall clock was ahead of the broker's.
	 */
	private record Poll(long millis, long nanos, long skewMillis) {
	}

}
