package io.queuestarter.internal.engine.crash;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.CrashMark.Step;

/**
 * Records run one at a time, and the offset of each is committed before it starts. If the
 * last owner crashed with such a record, only that one runs, with {@link SuspectLock}.
 * <em>Consumer thread only.</em>
 */
final class OneAtATimePhase implements CrashSearchPhase {

	/** A record may be gone, or may wait for something else. */
	static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** The crashes may have had another cause, so {@link WideningPhase} follows. */
	static final long SINGLE_NANOS = TimeUnit.SECONDS.toNanos(10);

	/**
	 * Left by a crash while widening past failing or running records; no other step has
	 * no crash.
	 */
	static final CrashMark WIDENED = new CrashMark(Step.SINGLE, 0);

	/** Crashes before the first single record. */
	private static final int USUAL_CRASHES = 3;

	/** With slow handlers, one more crash costs less than hours at this pace. */
	private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(30);

	private final CrashHost host;

	private final SearchedPartition partition;

	private final Suspects suspects;

	private final CrashMark plan;

	/** The mark while no record is named. */
	private final CrashMark between;

	private long startNanos;

	/** Last time at which a suspect was waiting or running. */
	private long busyNanos;

	private int passed;

	/**
	 * The next owner runs a failed record again, so only settled ones bring it closer.
	 * They count for their own range.
	 */
	private final Map<PartitionRange, Integer> settled = new HashMap<>();

	private @Nullable Delivery named;

	/** Its attempt at the time when it was named. */
	private @Nullable Attempt before;

	private boolean isChosen;

	OneAtATimePhase(CrashHost host, SearchedPartition partition, CrashMark plan, long nowNanos) {
		this.host = host;
		this.partition = partition;
		this.suspects = partition.suspects();
		this.plan = plan;
		this.between = isAlone() ? this.suspects.mark() : plan;
		this.startNanos = nowNanos;
		this.busyNanos = nowNanos;
		this.suspects.mark(this.between);
		this.suspects.suspect((offset) -> true);
		if (isAlone()) {
			host.suspectLock().want(partition);
		}
	}

	private boolean isAlone() {
		return this.plan.step() == Step.ALONE;
	}

	/**
	 * Whether the suspect was only the latest of several that ran in the last crash. The
	 * mark has no field for that, but no other mark that names a record counts so few
	 * crashes.
	 */
	private boolean wasLatestOfSeveral() {
		return isAlone() && this.plan.crashes() == WIDENED.crashes() + 1;
	}

	/**
	 * Whether the last crash came before the suspect had run for {@link #SINGLE_NANOS}.
	 * Otherwise the mark would have changed.
	 */
	private boolean crashedEarly() {
		return isAlone() && this.between.step() == Step.SINGLE;
	}

	@Override
	public @Nullable CrashSearchPhase look(long nowNanos) {
		if (!isAlone() || this.named != null || theOne() != null) {
			this.host.limitSuspects(this.partition);
		}
		if (this.named != null && isBusy(this.named)) {
			this.busyNanos = nowNanos;
			return WideningPhase.mayStartBeside(this.named, this.plan, nowNanos) ? afterLongCall(this.named, nowNanos)
					: this;
		}
		if (this.named != null) {
			this.settled.merge(this.named.range(), this.named.isEnded() ? 1 : 0, Integer::sum);
			this.passed += (this.named.isEnded() || this.named.attempt() != this.before) ? 1 : 0;
			this.named = null;
			this.suspects.allow(null);
			this.suspects.mark(this.between);
			this.host.suspectLock().leave(this.partition);
		}
		if (this.partition.isCaughtUp()) {
			return null;
		}
		if (isPaused(nowNanos)) {
			this.startNanos += nowNanos - this.busyNanos;
			this.busyNanos = nowNanos;
			this.host.suspectLock().leave(this.partition);
			return this;
		}
		return isAlone() ? lookForTheOne(nowNanos) : lookForAny(nowNanos);
	}

	private CrashSearchPhase afterLongCall(Delivery suspect, long nowNanos) {
		if (crashedEarly() && WideningPhase.hasRunFor(suspect, 2 * SINGLE_NANOS, nowNanos)) {
			return withoutTheOne(nowNanos);
		}
		return isAlone() ? this
				: new WideningPhase(this.host, this.partition, this.plan, this.passed, this.startNanos).beside(suspect);
	}

	/** The record of the last crash is innocent. */
	private CrashSearchPhase withoutTheOne(long nowNanos) {
		this.host.suspectLock().leave(this.partition);
		return wasLatestOfSeveral() ? new OneAtATimePhase(this.host, this.partition, WIDENED, nowNanos)
				: MarkedRunPhase.cleared(this.host, this.partition, nowNanos);
	}

	private boolean isBusy(Delivery delivery) {
		if (!this.isChosen && this.partition.isStored(this.suspects.mark())) {
			this.isChosen = true;
			this.suspects.choose(delivery);
		}
		return !this.isChosen || isRunning(delivery);
	}

	/** Whether a suspect that may start is in its handler, or about to be. */
	static boolean isRunning(Delivery delivery) {
		DeliveryState state = delivery.state();
		WaitReason reason = delivery.waitsFor();
		// The earlier record of its key may be a suspect, which needs the turn first.
		return state == DeliveryState.IN_FLIGHT || state == DeliveryState.DECIDED
				|| (state == DeliveryState.QUEUED && reason != WaitReason.PAUSE && reason != WaitReason.KEY);
	}

	/** The time of an operator's pause does not count. */
	private boolean isPaused(long nowNanos) {
		return nowNanos - this.busyNanos >= this.host.commitNanos() && this.suspects.first((offset) -> true) == null
				&& this.partition.hasAny((delivery) -> delivery.waitsFor() == WaitReason.PAUSE);
	}

	private CrashSearchPhase lookForTheOne(long nowNanos) {
		if (this.passed > 0 || this.partition.ranges().isPassed(this.plan.offset())) {
			return withoutTheOne(nowNanos);
		}
		Delivery suspect = theOne();
		if (suspect != null) {
			this.host.suspectLock().want(this.partition);
			name(suspect, nowNanos);
		}
		else if (nowNanos - this.busyNanos >= ARRIVAL_NANOS) {
			this.host.suspectLock().leave(this.partition);
			if (this.suspects.first((offset) -> true) != null) {
				return MarkedRunPhase.wary(this.host, this.partition, nowNanos);
			}
		}
		return this;
	}

	private @Nullable Delivery theOne() {
		return this.suspects.first((offset) -> offset == this.plan.offset());
	}

	private CrashSearchPhase lookForAny(long nowNanos) {
		if (this.passed == 0 && this.partition.hasArrivals()) {
			this.busyNanos = nowNanos;
		}
		if (this.host.isSearched(this.partition, this.passed, nowNanos - this.startNanos, nowNanos - this.busyNanos)) {
			return MarkedRunPhase.wary(this.host, this.partition, nowNanos);
		}
		boolean getsCloser = this.passed >= 2 && this.settled.entrySet()
			.stream()
			.allMatch((range) -> range.getValue() >= 2 || range.getKey().outstanding() == 0);
		boolean mayTry = this.passed >= 2 && !this.plan.equals(WIDENED);
		if ((getsCloser || mayTry) && nowNanos - this.startNanos >= SINGLE_NANOS) {
			// The next owner would meet the same failing records, so it must not try
			// again.
			this.suspects.mark(getsCloser ? this.plan : WIDENED);
			return new WideningPhase(this.host, this.partition, this.plan, this.passed, this.startNanos);
		}
		if (nowNanos - this.startNanos >= LONGEST_NANOS) {
			return MarkedRunPhase.wary(this.host, this.partition, nowNanos);
		}
		// The backlog and new records take turns, because the deadly one may be in
		// either.
		long newFrom = this.partition.ranges().last().ledger().watermark();
		Delivery suspect = this.partition.ranges().isSplit()
				? this.suspects.first((offset) -> (offset >= newFrom) == (this.passed % 2 == 0)) : null;
		suspect = (suspect != null) ? suspect : this.suspects.first((offset) -> true);
		if (suspect != null) {
			name(suspect, nowNanos);
		}
		return this;
	}

	private void name(Delivery suspect, long nowNanos) {
		this.busyNanos = nowNanos;
		if (this.host.suspectLock().enter(this.partition)) {
			this.named = suspect;
			this.before = suspect.attempt();
			this.isChosen = false;
			int crashes = this.plan.equals(WIDENED) ? USUAL_CRASHES
					: wasLatestOfSeveral() ? USUAL_CRASHES + 1 : this.plan.crashes();
			// This mark may stay for a whole long call. With the step SINGLE, the next
			// owner would conclude that the crash came early.
			Step step = this.plan.equals(WIDENED) ? Step.ALONE : this.plan.step();
			this.suspects.mark(new CrashMark(step, crashes, suspect.offset()));
		}
	}

	@Override
	public CrashMark revoker() {
		return (isAlone() && hasPassed()) ? CrashMark.NONE : this.between;
	}

	private boolean hasPassed() {
		return this.named != null && this.named.state() == DeliveryState.SETTLED;
	}

	@Override
	public long commitNanos(long nowNanos) {
		return this.partition.isStored(this.suspects.mark()) ? Long.MAX_VALUE : 0;
	}

	@Override
	public boolean isWaitedFor() {
		return true;
	}

}
