package io.queuestarter.internal.base.cluster;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes that a writer has sent without an answer to what the brokers have
 * lately accepted in one or two seconds. Under a quota, more records would wait in the
 * producer until they time out, and some of them would be written nevertheless.
 * <em>Thread-safe.</em>
 * <p>
 * Written bytes are counted in periods of three seconds. The limit is 128 KiB plus a
 * third of the bytes of the current and the previous period, and at most 16 MiB. For
 * example, 3 MiB in the previous period and 1.5 MiB in the current one allow 1.5 MiB plus
 * 128 KiB.
 */
public final class WriteWindow {

	private static final long LEAST_BYTES = 128 * 1024;

	private static final long MOST_BYTES = Math.min(16 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 64);

	private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(3);

	/**
	 * Only a third of the written bytes counts, because Kafka allows a burst of ten
	 * seconds before it throttles.
	 */
	private static final int PARTS = 3;

	private final LongSupplier nanoTime;

	@GuardedBy("this")
	private long unanswered;

	/** Bytes that were written in this period. */
	@GuardedBy("this")
	private long current;

	@GuardedBy("this")
	private long previous;

	@GuardedBy("this")
	private long periodNanos;

	@GuardedBy("this")
	private boolean isAwaited;

	public WriteWindow(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
		this.periodNanos = nanoTime.getAsLong();
	}

	/**
	 * Whether another record of any size may be sent.
	 * @return {@code false} if the writer must wait for {@link #answered}
	 */
	public synchronized boolean hasRoom() {
		if (this.unanswered < LEAST_BYTES) {
			return true;
		}
		turnPeriod();
		boolean hasRoom = this.unanswered < Math.min(MOST_BYTES, LEAST_BYTES + (this.current + this.previous) / PARTS);
		this.isAwaited |= !hasRoom;
		return hasRoom;
	}

	/** Whether the unanswered bytes have reached the upper bound of the limit. */
	public synchronized boolean isAtMaximum() {
		return this.unanswered >= MOST_BYTES;
	}

	/** Counts a record that was passed to the producer. */
	public synchronized void sent(long bytes) {
		this.unanswered += bytes;
	}

	/**
	 * Counts a write that has succeeded or failed.
	 * @return whether a writer waits, and should call {@link #hasRoom} again
	 */
	public synchronized boolean answered(long bytes, boolean isWritten) {
		turnPeriod();
		this.unanswered -= bytes;
		this.current += isWritten ? bytes : 0;
		boolean wakes = this.isAwaited;
		this.isAwaited = false;
		return wakes;
	}

	@GuardedBy("this")
	private void turnPeriod() {
		long periods = (this.nanoTime.getAsLong() - this.periodNanos) / PERIOD_NANOS;
		if (periods > 0) {
			this.previous = (periods == 1) ? this.current : 0;
			this.current = 0;
			this.periodNanos += periods * PERIOD_NANOS;
		}
	}

	/** Estimates the bytes of a record before compression. */
	public static long sizeOf(ProducerRecord<byte[], byte[]> record) {
		long size = lengthOf(record.key()) + lengthOf(record.value());
		for (Header header : record.headers().toArray()) {
			size += header.key().length() + lengthOf(header.value());
		}
		return size;
	}

	private static long lengthOf(byte @Nullable [] bytes) {
		return (bytes != null) ? bytes.length : 0;
	}

}
