package io.queuestarter.internal.base.cluster;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes that a writer has sent without an answer to what the brokers have
 * lately accepted in about a second. Under a quota, more records would wait in the
 * producer until they time out, and some of them would be written nevertheless.
 * <em>Thread-safe.</em>
 * <p>
 * Written bytes are counted in periods of three seconds. The limit is 128 KiB plus a
 * sixth of the bytes of the current and the previous period, and at most 16 MiB. For
 * example, 3 MiB in the previous period and 1.5 MiB in the current one allow 768 KiB plus
 * 128 KiB.
 */
public final class WriteWindow {

	private static final long MIN_BYTES = 128 * 1024;

	/** Upper bound of the limit: 16 MiB, or less if the heap is smaller than 1 GiB. */
	private static final long MAX_BYTES = Math.min(16 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 64);

	private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(3);

	/**
	 * Only a sixth of the written bytes counts, because Kafka allows a burst of ten
	 * seconds before it throttles, and then delays the next request for all of the
	 * excess.
	 */
	private static final int WRITTEN_BYTES_DIVISOR = 6;

	private final LongSupplier nanoTime;

	@GuardedBy("this")
	private long unansweredBytes;

	/** Bytes that were written in this period. */
	@GuardedBy("this")
	private long currentPeriodBytes;

	@GuardedBy("this")
	private long previousPeriodBytes;

	@GuardedBy("this")
	private long periodStartNanos;

	@GuardedBy("this")
	private boolean isWriterWaiting;

	public WriteWindow(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
		this.periodStartNanos = nanoTime.getAsLong();
	}

	/**
	 * Whether another record of any size may be sent.
	 * @return {@code false} if the writer must wait for {@link #answered}
	 */
	public synchronized boolean maySend() {
		if (this.unansweredBytes < MIN_BYTES) {
			return true;
		}
		advancePeriod();
		boolean maySend = this.unansweredBytes < Math.min(MAX_BYTES,
				MIN_BYTES + (this.currentPeriodBytes + this.previousPeriodBytes) / WRITTEN_BYTES_DIVISOR);
		this.isWriterWaiting |= !maySend;
		return maySend;
	}

	/** Whether the unanswered bytes have reached the upper bound of the limit. */
	public synchronized boolean isAtMaximum() {
		return this.unansweredBytes >= MAX_BYTES;
	}

	/** Counts a record that was passed to the producer. */
	public synchronized void sent(long bytes) {
		this.unansweredBytes += bytes;
	}

	/**
	 * Counts a write that has succeeded or failed.
	 * @return whether a writer waits, and should call {@link #maySend} again
	 */
	public synchronized boolean answered(long bytes, boolean isWritten) {
		advancePeriod();
		this.unansweredBytes -= bytes;
		this.currentPeriodBytes += isWritten ? bytes : 0;
		boolean wakes = this.isWriterWaiting;
		this.isWriterWaiting = false;
		return wakes;
	}

	@GuardedBy("this")
	private void advancePeriod() {
		long periods = (this.nanoTime.getAsLong() - this.periodStartNanos) / PERIOD_NANOS;
		if (periods > 0) {
			this.previousPeriodBytes = (periods == 1) ? this.currentPeriodBytes : 0;
			this.currentPeriodBytes = 0;
			this.periodStartNanos += periods * PERIOD_NANOS;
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
