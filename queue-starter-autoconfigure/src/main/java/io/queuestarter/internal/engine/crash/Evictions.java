package io.queuestarter.internal.engine.crash;

import java.util.HashMap;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * Remembers the partitions that a queue has lost because its group removed a consumer. It
 * could not take back their crash marks, but knows that it has not crashed.
 * <em>Thread-safe.</em>
 */
public final class Evictions {

	/**
	 * After so many at one offset, they count as crashes, because that record may freeze
	 * the process.
	 */
	private static final int MAX_IN_PLACE = 30;

	@GuardedBy("this")
	private final Map<TopicPartition, Series> series = new HashMap<>();

	/** The marks that a last commit would have had. */
	@GuardedBy("this")
	private final Map<TopicPartition, CrashMark> lastMarks = new HashMap<>();

	synchronized void add(TopicPartition partition, long watermark, CrashMark lastMark) {
		Series before = this.series.get(partition);
		int count = (before != null && before.watermark() == watermark) ? before.count() + 1 : 1;
		this.series.put(partition, new Series(watermark, count));
		if (count <= MAX_IN_PLACE) {
			this.lastMarks.put(partition, lastMark);
		}
	}

	/**
	 * The mark from which the search continues in a partition that has come back. Crashes
	 * before an eviction still count, and each eviction is taken back only once.
	 */
	synchronized CrashMark withoutEviction(TopicPartition partition, CrashMark stored) {
		CrashMark last = this.lastMarks.remove(partition);
		return (last != null && last.step().compareTo(stored.step()) <= 0) ? last : stored;
	}

	private record Series(long watermark, int count) {
	}

}
