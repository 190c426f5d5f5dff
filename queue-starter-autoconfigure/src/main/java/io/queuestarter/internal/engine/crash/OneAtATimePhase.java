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
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.CrashMark.Step;

/**
 * The phase of the crash search that identifies the record that kills the process. All
 * records of the partition are parked as <em>suspects</em>. The phase <em>names</em> one
 * suspect by committing its offset in a {@link CrashMark}, and starts it only after that
 * commit. So if the process dies while offset 42 runs, the next owner finds 42 in the
 * mark. A suspect has <em>passed</em> once it has run without a crash.
 * <ul>
 * <li>In the step {@code SINGLE}, the suspects run one after the other. After ten
 * seconds, {@link WideningPhase} usually takes over and runs more of them at a time.</li>
 * <li>In the step {@code ALONE}, only the record of the last crash runs, and
 * {@link SuspectLock} keeps the suspects of all other partitions waiting.</li>
 * </ul>
 * <p>
 * <em>Consumer thread only.</em>
 */
final class OneAtATimePhase extends CrashSearchPhase {

	/**
	 * Longest wait for the record of the last crash, because it may have been deleted, or
	 * may wait for something else.
	 */
	static final long MAX_ARRIVAL_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

	/**
	 * Time after which {@link WideningPhase} may follow, because the crashes may have had
	 * another cause.
	 */
	static final long SINGLE_NANOS = TimeUnit.SECONDS.toNanos(10);

	/**
	 * The mark for widening although the next owner would get no closer to the crashing
	 * record, because the suspects so far have failed or still run. An owner that finds
	 * this mark widens only after suspects have settled, or the search could repeat
	 * forever. The mark is recognized by its count, because the step {@code SINGLE}
	 * otherwise never has 0 crashes.
	 */
	static final CrashMark WIDENED = new CrashMark(Step.SINGLE, 0);

	/**
	 * Number of crashes that are usually counted when the step {@code SINGLE} begins.
	 */
	private static final int USUAL_CRASHES = 3;

	/**
	 * Maximum duration of the step {@code SINGLE}. With slow handlers, one more crash
	 * costs less than hours of single records.
	 */
	private static final long MAX_DURATION_NANOS = TimeUnit.MINUTES.toNanos(30);

	/**
	 * The step of this owner, with the crashes so far and any record of the last crash.
	 */
	private final CrashMark plan;

	/**
	 * The mark to commit while this phase has no named suspect. In the step {@code
	 * ALONE}, it is the previous owner's mark, so that a crash in that time adds nothing
	 * to the count.
	 */
	private final CrashMark markWithoutSuspect;

	private long startNanos;

	/** Last time at which a suspect was waiting or running. */
	private long busyNanos;

	private int passed;

	/**
	 * Number of settled suspects in each range of the partition. Only these bring the
	 * next owner closer to the crashing record, because it runs failed records again.
	 */
	private final Map<PartitionRange, Integer> settled = new HashMap<>();

	/** The suspect that the current mark names, or null. */
	private @Nullable Delivery namedSuspect;

	/**
	 * The last attempt of that suspect before it was named. Another attempt shows that it
	 * has run since.
	 */
	private @Nullable Attempt attemptBeforeNaming;

	/** Whether the named suspect has been allowed to start. */
	private boolean isChosen;

	OneAtATimePhase(CrashHost host, SearchedPartition partition, CrashMark plan, long nowNanos) {
		super(host, partition);
		this.plan = plan;
		this.markWithoutSuspect = isAlone() ? this.suspects.mark().crash() : plan;
		this.startNanos = nowNanos;
		this.busyNanos = nowNanos;
		this.suspects.mark(this.markWithoutSuspect);
		this.suspects.suspect((offset) -> true);
		host.heapWatch().start(true);
		if (isAlone()) {
			host.suspectLock().requestExclusive(partition);
		}
	}

	private boolean isAlone() {
		return this.plan.step() == Step.ALONE;
	}

	/**
	 * Whether several suspects ran in the last crash, and {@link WideningPhase} had only
	 * named the one that started last. The mark has no field for that, but no other mark
	 * that names a record counts so few crashes.
	 */
	private boolean wasLatestOfSeveral() {
		return isAlone() && this.plan.crashes() == WIDENED.crashes() + 1;
	}

	/**
	 * Whether the last crash came in the first ten seconds of the suspect's call. A mark
	 * with the step {@code SINGLE} shows that, because the previous owner would have
	 * replaced that mark after {@link #SINGLE_NANOS}.
	 */
	private boolean crashedEarly() {
		return isAlone() && this.markWithoutSuspect.step() == Step.SINGLE;
	}

	@Override
	@Nullable CrashSearchPhase advance(long nowNanos) {
		// There is no new limit while the record of the last crash is still missing,
		// because the limit could keep that record out of the ledger.
		if (!isAlone() || this.namedSuspect != null || recordOfLastCrash() != null) {
			this.host.limitSuspects(this.partition);
		}
		if (this.namedSuspect != null && startOrAwait(this.namedSuspect)) {
			this.busyNanos = nowNanos;
			return WideningPhase.mayStartBeside(this.namedSuspect, this.plan, nowNanos)
					? afterLongCall(this.namedSuspect, nowNanos) : this;
		}
		// The named suspect no longer runs. It has not passed if it had no attempt and
		// is still unsettled, for example because of a pause.
		if (this.namedSuspect != null) {
			this.settled.merge(this.namedSuspect.range(), this.namedSuspect.isEnded() ? 1 : 0, Integer::sum);
			this.passed += (this.namedSuspect.isEnded() || this.namedSuspect.attempt() != this.attemptBeforeNaming) ? 1
					: 0;
			this.namedSuspect = null;
			this.suspects.allow(null);
			this.suspects.mark(this.markWithoutSuspect);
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
		return isAlone() ? advanceAlone(nowNanos) : advanceSingle(nowNanos);
	}

	/**
	 * Decides what follows if the named suspect is still running after ten seconds. In
	 * the step {@code SINGLE}, other suspects start beside it. In the step {@code ALONE},
	 * the phase waits for the end of the call. But if the last crash came in the call's
	 * first ten seconds, 20 seconds without a crash clear the suspect.
	 */
	private CrashSearchPhase afterLongCall(Delivery suspect, long nowNanos) {
		if (crashedEarly() && WideningPhase.hasRunFor(suspect, 2 * SINGLE_NANOS, nowNanos)) {
			return afterSuspectCleared(nowNanos);
		}
		return isAlone() ? this
				: new WideningPhase(this.host, this.partition, this.plan, this.passed, this.startNanos).beside(suspect);
	}

	/**
	 * Returns the phase that follows once the record of the last crash has proved
	 * harmless. If other suspects ran in that crash, too, the search continues with
	 * single records. Otherwise the count of crashes starts again.
	 */
	private CrashSearchPhase afterSuspectCleared(long nowNanos) {
		this.host.suspectLock().leave(this.partition);
		return wasLatestOfSeveral() ? new OneAtATimePhase(this.host, this.partition, WIDENED, nowNanos)
				: MarkedRunPhase.withCountReset(this.host, this.partition, nowNanos);
	}

	/**
	 * Starts the named suspect once its mark is committed. Returns whether the suspect
	 * still waits for that commit or runs.
	 */
	private boolean startOrAwait(Delivery delivery) {
		if (!this.isChosen && isMarkStored()) {
			this.isChosen = true;
			this.suspects.choose(delivery);
		}
		return !this.isChosen || isRunning(delivery);
	}

	/** Whether a suspect that may start is in its handler, or about to be. */
	static boolean isRunning(Delivery delivery) {
		DeliveryState state = delivery.state();
		WaitReason reason = delivery.waitsFor();
		// A record that waits for its key does not count, because the earlier record of
		// that key may be a suspect that must be chosen first.
		return state == DeliveryState.IN_FLIGHT || state == DeliveryState.DECIDING || (delivery.waits().isQueued()
				&& reason != WaitReason.PAUSE && reason != WaitReason.KEY && !delivery.waits().isHeld());
	}

	/**
	 * Whether a pause keeps the records from running. That time does not count towards
	 * the phase.
	 */
	private boolean isPaused(long nowNanos) {
		return nowNanos - this.busyNanos >= this.host.commitNanos() && this.suspects.first((offset) -> true) == null
				&& this.partition
					.hasAny((delivery) -> delivery.waitsFor() == WaitReason.PAUSE && !delivery.waits().isHeld());
	}

	/**
	 * Runs the record of the last crash. If that record has not arrived after ten seconds
	 * while other records wait, the search goes back to the step {@code REPEAT}, so that
	 * these can run.
	 */
	private CrashSearchPhase advanceAlone(long nowNanos) {
		if (this.passed > 0 || this.partition.ranges().isPassed(this.plan.offset())) {
			return afterSuspectCleared(nowNanos);
		}
		Delivery suspect = recordOfLastCrash();
		if (suspect != null) {
			this.host.suspectLock().requestExclusive(this.partition);
			nameInMark(suspect, nowNanos);
		}
		else if (nowNanos - this.busyNanos >= MAX_ARRIVAL_WAIT_NANOS) {
			this.host.suspectLock().leave(this.partition);
			if (this.suspects.first((offset) -> true) != null) {
				return MarkedRunPhase.atRepeatStep(this.host, this.partition, nowNanos);
			}
		}
		return this;
	}

	private @Nullable Delivery recordOfLastCrash() {
		return this.suspects.first((offset) -> offset == this.plan.offset());
	}

	/**
	 * Names the next suspect, unless the phase is over. The search widens after ten
	 * seconds if at least two suspects have passed. An owner that found the mark
	 * {@link #WIDENED} also needs two settled suspects in each range whose suspects have
	 * run and that still has unsettled records.
	 */
	private CrashSearchPhase advanceSingle(long nowNanos) {
		if (this.passed == 0 && this.partition.hasArrivals()) {
			this.busyNanos = nowNanos;
		}
		if (this.host.isSearchComplete(this.partition, this.passed, nowNanos - this.startNanos,
				nowNanos - this.busyNanos)) {
			return MarkedRunPhase.atRepeatStep(this.host, this.partition, nowNanos);
		}
		boolean getsCloser = this.passed >= 2 && this.settled.entrySet()
			.stream()
			.allMatch((range) -> range.getValue() >= 2 || range.getKey().outstanding() == 0);
		boolean mayWidenWithoutProgress = this.passed >= 2 && !this.plan.equals(WIDENED);
		if ((getsCloser || mayWidenWithoutProgress) && nowNanos - this.startNanos >= SINGLE_NANOS) {
			// Without progress, the next owner would meet the same failing records. The
			// mark WIDENED keeps it from widening past them again.
			this.suspects.mark(getsCloser ? this.plan : WIDENED);
			return new WideningPhase(this.host, this.partition, this.plan, this.passed, this.startNanos);
		}
		if (nowNanos - this.startNanos >= MAX_DURATION_NANOS) {
			return MarkedRunPhase.atRepeatStep(this.host, this.partition, nowNanos);
		}
		// The backlog and new records take turns, because either may contain the
		// crashing record.
		long newFrom = this.partition.ranges().last().ledger().watermark();
		Delivery suspect = this.partition.ranges().isSplit()
				? this.suspects.first((offset) -> (offset >= newFrom) == (this.passed % 2 == 0)) : null;
		suspect = (suspect != null) ? suspect : this.suspects.first((offset) -> true);
		if (suspect != null) {
			nameInMark(suspect, nowNanos);
		}
		return this;
	}

	/**
	 * Puts a suspect into the mark of the next commit, if the lock lets it run. The mark
	 * {@link #WIDENED} has erased the count of crashes, so the usual count for the step
	 * replaces it.
	 */
	private void nameInMark(Delivery suspect, long nowNanos) {
		this.busyNanos = nowNanos;
		if (this.host.suspectLock().tryEnter(this.partition)) {
			this.namedSuspect = suspect;
			this.attemptBeforeNaming = suspect.attempt();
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
	CrashMark markOnRevocation() {
		return (isAlone() && hasPassed()) ? CrashMark.NONE : this.markWithoutSuspect;
	}

	private boolean hasPassed() {
		return this.namedSuspect != null && this.namedSuspect.state() == DeliveryState.SETTLED;
	}

}
