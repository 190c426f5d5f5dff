package io.queuestarter.internal.engine.crash;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * The phase of the crash search that returns from single records to full concurrency, so
 * that crashes with another cause slow a queue only briefly. A <em>suspect</em> is a
 * record that may have crashed the process. Two suspects run at first, and each that ends
 * lets one more run at a time: after ten have ended, twelve run. They also need slots,
 * whose number rises only while the heap has room ({@link CrashHost#heapWatch()}).
 * <p>
 * A crash in this phase usually names no record and is not counted. The next owner starts
 * with a {@link OneAtATimePhase} again, but closer to the crashing record.
 * <p>
 * With long calls, widening would take hours. So once all running suspects have run for
 * ten seconds, further suspects start beside them, one by one. The mark in the commit
 * then names the latest, because most crashing records crash at once. If that guess is
 * wrong, the next owner is no closer, so it waits for each call to end instead.
 * <em>Consumer thread only.</em>
 */
final class WideningPhase extends CrashSearchPhase {

	/**
	 * Time for which a suspect runs beside long calls before the commit names the next
	 * suspect.
	 */
	private static final long LATEST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/** The mark with which this owner began its search. */
	private final CrashMark plan;

	private final long startNanos;

	/** The suspects that may run, by offset. Workers read this map. */
	private final Map<Long, Delivery> running = new ConcurrentHashMap<>();

	/** Number of suspects that have run without a crash. */
	private long passed;

	/** Number of suspects that may run at a time. */
	private int width = 2;

	/** Last time at which a suspect was waiting or running. */
	private long busyNanos;

	/** Whether suspects start beside long calls. */
	private boolean overlaps;

	/** The suspect that the commit names, or null. */
	private @Nullable Delivery latest;

	private boolean isLatestStarted;

	WideningPhase(CrashHost host, SearchedPartition partition, CrashMark plan, int passed, long startNanos) {
		super(host, partition);
		this.plan = plan;
		this.passed = passed;
		this.startNanos = startNanos;
		this.busyNanos = startNanos;
	}

	/**
	 * Takes over a long call from the previous phase, and starts further suspects beside
	 * it.
	 */
	WideningPhase beside(Delivery longCall) {
		this.running.put(longCall.offset(), longCall);
		this.width = 1;
		startOverlapping();
		return this;
	}

	/** Whether a suspect has run so long that others need not wait for its end. */
	static boolean mayStartBeside(Delivery suspect, CrashMark plan, long nowNanos) {
		return !plan.equals(OneAtATimePhase.WIDENED) && hasRunFor(suspect, OneAtATimePhase.SINGLE_NANOS, nowNanos);
	}

	static boolean hasRunFor(Delivery suspect, long nanos, long nowNanos) {
		Attempt attempt = suspect.attempt();
		return attempt != null && suspect.isOpen(attempt) && attempt.clock().elapsedNanos(nowNanos) >= nanos;
	}

	/**
	 * Begins to start suspects beside long calls. The mark tells the next owner not to
	 * try that again after a crash.
	 */
	private void startOverlapping() {
		this.overlaps = true;
		this.suspects.mark(OneAtATimePhase.WIDENED);
	}

	@Override
	@Nullable CrashSearchPhase advance(long nowNanos) {
		this.host.limitSuspects(this.partition);
		int before = this.running.size();
		this.running.values().removeIf((delivery) -> !OneAtATimePhase.isRunning(delivery));
		this.passed += before - this.running.size();
		this.width = Math.min(this.host.slots(), this.width + before - this.running.size());
		if (this.partition.isCaughtUp()) {
			return null;
		}
		this.busyNanos = (before > 0 || this.suspects.first((offset) -> true) != null) ? nowNanos : this.busyNanos;
		boolean isOver = this.host.isSearchComplete(this.partition, this.passed, nowNanos - this.startNanos,
				nowNanos - this.busyNanos);
		if (isOver || this.running.isEmpty()) {
			this.host.suspectLock().leave(this.partition);
		}
		if (isOver) {
			return MarkedRunPhase.atRepeatStep(this.host, this.partition, nowNanos);
		}
		if (isMarkStored()) {
			startFurther(nowNanos);
		}
		return this;
	}

	/**
	 * Starts the suspect that the committed mark names, or else as many suspects as the
	 * width allows. Beside long calls, it then names a further suspect once the latest
	 * has ended or has run for 200 ms.
	 */
	private void startFurther(long nowNanos) {
		if (this.latest != null && !this.isLatestStarted) {
			this.isLatestStarted = tryStart(List.of(this.latest));
			return;
		}
		tryStart(this.suspects.oldest(this.width - this.running.size()));
		if (!this.overlaps && !this.running.isEmpty()
				&& this.running.values().stream().allMatch((suspect) -> mayStartBeside(suspect, this.plan, nowNanos))) {
			startOverlapping();
		}
		if (this.overlaps && (this.latest == null || !OneAtATimePhase.isRunning(this.latest)
				|| hasRunFor(this.latest, LATEST_NANOS, nowNanos))) {
			nameNext();
		}
	}

	/**
	 * Names the next suspect in the mark, and increases the width for it. The mark names
	 * no record if the width has reached the number of slots, or no suspect waits.
	 */
	private void nameNext() {
		this.latest = (this.width < this.host.slots()) ? this.suspects.first((offset) -> true) : null;
		this.isLatestStarted = false;
		this.width += (this.latest != null) ? 1 : 0;
		this.suspects.mark(new CrashMark(CrashMark.Step.SINGLE, OneAtATimePhase.WIDENED.crashes(),
				(this.latest != null) ? this.latest.offset() : -1));
	}

	/**
	 * Lets suspects start. Returns false if the list is empty, or if a suspect of another
	 * partition must run alone first.
	 */
	private boolean tryStart(List<Delivery> next) {
		boolean mayRun = !next.isEmpty() && this.host.suspectLock().tryEnter(this.partition);
		if (mayRun) {
			next.forEach((delivery) -> this.running.put(delivery.offset(), delivery));
			this.suspects.suspect((offset) -> !this.running.containsKey(offset));
		}
		return mayRun;
	}

	@Override
	CrashMark markOnRevocation() {
		return this.plan;
	}

	/**
	 * Commits as often as possible, so that the next owner need not search the suspects
	 * that have passed.
	 */
	@Override
	long commitIntervalNanos(long nowNanos) {
		return 0;
	}

}
