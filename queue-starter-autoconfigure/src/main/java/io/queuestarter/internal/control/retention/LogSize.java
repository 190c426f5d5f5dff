package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.retention.PartitionExpiry.Waiting;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Estimates how close the records of a partition are to {@code retention.bytes}. Kafka
 * deletes a record only if that many bytes follow it. A record is close once three
 * quarters of them do, or half if the log grows quickly. <em>Not thread-safe.</em>
 */
/*
 * No request gives the bytes behind an offset, and the records that wait say nothing
 * about the size of the others. So samples are read from the log. They are measured
 * without compression, and as if each record had a batch of its own, which errs on the
 * safe side. The size of the whole partition corrects that, if the broker reveals it.
 */
final class LogSize {

	private static final int BATCH_BYTES = 70;

	/** The marker that ends a transaction takes an offset, but no consumer gets it. */
	private static final int MARKER_BYTES = 78;

	/** What one fetch returns anyway. */
	private static final long SAMPLE_BYTES = 1024 * 1024;

	private static final Duration SAMPLE_TIME = Duration.ofSeconds(2);

	private static final int MIN_SAMPLES = 4;

	private static final int MAX_SAMPLES = 32;

	/** Number of points that describe a log of the maximum size. */
	private static final int POINTS = 256;

	/** The log is measured once a second up to this limit, and less often beyond it. */
	private static final long SMALL_LIMIT = 100 * 1024 * 1024;

	private static final Duration SHORT_PATIENCE = Duration.ofSeconds(1);

	private final Queue queue;

	private final TopicPartition partition;

	/** For some offsets, the bytes between the first sample and that offset. */
	private final NavigableMap<Long, Long> bytesBefore = new TreeMap<>();

	private long measuredNanos;

	/**
	 * The estimated total less the partition's size, when that was last read; null before
	 * that.
	 */
	private @Nullable Long excess;

	/** Whether the partition's size is unknown, or too large to prove a record safe. */
	private boolean isSizeUseless;

	LogSize(Queue queue, TopicPartition partition) {
		this.queue = queue;
		this.partition = partition;
	}

	static Duration intervalOf(long limit) {
		return Duration.ofSeconds(Math.max(1, limit / SMALL_LIMIT));
	}

	/** Measures the new records, and returns the threat or null. Waits for the broker. */
	@Nullable Threat threat(long limit, boolean isTiered, Waiting waiting, TopicAdmin admin) {
		double perSecond = measure(limit, waiting, admin);
		long margin = (long) Math.max(limit / 4.0,
				Math.min(limit / 2.0, perSecond * PartitionExpiry.MIN_MARGIN.toSeconds()));
		long closeBefore = firstWithin(limit - margin);
		// The brokers' disks hold only a part of a tiered log.
		if (waiting.oldest().offset() >= closeBefore || (!isTiered && isSmallerThan(limit - margin, admin))) {
			return null;
		}
		long imminentBefore = firstWithin(limit - margin / 2);
		return new Threat(
				"Kafka would soon delete waiting records of '" + this.partition.topic()
						+ "', because its retention.bytes is " + limit,
				(waiting.oldest().offset() < imminentBefore) ? SHORT_PATIENCE : PartitionExpiry.MAX_PATIENCE, false,
				(record) -> record.offset() < closeBefore, (record) -> record.offset() < imminentBefore);
	}

	/** Extends the estimate to the end of the log, and returns its growth per second. */
	private double measure(long limit, Waiting waiting, TopicAdmin admin) {
		long start = Math.min(waiting.view().watermark(), waiting.oldest().offset());
		Long needed = this.bytesBefore.floorKey(start);
		boolean isFirst = needed == null || this.bytesBefore.lastKey() < start;
		if (needed == null || isFirst) {
			this.bytesBefore.clear();
			this.bytesBefore.put(start, 0L);
			this.excess = null;
			this.isSizeUseless = false;
		}
		else {
			this.bytesBefore.headMap(needed, false).clear();
		}
		long before = total();
		long end = Objects
			.requireNonNull(admin.offsets(List.of(this.partition), OffsetSpec.latest()).get(this.partition));
		long offsets = end - this.bytesBefore.lastKey();
		if (offsets > 0) {
			try (LetterScanner scanner = LetterScanner.openRecurring(this.queue.cluster())) {
				while (this.bytesBefore.lastKey() < end) {
					sample(scanner, end, offsets, limit);
				}
			}
		}
		long now = this.queue.time().nanoTime();
		double seconds = (now - this.measuredNanos) / 1e9;
		this.measuredNanos = now;
		return (isFirst || seconds <= 0) ? 0 : (total() - before) / seconds;
	}

	/** Reads the next records, and assumes that some further ones are alike. */
	private void sample(LetterScanner scanner, long end, long offsets, long limit) {
		long from = this.bytesBefore.lastKey();
		AtomicLong bytes = new AtomicLong();
		AtomicLong records = new AtomicLong();
		Scan scan = scanner.scan(Map.of(this.partition, new LogSpan(from, end)), SAMPLE_TIME, (read) -> {
			records.incrementAndGet();
			return bytes.addAndGet(sizeOf(read.record())) < SAMPLE_BYTES;
		});
		long sampled = Objects.requireNonNull(scan.next().get(this.partition)) - from;
		if (sampled <= 0) {
			throw new QueueException(this.partition + "@" + from + " could not be read before the timeout", null);
		}
		// Further offsets without a record are gaps that compaction has left.
		long markers = Math.min(sampled - records.get(), records.get() + 1);
		double perOffset = (double) (bytes.get() + markers * MARKER_BYTES) / sampled;
		long alike = Math.max(offsets / MAX_SAMPLES,
				Math.min(offsets / MIN_SAMPLES, (long) (limit / (perOffset * MAX_SAMPLES))));
		long step = Math.min(end - from, Math.max(sampled, alike));
		long total = total() + (long) (perOffset * step);
		Map.Entry<Long, Long> previous = this.bytesBefore.lowerEntry(from);
		if (previous != null && total - previous.getValue() < limit / POINTS) {
			this.bytesBefore.remove(from);
		}
		this.bytesBefore.put(from + step, total);
	}

	private static long sizeOf(ConsumerRecord<byte[], byte[]> record) {
		return BATCH_BYTES + RangeMemory.bytesOf(record, 2);
	}

	private long total() {
		return this.bytesBefore.lastEntry().getValue();
	}

	/** The first offset from which the rest of the log has at most so many bytes. */
	private long firstWithin(long bytes) {
		long wanted = total() - bytes;
		Map.Entry<Long, Long> low = this.bytesBefore.firstEntry();
		for (Map.Entry<Long, Long> high : this.bytesBefore.entrySet()) {
			if (high.getValue() >= wanted && low.getValue() < wanted) {
				double share = (double) (wanted - low.getValue()) / (high.getValue() - low.getValue());
				return low.getKey() + (long) Math.ceil(share * (high.getKey() - low.getKey()));
			}
			low = high;
		}
		return this.bytesBefore.firstKey();
	}

	/**
	 * Whether the whole partition is certainly smaller. The broker lists all of its
	 * partitions in its answer, so it is asked again only if the log may have grown that
	 * far.
	 */
	private boolean isSmallerThan(long bytes, TopicAdmin admin) {
		if (!this.isSizeUseless && (this.excess == null || total() - this.excess >= bytes)) {
			long size = admin.size(this.partition).orElse(Long.MAX_VALUE);
			this.isSizeUseless = size >= bytes;
			this.excess = total() - size;
		}
		return !this.isSizeUseless;
	}

}
