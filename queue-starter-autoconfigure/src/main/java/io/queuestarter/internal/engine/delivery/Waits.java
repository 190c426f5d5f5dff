package io.queuestarter.internal.engine.delivery;

import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * What a {@link Delivery} waits for, and its last wait. These values explain its state,
 * but take no part in the changes of that state. <em>Thread-safe.</em>
 * <p>
 * A record is <em>parked</em> while no free slot would start it. It then waits either
 * outside the dispatcher, as for its retry, or in a line that the gate has closed, as in
 * an outage. It is <em>held</em> while the pace of its scope closes its line.
 */
public final class Waits {

	private final Delivery delivery;

	/**
	 * Volatile; reason of the last wait. It is set before the state that it explains.
	 */
	private volatile @Nullable WaitReason reason;

	/** Volatile; end of the last wait. */
	private volatile long untilNanos;

	/**
	 * Volatile; from when the record may move again; not known until a move has failed.
	 */
	private volatile long nextMoveNanos = Delivery.NOT_KNOWN;

	/** Volatile; see {@link #noteHold()}. */
	private volatile boolean wasHeld;

	Waits(Delivery delivery) {
		this.delivery = delivery;
	}

	private DeliveryState state() {
		return this.delivery.state();
	}

	/**
	 * Notes what the record waits for. Call it before the state changes.
	 * @param until end of the wait in {@link TimeSource#nanoTime()}, or
	 * {@link Delivery#NOT_KNOWN}
	 */
	public void noteWait(WaitReason why, long until) {
		this.untilNanos = until;
		this.reason = why;
	}

	/** Whether the record's last wait had this reason, even if that wait is over. */
	public boolean waitedFor(WaitReason why) {
		return this.reason == why;
	}

	/**
	 * End of the last wait in {@link TimeSource#nanoTime()}.
	 * @return the nanoseconds, or {@link Delivery#NOT_KNOWN}; not valid before the first
	 * wait
	 */
	public long waitsUntil() {
		return this.untilNanos;
	}

	/**
	 * Since when a queued record could run, in {@link TimeSource#nanoTime()}.
	 * @return the end of its last timed wait, or the time at which it was polled
	 */
	public long readyNanos() {
		long until = this.untilNanos;
		return (this.reason != null && until != Delivery.NOT_KNOWN
				&& until - this.delivery.polled().admittedNanos() > 0) ? until : this.delivery.polled().admittedNanos();
	}

	/** Notes that a move has failed, and from when another may be tried. */
	public void noteFailedMove(long nextNanos) {
		this.nextMoveNanos = nextNanos;
	}

	public boolean hasFailedMove() {
		return this.nextMoveNanos != Delivery.NOT_KNOWN;
	}

	/** Whether a move to a side or schedule topic may be tried. */
	public boolean mayMove(long nowNanos) {
		return !hasFailedMove() || nowNanos - this.nextMoveNanos >= 0;
	}

	/**
	 * What the record waits for.
	 * @return the reason, or {@code null} while it runs and once it has ended
	 */
	@Nullable WaitReason waitsFor() {
		TaskQueue<Delivery> queue = this.delivery.queue();
		return switch (state()) {
			case QUEUED -> (queue != null) ? WaitReason.of(queue.obstacle(this.delivery)) : this.reason;
			case WAITING, COPYING, COPY_FAILED -> this.reason;
			case IN_FLIGHT, DECIDING, SETTLED, COPIED, RELEASED -> null;
		};
	}

	/** Why the gate would not let it start now, whatever its state is; or null. */
	public @Nullable Obstacle closedBy() {
		TaskQueue<Delivery> queue = this.delivery.queue();
		return (queue != null) ? queue.closedBy(this.delivery) : null;
	}

	/** Why it waits in a closed line, or null if it does not. */
	private @Nullable Obstacle closedInTurn() {
		TaskQueue<Delivery> queue = this.delivery.queue();
		Obstacle closed = (queue != null && state() == DeliveryState.QUEUED && !queue.isPaused())
				? queue.closedBy(this.delivery) : null;
		return (queue == null || closed == null || queue.isFollower(this.delivery)) ? null : closed;
	}

	/** What it is parked for, outside the dispatcher or in a closed line; or null. */
	public @Nullable WaitReason parkedFor() {
		if (state() == DeliveryState.WAITING) {
			return this.reason;
		}
		Obstacle closed = closedInTurn();
		return (closed != null && closed.parks()) ? WaitReason.of(closed) : null;
	}

	/**
	 * Whether it waits for something that no free slot ends, such as a retry or an
	 * outage.
	 */
	public boolean isParked() {
		return state() == DeliveryState.WAITING || parkedFor() != null;
	}

	public boolean isParkedFor(WaitReason reason) {
		return (state() == DeliveryState.WAITING) ? waitedFor(reason) : reason.isOfGate() && parkedFor() == reason;
	}

	/** Whether it is queued, and not {@linkplain #isParked() parked} by the gate. */
	public boolean isQueued() {
		return state() == DeliveryState.QUEUED && parkedFor() == null;
	}

	/** When its wait ends, or {@link Delivery#NOT_KNOWN} unless it waits for a time. */
	public long parkedUntil() {
		return (state() == DeliveryState.WAITING) ? waitsUntil() : Delivery.NOT_KNOWN;
	}

	/**
	 * Whether it waits only because its scope is paused, has used up its rate, or is
	 * busy. That may last for hours, while other records run.
	 */
	public boolean isHeld() {
		Obstacle closed = closedInTurn();
		return closed != null && closed.holds()
				&& Objects.requireNonNull(this.delivery.queue()).obstacle(this.delivery) == closed;
	}

	/** Whether an operator has paused its scope, or that scope's rate is zero. */
	public boolean isScopePaused() {
		return closedBy() == Obstacle.SCOPE_PAUSE;
	}

	/** Notes that its scope was held while it waited for a slot. */
	public void noteHold() {
		this.wasHeld = true;
	}

	/**
	 * Ends the wait that began when it was queued. If its scope was held meanwhile, that
	 * wait does not count as time in which it has been failing. Only the thread that
	 * decides about the record may call this.
	 * @param endNanos when the wait has ended
	 */
	public void endWait(long endNanos, TimeSource time) {
		boolean isHeldCopy = this.wasHeld && !this.delivery.hasFailed() && this.delivery.hasEverFailed();
		this.delivery.failedAttempts()
			.endWait(this.wasHeld, endNanos, isHeldCopy ? nanosDue(time) - (time.nanoTime() - endNanos) : 0);
		this.wasHeld = false;
	}

	/** The time since this copy was written, or since its due time if that is later. */
	private long nanosDue(TimeSource time) {
		ConsumerRecord<byte[], byte[]> record = this.delivery.record();
		long due = (record != null) ? Schedule.dueMillis(record, time) : 0;
		return TimeUnit.MILLISECONDS.toNanos(Math.min(
				time.brokerNow().toEpochMilli() - this.delivery.polled().timestamp(), time.now().toEpochMilli() - due));
	}

	/**
	 * Whether the former owner of its partition may still run it, or has a result for it.
	 */
	public boolean isWithFormerOwner() {
		AwaitedCalls calls = this.delivery.range().ranges().awaitedCalls();
		return calls != null && calls.covers(this.delivery);
	}

	/**
	 * Whether its adopted listener has returned, but the asynchronous result or
	 * acknowledgment is outstanding.
	 */
	public boolean awaitsResult() {
		return isParkedFor(WaitReason.RESULT);
	}

	/**
	 * Whether it {@link #awaitsResult() awaits its result}, but the next record of its
	 * key does not.
	 */
	public boolean awaitsResultAlone() {
		if (!awaitsResult()) {
			return false;
		}
		// Without an attempt, it has just ended, and the ledger may not have it yet.
		Attempt last = this.delivery.attempt();
		return last != null && !last.hold().hasLaterWork();
	}

	/**
	 * Whether an earlier record of its key is in the log, so that it must not end yet.
	 */
	public boolean isOutOfTurn() {
		return isParkedFor(WaitReason.KEY) && this.delivery.order().isDeferrable();
	}

	/** Whether it waits in memory for its scheduled time. */
	public boolean awaitsSchedule() {
		return isParkedFor(WaitReason.SCHEDULE);
	}

	/**
	 * Whether it is the first record of its key, or shared a failed batch with that
	 * record, and is not about to run. No call uses its content any more.
	 */
	public boolean isHeldUp() {
		Attempt last = this.delivery.attempt();
		boolean isParked = isParked();
		WaitReason reason = (isParked || this.delivery.isBegun()) ? waitsFor() : null;
		return reason != null && (last == null || last.hold().hasEnded()) && switch (reason) {
			case RETRY, RETRY_AFTER, OUTAGE, CALL -> true;
			case KEY, PAUSE -> this.delivery.isBegun();
			// Without an attempt, it has just been fetched, and waits for its turn.
			case SLOT, TENANT -> last != null && (isParked || reason == WaitReason.TENANT);
			default -> false;
		};
	}

}
