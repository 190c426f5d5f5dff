package io.queuestarter.internal.control.browse.count;

import java.time.Instant;
import java.util.HashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Counts the dead letters of one queue by exception and reason, and tracks their oldest
 * and newest timestamp. The statistics of several blocks of offsets add up to the
 * overview of a topic. <em>Not thread-safe.</em>
 */
final class LetterStatistics {

	private final Map<String, Long> byException = new HashMap<>();

	private final Map<String, Long> byReason = new HashMap<>();

	private final LongSummaryStatistics times = new LongSummaryStatistics();

	/** The sizes of all records, also of other queues. */
	private final LongSummaryStatistics sizes = new LongSummaryStatistics();

	/** Lowest offset of the queue's letters. */
	private long firstOffset = Long.MAX_VALUE;

	/** Number of letters that belong to other queues. */
	private long others;

	void add(DeadLetter letter, LetterSource source, Names names) {
		this.sizes.accept(RangeMemory.bytesOf(letter.record(), 0));
		if (source.owns(letter)) {
			this.firstOffset = Math.min(this.firstOffset, letter.offset());
			this.byException.merge(names.exceptions().of(letter.kind()), 1L, Long::sum);
			this.byReason.merge(names.reasons().of(Objects.requireNonNullElse(letter.reason(), DeadLetter.UNKNOWN)), 1L,
					Long::sum);
			this.times.accept(letter.record().timestamp());
		}
		else if (!letter.isNote()) {
			this.others++;
		}
	}

	/**
	 * Registers the names in these statistics with a new count that reuses them, so that
	 * they count toward its limit of distinct names.
	 */
	void registerNames(Names names) {
		this.byException.keySet().forEach(names.exceptions()::of);
		this.byReason.keySet().forEach(names.reasons()::of);
	}

	void add(LetterStatistics more) {
		more.byException.forEach((exception, count) -> this.byException.merge(exception, count, Long::sum));
		more.byReason.forEach((reason, count) -> this.byReason.merge(reason, count, Long::sum));
		this.times.combine(more.times);
		this.sizes.combine(more.sizes);
		this.firstOffset = Math.min(this.firstOffset, more.firstOffset);
		this.others += more.others;
	}

	/**
	 * For one partition, estimates the size of the records from the queue's first letter
	 * to an end offset. Resolved letters are not read, so each counts with the average.
	 */
	long bytesFromOldest(long end) {
		return (long) (this.sizes.getAverage() * Math.max(0, end - this.firstOffset));
	}

	TopicOverview overview(String topic, int partitions, long scanned, long toScan) {
		long depth = this.times.getCount();
		return new TopicOverview(topic, partitions, depth,
				(depth > 0) ? Instant.ofEpochMilli(this.times.getMin()) : null,
				(depth > 0) ? Instant.ofEpochMilli(this.times.getMax()) : null, new TreeMap<>(this.byException),
				new TreeMap<>(this.byReason), this.others, scanned == toScan, scanned, toScan);
	}

	/**
	 * Limits the distinct names over all statistics of a queue.
	 *
	 * @param exceptions the names of exception classes
	 */
	record Names(CountedNames exceptions, CountedNames reasons) {

		Names() {
			this(new CountedNames(), new CountedNames());
		}

	}

}
