package io.queuestarter.internal.engine.reread;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * The state of the {@link Rereader} in one partition: whose turn it is, and the polled
 * records that no pass has taken yet. A consumer has one position in a partition, so the
 * passes there take turns. <em>Consumer thread only.</em>
 */
final class Cursor {

	/** After this many polled bytes, the next pass has its turn. */
	private static final long TURN_BYTES = 2 * 1024 * 1024;

	/**
	 * A turn also ends if nothing arrives for this long. It is Kafka's request timeout,
	 * because the seek of the next pass would discard the answer of a slow remote tier.
	 */
	private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(30);

	/** Up to this many offsets are read through, because a seek discards the fetch. */
	private static final long MAX_READ_THROUGH = 500;

	/** Fewer are read through if records are so large that they take more bytes. */
	private static final long READ_THROUGH_BYTES = 512 * 1024;

	/** Bytes that the log holds for a record besides its content. */
	private static final int RECORD_BYTES = 20;

	private final TopicPartition partition;

	/** All records of the log from {@code start} to {@code end}, exclusive. */
	private final Deque<ConsumerRecord<byte[], byte[]>> polled = new ArrayDeque<>();

	private long start;

	private long end;

	/** The log has no record before this offset. */
	private long logStart;

	/** For whom the consumer was positioned, or null if it must seek. */
	private @Nullable Origin origin;

	private @Nullable Pass pass;

	/** The index of the client that has or last had its turn. */
	private int client = -1;

	private long turnBytes;

	private long lastPollBytes;

	private long readThrough = MAX_READ_THROUGH;

	private long progressNanos;

	private long backoffUntilNanos;

	Cursor(TopicPartition partition, long nowNanos) {
		this.partition = partition;
		this.backoffUntilNanos = nowNanos;
	}

	TopicPartition partition() {
		return this.partition;
	}

	/** The index of the client whose turn it is. */
	int client() {
		return this.client;
	}

	/** Continues the turn, or begins the next. Returns whether a pass wants records. */
	boolean takeTurn(List<RereadClient> clients, long nowNanos) {
		if (this.pass != null && (this.pass.position() == Pass.OVER || nowNanos - this.progressNanos > STALLED_NANOS
				|| (this.turnBytes >= TURN_BYTES && this.polled.isEmpty()))) {
			this.pass = null;
		}
		int left = (nowNanos - this.backoffUntilNanos >= 0) ? clients.size() : 0;
		for (; left > 0 && this.pass == null; left--) {
			this.client = (this.client + 1) % clients.size();
			this.pass = clients.get(this.client).nextPass(this.partition);
			this.turnBytes = 0;
			this.progressNanos = nowNanos;
		}
		return this.pass != null;
	}

	/**
	 * Moves to the position of the pass.
	 * @return where the consumer must seek, or null if it is about to read that offset
	 */
	@Nullable OffsetAndMetadata moveToPass() {
		Pass current = Objects.requireNonNull(this.pass);
		long offset = current.position();
		Origin wanted = new Origin(this.client, current.range(), current.range().leaderEpoch());
		if (offset == Pass.OVER) {
			this.pass = null;
			return null;
		}
		if (wanted.equals(this.origin) && offset >= this.start && offset <= this.end + this.readThrough) {
			skipTo(offset);
			return null;
		}
		forgetPolled();
		this.origin = wanted;
		this.start = offset;
		this.end = offset;
		this.logStart = 0;
		return new OffsetAndMetadata(offset, Optional.of(current.epochToCheck()).filter((epoch) -> epoch >= 0), "");
	}

	private void skipTo(long offset) {
		while (!this.polled.isEmpty() && this.polled.element().offset() < offset) {
			this.polled.remove();
		}
		this.start = Math.max(this.start, Math.min(offset, this.end));
	}

	boolean needsFetch() {
		return this.pass != null && this.polled.isEmpty();
	}

	/**
	 * Adds the result of a poll, and returns whether it has brought anything new.
	 * @param position the consumer's position, which also passes transaction markers and
	 * aborted records; or -1
	 * @param logStart asked only if offsets are missing
	 */
	boolean add(List<ConsumerRecord<byte[], byte[]>> records, long position, LongSupplier logStart, long nowNanos) {
		long first = records.isEmpty() ? Math.max(position, this.end) : records.get(0).offset();
		if (first < this.end) {
			Objects.requireNonNull(this.pass).truncated(first);
			backOff(nowNanos);
			return true;
		}
		if (first > this.end) {
			this.logStart = Math.min(first, logStart.getAsLong());
		}
		else if (records.isEmpty()) {
			return false;
		}
		this.lastPollBytes = 0;
		for (ConsumerRecord<byte[], byte[]> record : records) {
			this.polled.add(record);
			this.lastPollBytes += RangeMemory.sizeOf(record) + RECORD_BYTES;
		}
		this.turnBytes += this.lastPollBytes;
		this.readThrough = records.isEmpty() ? MAX_READ_THROUGH
				: Math.min(MAX_READ_THROUGH, READ_THROUGH_BYTES * records.size() / this.lastPollBytes);
		this.end = records.isEmpty() ? first : Math.max(position, this.polled.getLast().offset() + 1);
		this.progressNanos = nowNanos;
		return true;
	}

	/** Offers the polled records to the pass. Returns whether it has moved on. */
	boolean feed(long nowNanos) {
		Pass current = this.pass;
		long from = (current != null) ? current.position() : Pass.OVER;
		if (current == null || from < this.start || from >= this.end) {
			return false;
		}
		skipTo(from);
		if (this.logStart > from) {
			current.deleted(from, this.logStart);
		}
		current.read(from, this.polled, this.end, nowNanos);
		this.start = this.polled.isEmpty() ? this.end : this.polled.element().offset();
		long next = current.position();
		if (next != Pass.OVER && next < this.start) {
			// It has not recognized a record, and would fetch it in a busy loop.
			backOff(nowNanos);
		}
		return this.start > from;
	}

	private void backOff(long nowNanos) {
		forgetPolled();
		this.pass = null;
		this.backoffUntilNanos = nowNanos + Rereader.BACKOFF_NANOS;
	}

	/** The memory that declined records take, at most. */
	long declinedBytes() {
		return this.polled.isEmpty() ? 0 : this.lastPollBytes;
	}

	/** Frees the polled records, so that the next pass must seek. */
	void forgetPolled() {
		this.polled.clear();
		this.origin = null;
	}

	/**
	 * What was fetched ahead serves only passes of the same origin. Another range or
	 * leader epoch may follow a truncation, and another client may need to check for one.
	 */
	private record Origin(int client, PartitionRange range, int leaderEpoch) {
	}

}
