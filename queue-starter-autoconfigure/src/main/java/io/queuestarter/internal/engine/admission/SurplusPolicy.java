package io.queuestarter.internal.engine.admission;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Decides whether a record is <em>surplus</em>: whether it moves to the side topic, so
 * that the records of others behind it can be read. The same policy applies to tenants
 * and to lanes, both of which are called a <em>party</em> here. {@link Tenants} and
 * {@link SlowLanes} measure how a party compares with the others. <em>Thread-safe.</em>
 */
final class SurplusPolicy {

	/** Time between two comparisons. */
	static final long COMPARE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/**
	 * Lag that the backlog of a quick party may add before it moves, while another quick
	 * party is active.
	 */
	private static final long SHORT_LAG_MILLIS = 5_000;

	/**
	 * Lag that such a backlog may add while no other quick party is active. The backlog
	 * must move in the end, because records of other parties may lie unread behind it.
	 */
	private static final long LONG_LAG_MILLIS = 60_000;

	/** Moves or a backlog have ended if they were not seen for this time. */
	private static final long END_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final TimeSource time;

	@GuardedBy("this")
	private final Map<Object, Backlog> backlogs = new HashMap<>();

	/** When each party last had a surplus record. */
	private final Map<Object, Long> moving = new ConcurrentHashMap<>();

	SurplusPolicy(TimeSource time) {
		this.time = time;
	}

	/** Whether records of a party have moved in the last two seconds. */
	boolean isMoving(Object owner) {
		return this.moving.containsKey(owner);
	}

	/** Call it before each comparison. */
	void forgetOldMoves(long nowNanos) {
		this.moving.values().removeIf((nanos) -> nowNanos - nanos >= END_NANOS);
	}

	/**
	 * Whether a record should move. Call it on the thread of its consumer.
	 * @param isShortOfRoom whether window or buffer are nearly full
	 * @param isOfSlowLane whether the party is a tenant whose whole lane delays other
	 * lanes
	 */
	boolean isSurplus(Object owner, Standing standing, Delivery delivery, boolean isShortOfRoom, boolean isOfSlowLane,
			long nowNanos) {
		// A slow party keeps moving, because its records between quick records would
		// hold the window.
		boolean followsMoved = standing.followsMoved() && !delivery.range().ranges().isFreshFirst();
		boolean isOwn = standing.hasTooMany() || followsMoved || (standing.delaysOthers() && isShortOfRoom);
		if ((!isOwn && !isOfSlowLane) || (standing.isQuick()
				&& stays(owner, delivery, standing.isBehind(), standing.hasThirdParty(), nowNanos))) {
			return false;
		}
		if (isOwn) {
			this.moving.put(owner, nowNanos);
		}
		return true;
	}

	/**
	 * Whether the record of a quick party stays in its partition. In the side topic, it
	 * would wait behind the backlog of a slow party. So it moves only if its partition
	 * keeps falling behind. For example, if records were 2 s old when the backlog began
	 * and are now 8 s old, the backlog has added 6 s of lag.
	 */
	private synchronized boolean stays(Object owner, Delivery delivery, boolean isBehind, boolean hasThirdParty,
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

	/**
	 * How a party compares with the others.
	 *
	 * @param hasTooMany whether it has more records in memory than it can start soon
	 * @param delaysOthers whether its records must move once window or buffer are nearly
	 * full
	 * @param followsMoved whether its new records move, too, because it has just moved
	 * records and others still wait
	 * @param isQuick whether an overloaded party is much slower
	 * @param isBehind whether more of its records wait than run
	 * @param hasThirdParty whether a further party is active, which is not slow
	 */
	record Standing(boolean hasTooMany, boolean delaysOthers, boolean followsMoved, boolean isQuick, boolean isBehind,
			boolean hasThirdParty) {

		static final Standing HARMLESS = new Standing(false, false, false, false, false, false);

	}

	/**
	 * Measures the lag that a quick party adds while more of its records wait than run.
	 */
	private static final class Backlog {

		/** Age of its first record in each partition, in milliseconds. */
		private final Map<TopicPartition, Long> firstAges = new HashMap<>();

		/** Timestamp of its newest record in each partition. */
		private final Map<TopicPartition, Long> newest = new HashMap<>();

		private long seenNanos;

		private boolean moves;

	}

}
