package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
import io.queuestarter.internal.engine.dispatch.SlotUsage;

/**
 * Finds the slow lanes, and applies the {@link SurplusPolicy} to them. Lanes share their
 * partitions, so a slow one keeps the records of the others from being read. Its backlog
 * moves only while another lane has free slots. That of the default lane does not move
 * for a rare record, so that production is not copied in vain. <em>Thread-safe.</em>
 */
public final class SlowLanes {

	/** A lane without a record for this time is idle. */
	private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(30);

	/** The first calls of a lane open connections, so for this time it is not slow. */
	private static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A lane's records are rare if the default lane starts 50 for each of them. */
	private static final int RARE_RATIO = 50;

	/** The default lane still moves for rare records that run four times as fast. */
	private static final int QUICK_RATIO = 4;

	private final List<State> lanes;

	private final int defaultLane;

	private final SurplusPolicy policy = new SurplusPolicy();

	/** Volatile; written under this object's lock. */
	private volatile long sampledNanos;

	public SlowLanes(List<Lane> lanes, int defaultLane, TimeSource time) {
		long now = time.nanoTime();
		this.lanes = IntStream.range(0, lanes.size())
			.mapToObj((index) -> new State(Integer.toString(index), lanes.get(index), now))
			.toList();
		this.defaultLane = defaultLane;
		this.sampledNanos = now;
	}

	/** Notes that the lane of a record is active. */
	void polled(Delivery delivery) {
		if (this.lanes.size() > 1) {
			this.lanes.get(delivery.context().index()).polledNanos = delivery.polled().admittedNanos();
		}
	}

	public boolean delaysOthers(int lane) {
		return this.lanes.get(lane).slow != null;
	}

	/**
	 * Whether a record should move to the side topic, because its lane delays other
	 * lanes. Call it on the thread of its consumer.
	 */
	public boolean isSurplus(Delivery delivery, long nowNanos) {
		ShareLoad slow = this.lanes.get(delivery.context().index()).slow;
		return slow != null && this.policy.isSurplus(slow, delivery, delivery.range().window().isSoonFull(), nowNanos);
	}

	public void sampleIfDue(long nowNanos) {
		if (this.lanes.size() > 1 && nowNanos - this.sampledNanos >= SurplusPolicy.SAMPLE_NANOS) {
			sample(nowNanos);
		}
	}

	private synchronized void sample(long nowNanos) {
		this.sampledNanos = nowNanos;
		this.policy.forgetOldMoves(nowNanos);
		List<ShareLoad> loads = this.lanes.stream().map((lane) -> lane.sample(nowNanos)).toList();
		for (int index = 0; index < loads.size(); index++) {
			ShareLoad load = loads.get(index);
			// With few slots or a rate, quick calls also leave over a second of work.
			boolean isSlow = SurplusPolicy.isSlow(load) || (!load.isNew() && load.waiting() > load.perSecond());
			this.lanes.get(index).slow = (isSlow && hasNeighbourWithRoom(index, loads, nowNanos)) ? load : null;
		}
	}

	/** Beside a named lane, an idle one counts, because its records may lie unread. */
	private boolean hasNeighbourWithRoom(int slow, List<ShareLoad> loads, long nowNanos) {
		return IntStream.range(0, loads.size())
			.filter((other) -> other != slow && nowNanos - this.lanes.get(other).freeNanos < NEW_NANOS)
			.anyMatch(
					(other) -> slow != this.defaultLane || (nowNanos - this.lanes.get(other).polledNanos < RECENT_NANOS
							&& !isRare(loads.get(other), loads.get(slow))));
	}

	private static boolean isRare(ShareLoad load, ShareLoad slow) {
		return load.perSecond() * RARE_RATIO < slow.perSecond() && load.callNanos() * QUICK_RATIO >= slow.callNanos();
	}

	/** One lane. The lock of the enclosing object guards all but the volatile fields. */
	private static final class State {

		private final String name;

		private final Lane lane;

		private final SlotUsage usage;

		private long started;

		/** Last time at which it was paused, or had been without records for a second. */
		private long idleNanos;

		private long busyNanos;

		/** Last time at which it had free slots, and no record for them. */
		private long freeNanos;

		/** Volatile; when it last had a record. */
		private volatile long polledNanos;

		/** Volatile; its load if it delays others. Staleness is fine. */
		private volatile @Nullable ShareLoad slow;

		State(String name, Lane lane, long nowNanos) {
			this.name = name;
			this.lane = lane;
			this.usage = new SlotUsage(nowNanos);
			this.idleNanos = nowNanos;
			this.busyNanos = nowNanos - NEW_NANOS;
			this.freeNanos = nowNanos;
			this.polledNanos = nowNanos - RECENT_NANOS;
		}

		ShareLoad sample(long nowNanos) {
			Dispatcher<?> dispatcher = this.lane.dispatcher();
			int inFlight = dispatcher.inFlight();
			int waiting = dispatcher.waiting() + dispatcher.waitingForKey();
			long before = this.started;
			this.started = Math.max(before, this.lane.settler().handledCount() + inFlight);
			this.usage.update(inFlight, this.started - before, nowNanos);
			this.idleNanos = (nowNanos - this.busyNanos >= NEW_NANOS || this.lane.isPaused()) ? nowNanos
					: this.idleNanos;
			this.busyNanos = (inFlight + waiting > 0) ? nowNanos : this.busyNanos;
			if (dispatcher.waiting() == 0 && inFlight < dispatcher.limit() && !this.lane.isPaused()) {
				this.freeNanos = nowNanos;
			}
			return this.usage.toLoad(this.name, waiting, nowNanos - this.idleNanos < NEW_NANOS);
		}

	}

}
