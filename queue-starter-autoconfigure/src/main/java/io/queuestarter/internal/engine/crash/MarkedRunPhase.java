package io.queuestarter.internal.engine.crash;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.CrashMark.Step;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The first phase of the search for a record that crashes the process. Every partition
 * passes through it after an ordinary assignment. Records run as usual, but a
 * {@link CrashMark} is committed before the first record. The mark stays until the
 * partition is past the records at which the previous owner may have crashed. So if the
 * process crashes there again, the next owner finds the mark.
 * <p>
 * These records are not known exactly: they lie up to one commit interval beyond those
 * that were in flight at the last commit. So the phase waits until the first records have
 * ended, lets some time pass, and then waits for the records that started in that time.
 * <p>
 * With a commit interval of 500 ms, the step {@code START} lets two seconds pass, and
 * commits every 50 ms. After a crash in that time, the next owner has the step {@code
 * REPEAT}, and needs only 300 ms. It commits after each portion of records, which limits
 * the number of records that may have caused a further crash. <em>Consumer thread
 * only.</em>
 */
final class MarkedRunPhase extends CrashSearchPhase {

	/** In this phase, commits are this many times as frequent as usual. */
	private static final int COMMIT_SPEEDUP = 10;

	/**
	 * Number of short commit intervals in which an owner repeats the work of one usual
	 * interval, even on a cold JVM.
	 */
	private static final int START_COMMITS = 4 * COMMIT_SPEEDUP;

	/**
	 * Number of short commit intervals in which an owner repeats the work of one short
	 * interval.
	 */
	private static final int REPEAT_COMMITS = 6;

	/**
	 * Longest wait for the commit of the mark, so that a queue whose commits fail still
	 * runs.
	 */
	private static final long MAX_MARK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Longest wait while a suspected record of another partition runs alone, because its
	 * call may take very long.
	 */
	private static final long MAX_SUSPECT_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

	private final CrashMark mark;

	/**
	 * The offsets that the previous owner may have started, in each range of the
	 * partition: those that its commit shows as started, and as many again, up to the
	 * number of slots. If the commit shows 100 to 139 as started and there are 250 slots,
	 * these are 100 to 179.
	 */
	private final OffsetRanges possiblyStarted;

	private State state = State.IDLE;

	/**
	 * When the current state ends. An attempt that starts before this time may prolong
	 * the state.
	 */
	private long untilNanos;

	/** Whether a record has been polled. The mark may be set before that. */
	private boolean hasSeenRecords;

	private long checkedNanos;

	private long admittedNanos;

	/** Time of the current state in which slots waited for a commit. */
	private long waitedNanos;

	/**
	 * Whether polled records are kept out of the ledger, usually until a commit is
	 * acknowledged.
	 */
	private boolean isHeld = true;

	MarkedRunPhase(CrashHost host, SearchedPartition partition, CrashMark mark, long nowNanos) {
		super(host, partition);
		this.mark = mark;
		this.possiblyStarted = OffsetRanges.union(partition.ranges()
			.all()
			.stream()
			.map((range) -> possiblyStarted(range.progress(), host.slots()))
			.toList());
		this.checkedNanos = nowNanos;
		partition.limitIntake(0);
		// Calls may fill the heap so slowly that this step ends first, and no search
		// begins.
		if (isRepeat()) {
			host.heapWatch().start(false);
		}
	}

	private static OffsetRanges possiblyStarted(Progress progress, int slots) {
		long startedEnd = progress.above().startedEnd();
		return OffsetRanges.EMPTY.missing(progress.watermark(),
				startedEnd + Math.min(slots, startedEnd - progress.watermark()));
	}

	@Override
	@Nullable CrashSearchPhase advance(long nowNanos) {
		// The mark is set only when there are records, so an idle partition gets none.
		if (!this.hasSeenRecords
				&& (this.partition.hasArrivals() || hasRecords() || this.state.compareTo(State.MARKED) > 0)) {
			this.hasSeenRecords = true;
			setMark(nowNanos);
		}
		// If all records of the log are settled, none is left that could crash the
		// process.
		if ((this.hasSeenRecords || isDue(nowNanos, this.host.commitNanos())) && this.partition.isCaughtUp()) {
			return null;
		}
		boolean isOver = nowNanos - this.untilNanos >= 0;
		// Records start once the mark is committed, and no suspect of another partition
		// must run alone. Both waits are limited.
		if (this.state == State.MARKING && (isOver || this.partition.isStored(this.mark))
				&& (!this.host.suspectLock().isExclusiveRequested()
						|| nowNanos - this.untilNanos >= MAX_SUSPECT_WAIT_NANOS)) {
			this.suspects.suspect(null);

			enter(State.MARKED, nowNanos, shortIntervalNanos() * START_COMMITS);
		}
		else if (this.state == State.MARKED && this.suspects.hasStarted()) {
			enter(State.FIRST_RECORDS, nowNanos, shortIntervalNanos());
		}
		else if (this.state.compareTo(State.MARKED) >= 0 && this.hasSeenRecords && isOver
				&& isDue(nowNanos, shortIntervalNanos()) && !awaitsAnyRecord()) {
			return endState(nowNanos);
		}
		admit(nowNanos);
		return this;
	}

	private void setMark(long nowNanos) {
		if (this.state == State.IDLE) {
			this.suspects.mark(this.mark);
			enter(State.MARKING, nowNanos, MAX_MARK_WAIT_NANOS);
		}
	}

	/** Whether records wait for the commit of the mark. */
	boolean awaitsMark() {
		return this.state == State.MARKING && this.hasSeenRecords;
	}

	/** Sets the mark now, if records are known to come. */
	void markAhead(long nowNanos) {
		if (this.state == State.IDLE && this.partition.hasUnpolledRecords()) {
			this.partition.ensureWatermark();
			setMark(nowNanos);
		}
	}

	/**
	 * Sets how many records may enter the ledger: none before the mark, then all, or one
	 * portion per commit in the step {@code REPEAT}.
	 */
	private void admit(long nowNanos) {
		boolean isMarked = this.state.compareTo(State.MARKED) >= 0;
		// The suspect for which this partition waits may in turn wait until it is read.
		// So its records enter, but do not start.
		if (this.state == State.MARKING && this.host.suspectLock().isExclusiveRequested()
				&& this.partition.isAwaitedBySource()) {
			this.suspects.suspect((offset) -> true);
			this.partition.limitIntake(Long.MAX_VALUE);
			return;
		}
		// After that much waiting, the partition is past the records that were near the
		// crash. Only long calls still prolong the state, and must not slow the others.
		boolean hasWaitedEnough = this.waitedNanos >= shortIntervalNanos() * START_COMMITS;
		if (!isMarked || !isRepeat() || (hasWaitedEnough && nowNanos - this.untilNanos >= 0)) {
			this.isHeld = !isMarked;
			this.partition.limitIntake(isMarked ? Long.MAX_VALUE : 0);
			return;
		}
		// Records of a tenant at its limit must not keep those of other tenants out.
		long waiting = this.partition.ranges().sum((range) -> range.queues().buffered());
		this.isHeld = this.partition.isAheadOfCommit();
		this.partition.limitIntake(this.isHeld ? 0 : this.host.portion() - waiting);
		// Time spent waiting for commits prolongs the state, because the previous owner
		// did not wait for its commits.
		if (waiting == 0 && this.partition.hasArrivals() && this.state != State.MARKED && !hasWaitedEnough) {
			this.waitedNanos += nowNanos - this.admittedNanos;
			this.untilNanos += (this.state == State.LATER_RECORDS) ? nowNanos - this.admittedNanos : 0;
		}
		this.admittedNanos = nowNanos;
	}

	/**
	 * Ends the current state. The later records follow the first records; after any other
	 * state, the step is complete. A completed {@code REPEAT} is followed by {@code
	 * START}, and a completed {@code START} ends the search.
	 */
	private @Nullable CrashSearchPhase endState(long nowNanos) {

		if (this.state == State.FIRST_RECORDS) {
			enter(State.LATER_RECORDS, nowNanos, shortIntervalNanos() * (isRepeat() ? REPEAT_COMMITS : START_COMMITS));
			return this;
		}
		return isRepeat() ? withCountReset(this.host, this.partition, nowNanos) : null;
	}

	/**
	 * Starts over with no crash counted, because the crashes so far had another cause.
	 */
	static MarkedRunPhase withCountReset(CrashHost host, SearchedPartition partition, long nowNanos) {
		return new MarkedRunPhase(host, partition, new CrashMark(Step.START, 0), nowNanos);
	}

	/**
	 * Continues with the step {@code REPEAT}, because a crashing record may still be
	 * nearby.
	 */
	static MarkedRunPhase atRepeatStep(CrashHost host, SearchedPartition partition, long nowNanos) {
		return new MarkedRunPhase(host, partition, CrashMark.START.next(), nowNanos);
	}

	private void enter(State next, long nowNanos, long nanos) {
		this.state = next;
		this.untilNanos = nowNanos + nanos;
		this.waitedNanos = 0;
		this.admittedNanos = nowNanos;
	}

	private boolean hasRecords() {
		return this.partition.ranges().sum(PartitionRange::outstanding) > 0;
	}

	/** Whether a known crash came before. Otherwise this is the step {@code START}. */
	boolean isRepeat() {
		return this.mark.step() == Step.REPEAT;
	}

	/**
	 * Whether the interval has passed since the last check. If so, the next interval
	 * begins.
	 */
	private boolean isDue(long nowNanos, long intervalNanos) {
		boolean isDue = nowNanos - this.checkedNanos >= intervalNanos;
		this.checkedNanos = isDue ? nowNanos : this.checkedNanos;
		return isDue;
	}

	/**
	 * Whether the current state must continue although its time is over. Besides the
	 * awaited records, that is so if no record has started because all are still waiting
	 * to enter the ledger. It is also so until each deferred key has tried a record,
	 * because these are read later.
	 */
	private boolean awaitsAnyRecord() {
		boolean isStarved = this.state == State.MARKED && !hasRecords() && this.partition.hasArrivals();
		return isStarved || this.partition.ranges().backlogs().hasUntried() || this.partition.hasAny(this::isAwaited);
	}

	/**
	 * Whether the current state must wait for a record. That applies to a running attempt
	 * that started in time. It also applies to a record that waits to start, if no record
	 * has started yet or the previous owner may have run it.
	 */
	private boolean isAwaited(Delivery delivery) {
		Attempt attempt = delivery.attempt();
		if (attempt != null) {
			return delivery.state() == DeliveryState.IN_FLIGHT && attempt.clock().openedNanos() - this.untilNanos <= 0;
		}
		if (this.state != State.MARKED && !this.possiblyStarted.contains(delivery.offset())) {
			return false;
		}
		WaitReason reason = delivery.waitsFor();
		// A held tenant must not keep the mark. If its record crashes the process later,
		// that record is the tenant's first for the next owner.
		return (reason == WaitReason.SLOT || reason == WaitReason.RATE || reason == WaitReason.TENANT
				|| reason == WaitReason.PAUSE) && !delivery.waits().isHeld();
	}

	private long shortIntervalNanos() {
		return this.host.commitNanos() / COMMIT_SPEEDUP;
	}

	/**
	 * The next owner takes the step after the mark that it finds. So this is the mark of
	 * the step before the current step.
	 */
	@Override
	CrashMark markOnRevocation() {
		return isRepeat() ? new CrashMark(Step.START, this.mark.crashes() - 1) : CrashMark.NONE;
	}

	@Override
	long commitIntervalNanos(long nowNanos) {
		if (this.isHeld && this.state.compareTo(State.MARKED) >= 0) {
			return 0;
		}
		return switch (this.state) {
			case IDLE, MARKED -> Long.MAX_VALUE;
			case MARKING -> this.partition.isStored(this.mark) ? Long.MAX_VALUE : 0;
			// A long call must not keep the commits frequent for all its duration.
			case FIRST_RECORDS, LATER_RECORDS -> (nowNanos - this.untilNanos < shortIntervalNanos() * START_COMMITS)
					? shortIntervalNanos() : Long.MAX_VALUE;
		};
	}

	@Override
	boolean needsShortPoll() {
		return (this.isHeld || isRepeat()) && this.state != State.IDLE;
	}

	/**
	 * The states in their order:
	 * <ul>
	 * <li>{@code IDLE}: no mark is set.</li>
	 * <li>{@code MARKING}: records wait for the commit of the mark.</li>
	 * <li>{@code MARKED}: records may start, but none has.</li>
	 * <li>{@code FIRST_RECORDS}: the first records run.</li>
	 * <li>{@code LATER_RECORDS}: the records run that the previous owner may have started
	 * after its last commit.</li>
	 * </ul>
	 */
	private enum State {

		IDLE, MARKING, MARKED, FIRST_RECORDS, LATER_RECORDS

	}

}
