package io.queuestarter.internal.engine.crash;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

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

	@GuardedBy("this")
	private final Set<TopicPartition> excused = new HashSet<>();

	synchronized void add(TopicPartition partition, long watermark) {
		Series before = this.series.get(partition);
		int count = (before != null && before.watermark() == watermark) ? before.count() + 1 : 1;
		this.series.put(partition, new Series(watermark, count));
		if (count <= MAX_IN_PLACE) {
			this.excused.add(partition);
		}
	}

	/**
	 * Whether an eviction explains the mark of a partition that has come back. Each
	 * explains it only once.
	 */
	synchronized boolean takeExcuse(TopicPartition partition) {
		return this.excused.remove(partition);
	}

	private record Series(long watermark, int count) {
	}

}
