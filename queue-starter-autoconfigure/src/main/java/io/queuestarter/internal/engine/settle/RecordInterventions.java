package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Moves, dead-letters, skips or retries a record outside the normal course: because it
 * would block its partition, because it crashes the process, or on an operator's command.
 * The record's wait is ended, or its running attempt is cancelled. If the handler
 * finishes first, its result counts. Only an operator's command interrupts a call whose
 * interrupt is postponed. <em>Thread-safe; never blocks.</em>
 */
public record RecordInterventions(Routes routes, CopyWriter copyWriter, OutcomeApplier applier,
		ParkedRecords parkedRecords, StuckHandlers stuckHandlers, GivenUpBacklogs givenUp, boolean isOrdered,
		TimeSource time) {

	private static final Predicate<Attempt> ANY = (attempt) -> true;

	private static final Consumer<Delivery> NOBODY = (delivery) -> {
	};

	private static final long LONG_DELAY_NANOS = TimeUnit.MINUTES.toNanos(1);

	/**
	 * Minimum time to try a move. It is needed because, once writes fail, none is tried
	 * for a record that is due already.
	 */
	private static final long MIN_WRITE_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * Moves a record that would block its partition to a side, schedule or dead-letter
	 * topic. A failed record keeps its retry delay.
	 * @return {@code false} if the record is already settled, released or being written,
	 * if its last move was just refused, or if its running attempt still has more than
	 * half of its time
	 */
	public boolean moveAside(Delivery delivery, Destination destination) {
		if (!delivery.waits().mayMove(this.time.nanoTime())) {
			return false;
		}
		if (delivery.waits().isHeld()) {
			delivery.waits().noteHold();
		}
		Failure blocking = failure(delivery, DeadLetterReason.BLOCKING, "Would have blocked its partition");
		// A retry may have started since the record was chosen. After a failed move, no
		// call is cancelled, or a slow record would never finish.
		Predicate<Attempt> isSlow = (attempt) -> attempt.clock().isHalfOver(this.time.nanoTime())
				&& !delivery.waits().hasFailedMove();
		return intervene(delivery, true, isSlow, blocking.error(), () -> {

			// A dead letter is not read back for a retry, so it needs no retry state.
			if (!destination.kind().isRead()) {
				return publish(delivery, destination, blocking);
			}
			Circuit circuit = delivery.lastCircuit();
			Failure failure = (circuit != null) ? withRetryState(delivery, circuit, blocking) : unattempted(delivery);
			delivery.waits().noteWait(WaitReason.MOVE, fallbackNanos(delivery, destination));
			return publish(delivery, destination, failure);
		});
	}

	/**
	 * What the copy reports of a record that has had no attempt here. If an operator has
	 * ended its stored retry delay, the copy is due now, so that the delay does not
	 * return.
	 */
	private static Failure unattempted(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		return (record != null && delivery.range().ranges().hasEndedRetryDelays(record)
				&& RetryState.of(record) != null) ? Failure.DUE_NOW : Failure.NONE;
	}

	/**
	 * The time from which a record runs here if its copy cannot be written.
	 */
	private long fallbackNanos(Delivery delivery, Destination destination) {
		long now = this.time.nanoTime();
		long due = (destination.kind() == Destination.Kind.SCHEDULED) ? destination.dueNanos()
				: delivery.waits().readyNanos();
		return now + Math.max(due - now, MIN_WRITE_NANOS);
	}

	/**
	 * Moves a record whose handler has asked for a delay of over a minute to the side
	 * topic, so that the delay survives a restart. The record waits in memory instead if
	 * the queue is ordered, if it is a merged dead letter, or if the write fails.
	 */
	void storeLongDelay(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		if (this.isOrdered || delivery.range().role().isMerge()) {
			return;
		}
		long until = delivery.waits().waitsUntil();
		boolean isLong = until != Delivery.NOT_KNOWN && until - this.time.nanoTime() > LONG_DELAY_NANOS;
		Destination destination = isLong ? this.routes.delayed(delivery, until) : null;
		if (destination != null && delivery.move(DeliveryState.WAITING, DeliveryState.DECIDING)) {
			delivery.runReleaseAction();
			Failure failure = withRetryState(delivery, attempt.circuit(),
					failure(delivery, DeadLetterReason.BLOCKING, "Asked for a long delay"));
			delivery.waits().noteWait(WaitReason.MOVE, until);
			if (delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING)) {
				this.copyWriter.offer(delivery, failure, destination, () -> waitHere(delivery, until));
			}
		}
	}

	private void waitHere(Delivery delivery, long until) {
		if (delivery.park(DeliveryState.DECIDING, WaitReason.RETRY_AFTER, until)) {
			this.parkedRecords.schedule(delivery, Duration.ofNanos(until - this.time.nanoTime()));
		}
	}

	/**
	 * Adds the record's failure counts and the end of its retry delay, so that its copy
	 * keeps them.
	 */
	private Failure withRetryState(Delivery delivery, Circuit circuit, Failure failure) {
		delivery.waits().endWait(this.time.nanoTime(), this.time);
		long until = delivery.hasFailed() ? delivery.waits().waitsUntil() : Delivery.NOT_KNOWN;
		long left = (until != Delivery.NOT_KNOWN) ? until - this.time.nanoTime() : 0;
		Instant now = this.time.brokerNow();
		long due = (left > 0) ? now.plusNanos(left).toEpochMilli() + 1 : now.toEpochMilli();
		long working = circuit.workingNanos(delivery.tenantOrNull(), this.time.nanoTime());
		// A copy with attempts runs alone, so those that do not count are left out.
		boolean isBatched = delivery.rejoinsBatches(this.time.nanoTime()) && !delivery.failedAttempts().isCounted();
		int attempts = isBatched ? delivery.polled().history().attempts() : delivery.attempts();
		return new Failure(failure.reason(), attempts, failure.error(),
				delivery.failedAttempts().toRetryState(now.toEpochMilli(), working, due), null);
	}

	/**
	 * Dead-letters a record for an operator. If its content was dropped from memory, it
	 * is fetched first.
	 * @param why who wants this, and the reason
	 * @return {@code false} if the record is already settled, released or being written
	 */
	public boolean deadLetter(Delivery delivery, Destination destination, String why) {
		return deadLetter(delivery, destination, why, NOBODY);
	}

	/** Also tells a listener once the record is claimed, before its letter is written. */
	public boolean deadLetter(Delivery delivery, Destination destination, String why, Consumer<Delivery> onClaim) {
		Failure failure = failure(delivery, DeadLetterReason.OPERATOR, why);
		return interveneForOperator(delivery, true, failure.error(), () -> {
			onClaim.accept(delivery);
			return publish(delivery, destination, failure);
		}) || delivery.polled().refetchThen(() -> deadLetter(delivery, destination, why, onClaim));
	}

	/**
	 * Dead-letters a record that crashes the process. If its content was dropped from
	 * memory, it is fetched first.
	 */
	public void deadLetterForCrash(Delivery delivery, Destination destination, String why) {
		if (!write(delivery, destination, failure(delivery, DeadLetterReason.CRASH, why))) {
			delivery.polled().refetchThen(() -> deadLetterForCrash(delivery, destination, why));
		}
	}

	/**
	 * Dead-letters a record of a held key, before Kafka deletes it or a later one.
	 * @return {@code false} if the record is already settled, released or being written,
	 * or if its content was dropped from memory
	 */
	public boolean deadLetterForRetention(Delivery delivery, Destination destination, String why) {
		return write(delivery, destination, failure(delivery, DeadLetterReason.RETENTION, why));
	}

	/**
	 * Settles a record without processing it. If it is the first of its key, that key
	 * does not wait for stuck handlers any longer.
	 * @param why who wants this, and the reason
	 * @return {@code false} if the record is already settled, released or being written
	 */
	public boolean skip(Delivery delivery, String why) {
		return skip(delivery, why, NOBODY);
	}

	/** Also tells a listener once the record is claimed, before it is settled. */
	public boolean skip(Delivery delivery, String why, Consumer<Delivery> onClaim) {
		TaskQueue<Delivery> queue = delivery.queue();
		boolean isFirst = queue != null && !queue.isFollower(delivery);
		boolean isSkipped = interveneForOperator(delivery, false, new QueueException(why, null), () -> {
			onClaim.accept(delivery);
			return delivery.settle(DeliveryState.DECIDING);
		});
		if (isSkipped && isFirst) {
			this.stuckHandlers.freeKeyOf(delivery);
		}
		return isSkipped;
	}

	/**
	 * Whether a record waits for something that a {@link #retry} must not or cannot end.
	 * In an ordered queue, that includes its move from the schedule topic to the instance
	 * that has its key.
	 */
	public boolean mustKeepWaiting(Delivery delivery) {
		WaitReason reason = delivery.waitsFor();
		TaskQueue<Delivery> queue = delivery.queue();
		boolean isOnItsWay = this.isOrdered && delivery.order().isOutOfLine() && reason != WaitReason.SCHEDULE
				&& delivery.range().role().isSchedule();
		boolean isHeld = (reason == WaitReason.SUSPECT) ? !delivery.range().suspects().isAllowed(delivery)
				: reason != null && (reason.outlastsRetry() || this.stuckHandlers.holdsKeyOf(delivery));
		return isHeld || isOnItsWay || this.parkedRecords.isPaused(delivery.source())
				|| (queue != null && queue.obstacle(delivery) == Obstacle.PAUSE);
	}

	/**
	 * Processes a record again at once, instead of at its next retry.
	 * @param why who wants this, and the reason
	 * @return {@code false} if the record is already settled, released or being written
	 */
	public boolean retry(Delivery delivery, String why) {
		TaskQueue<Delivery> queue = delivery.queue();
		if (queue == null || delivery.state() == DeliveryState.QUEUED) {
			return queue != null;
		}
		return interveneForOperator(delivery, false, new QueueException(why, null), () -> {
			boolean isQueued = delivery.move(DeliveryState.DECIDING, DeliveryState.QUEUED);
			if (isQueued) {
				delivery.requeue(queue);
			}
			return isQueued;
		});
	}

	/**
	 * Dead-letters all records that wait for the end of an outage pause. Those of
	 * deferred tenants and lanes follow when they are read again.
	 * @param dryRun whether to only count them
	 * @return the number of records
	 */
	public int deadLetterPaused(boolean dryRun) {
		List<Delivery> paused = this.parkedRecords.limits()
			.outages()
			.snapshot()
			.stream()
			.filter((delivery) -> this.routes.deadLetter(delivery) != null)
			.toList();
		int count = (int) this.givenUp.giveUp(paused, dryRun);
		for (Delivery delivery : paused) {
			count += (dryRun || giveUpForOperator(delivery)) ? 1 : 0;
		}
		return count;
	}

	/**
	 * Whether a record belongs to a backlog that an operator has given up. Takes no lock.
	 */
	public boolean isGivenUp(Delivery delivery) {
		return this.givenUp.cover(delivery);
	}

	/**
	 * Dead-letters a record of an outage pause. Returns false if that has had no effect.
	 */
	public boolean giveUpForOperator(Delivery delivery) {
		Destination letters = this.routes.deadLetter(delivery);
		return letters != null && deadLetter(delivery, letters, "Dead-lettered by an operator during a pause");
	}

	/**
	 * Dead-letters the records of each tenant that has been paused for a time, once they
	 * are that old themselves.
	 */
	public void giveUpOnPausedTenants(Duration after) {
		long sentBefore = this.time.brokerNow().minus(after).toEpochMilli();
		for (Delivery delivery : this.parkedRecords.limits()
			.outages()
			.ofTenantsPausedFor(after, this.time.nanoTime())) {
			boolean isOld = delivery.polled().sourceTimestamp() <= sentBefore
					|| this.time.nanoTime() - delivery.polled().admittedNanos() >= after.toNanos();
			if (isOld && !delivery.polled().hasRestoreAction() && !delivery.waits().isScopePaused()
					&& !this.parkedRecords.isPaused(delivery.source())) {
				giveUp(delivery);
			}
		}
	}

	/** The pause may end while dropped content is fetched, and the record then runs. */
	private void giveUp(Delivery delivery) {
		Destination letters = this.routes.deadLetter(delivery);
		if (letters == null || delivery.waitsFor() != WaitReason.OUTAGE) {
			return;
		}
		if (delivery.claimWaiting(true)) {
			publish(delivery, letters, failure(delivery, DeadLetterReason.OUTAGE,
					"Its tenant was down for retry.give-up-after, so it was given up"));
		}
		else {
			delivery.polled().refetchThen(() -> giveUp(delivery));
		}
	}

	/** Queues a record that waits for its next attempt. Returns false for any other. */
	public boolean endRetryDelay(Delivery delivery) {
		if (!(delivery.waits().waitedFor(WaitReason.RETRY) || delivery.waits().waitedFor(WaitReason.RETRY_AFTER))
				|| !delivery.move(DeliveryState.WAITING, DeliveryState.DECIDING)) {
			return false;
		}
		delivery.runReleaseAction();
		if (delivery.park(DeliveryState.DECIDING, WaitReason.RETRY, this.time.nanoTime())) {
			this.parkedRecords.dispatch(delivery);
		}
		return true;
	}

	private boolean write(Delivery delivery, Destination destination, Failure failure) {
		return intervene(delivery, true, ANY, failure.error(), () -> publish(delivery, destination, failure));
	}

	/**
	 * Writes the copy of a record in state {@code DECIDING}. Returns false if the record
	 * was released.
	 */
	boolean publish(Delivery delivery, Destination destination, Failure failure) {
		boolean isOurs = delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING);
		if (isOurs) {
			this.copyWriter.publish(delivery, failure, destination);
		}
		return isOurs;
	}

	private boolean interveneForOperator(Delivery delivery, boolean needsContent, @Nullable Throwable why,
			BooleanSupplier consequence) {
		boolean hasEffect = intervene(delivery, needsContent, ANY, why, consequence);
		this.stuckHandlers.interruptCallsOf(delivery);
		return hasEffect;
	}

	/**
	 * Ends the wait of a record or cancels its running attempt, and then acts on the
	 * record.
	 * @param needsContent whether to leave a record alone whose content was dropped from
	 * memory
	 * @param consequence finds the record in state {@code DECIDING}, unless it was
	 * released meanwhile, and returns whether it had an effect
	 */
	private boolean intervene(Delivery delivery, boolean needsContent, Predicate<Attempt> mayCancel,
			@Nullable Throwable why, BooleanSupplier consequence) {
		if (delivery.claimWaiting(needsContent)) {
			return consequence.getAsBoolean();
		}
		Attempt attempt = delivery.attempt();
		AtomicBoolean taken = new AtomicBoolean();
		if (attempt == null || !mayCancel.test(attempt) || !this.applier.cutOff(attempt, () -> {
			attempt.trace().concluded(AttemptOutcome.CANCELLED, why);
			taken.set(consequence.getAsBoolean());
		})) {
			return false;
		}
		attempt.cancellation().cancel();
		this.stuckHandlers.add(attempt, this.time.nanoTime());
		return taken.get();
	}

	private static Failure failure(Delivery delivery, DeadLetterReason reason, String why) {
		String last = delivery.failures().lastError();
		QueueException error = new QueueException((last != null) ? why + " after " + last : why, null);
		// The queue's own stack says nothing about the record, and would enlarge its
		// copy.
		error.setStackTrace(new StackTraceElement[0]);
		return new Failure(reason, delivery.attempts(), error);
	}

}
