package io.queuestarter.internal.engine.admission;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Keeps the backlog of a quick tenant or lane out of the side topic, where it would wait
 * behind that of a slow one. It moves only if its partition keeps falling behind.
 * <em>Thread-safe.</em>
 */
final class QuickTenantBacklog {

	/** Lag that a backlog may add while a third party is active. */
	private static final long SHORT_LAG_MILLIS = 5_000;

	/** The same otherwise. A third party may still be hidden behind it. */
	private static final long LONG_LAG_MILLIS = 60_000;

	/** A backlog has ended if it was not seen for this time. */
	private static final long END_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final TimeSource time;

	@GuardedBy("this")
	private final Map<Object, Backlog> backlogs = new HashMap<>();

	QuickTenantBacklog(TimeSource time) {
		this.time = time;
	}

	/**
	 * Whether a record stays in its partition.
	 * @param owner its tenant or lane
	 * @param isBehind whether the owner has more records waiting than running
	 * @param hasThirdParty whether anybody is active who is neither slow nor the owner
	 */
	synchronized boolean stays(Object owner, Delivery delivery, boolean isBehind, boolean hasThirdParty,
			long nowNanos) {
		this.backlogs.values().removeIf((backlog) -> nowNanos - backlog.seenNanos > END_NANOS);
		Backlog backlog = isBehind ? this.backlogs.computeIfAbsent(owner, (same) -> new Backlog())
				: this.backlogs.get(owner);
		if (backlog != null && isBehind) {
			long age = this.time.now().toEpochMilli()
					- backlog.newest.merge(delivery.source(), delivery.timestamp(), Math::max);
			long added = age - backlog.firstAges.computeIfAbsent(delivery.source(), (same) -> age);
			backlog.moves |= added > (hasThirdParty ? SHORT_LAG_MILLIS : LONG_LAG_MILLIS);
			backlog.seenNanos = nowNanos;
		}
		return backlog == null || !backlog.moves;
	}

	private static final class Backlog {

		/** Age of its first record in each partition, in milliseconds. */
		private final Map<TopicPartition, Long> firstAges = new HashMap<>();

		/** Timestamp of its newest record in each partition. */
		private final Map<TopicPartition, Long> newest = new HashMap<>();

		private long seenNanos;

		private boolean moves;

	}

}
