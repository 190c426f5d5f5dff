package io.queuestarter.internal.engine.admission;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Decides whether a record is <em>surplus</em>: whether it moves to the side topic, so
 * that the records of others behind it can be read. The same policy applies to tenants
 * and to lanes, both of which are called a <em>party</em> here. {@link TenantSurplus} and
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
	private static final long LONG_LAG_MILLIS = 15_000;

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
	boolean isMoving(Object party) {
		return this.moving.containsKey(party);
	}

	/** Call it before each comparison. */
	void forgetOldMoves(long nowNanos) {
		this.moving.values().removeIf((nanos) -> nowNanos - nanos >= END_NANOS);
	}

	/**
	 * Whether a record should move. It moves if its party has too many records, is moving
	 * already, delays others while window or buffer are nearly full, or is in a slow
	 * lane. The record of a quick party may stay nevertheless. Call it on the thread of
	 * its consumer.
	 * @param isNearlyFull whether window or buffer are nearly full
	 * @param isOfSlowLane whether the party is a tenant whose whole lane delays other
	 * lanes
	 */
	boolean isSurplus(Object party, Assessment assessment, Delivery delivery, boolean isNearlyFull,
			boolean isOfSlowLane, long nowNanos) {
		// A slow party keeps moving, because its records between quick records would
		// hold the window. With fresh-first, new records must go first, so they do not
		// follow older records to the side topic.
		boolean followsMoved = assessment.followsMoved() && !delivery.range().ranges().isFreshFirst();
		boolean isOwnSurplus = assessment.hasTooMany() || followsMoved || (assessment.delaysOthers() && isNearlyFull);
		if ((!isOwnSurplus && !isOfSlowLane) || (assessment.isQuick()
				&& stays(party, delivery, assessment.isBehind(), assessment.hasThirdParty(), nowNanos))) {
			return false;
		}
		if (isOwnSurplus) {
			this.moving.put(party, nowNanos);
		}
		return true;
	}

	/**
	 * Whether the record of a quick party stays in its partition. Its backlog is often
	 * gone soon, and a move costs a write. So it moves only if its partition keeps
	 * falling behind. For example, if records were 2 s old when the backlog began and are
	 * now 8 s old, the backlog has added 6 s of lag.
	 */
	private synchronized boolean stays(Object party, Delivery delivery, boolean isBehind, boolean hasThirdParty,
			long nowNanos) {
		this.backlogs.values().removeIf((backlog) -> nowNanos - backlog.seenNanos > END_NANOS);
		Backlog backlog = isBehind ? this.backlogs.computeIfAbsent(party, (same) -> new Backlog())
				: this.backlogs.get(party);
		if (backlog != null && isBehind) {
			long age = this.time.now().toEpochMilli()
					- backlog.newest.merge(delivery.source(), delivery.polled().timestamp(), Math::max);
			long addedLagMillis = age - backlog.firstAges.computeIfAbsent(delivery.source(), (same) -> age);
			backlog.moves |= addedLagMillis > (hasThirdParty ? SHORT_LAG_MILLIS : LONG_LAG_MILLIS);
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
	 * @param isQuick whether its backlog may be gone soon
	 * @param isBehind whether more of its records wait than run
	 * @param hasThirdParty whether a further party is active, which is not slow
	 */
	record Assessment(boolean hasTooMany, boolean delaysOthers, boolean followsMoved, boolean isQuick, boolean isBehind,
			boolean hasThirdParty) {

		static final Assessment HARMLESS = new Assessment(false, false, false, false, false, false);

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
