package io.queuestarter.pairwise;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.messaging.converter.MessageConversionException;

import io.queuestarter.QueueBatchException;
import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;

/**
 * The application's method on one instance. It does what each {@link Trip} says.
 */
final class Handler {

	/**
	 * Copies store the trace of their failure, so its size must not depend on who runs
	 * the simulation. This one is as long as in an application.
	 */
	private static final StackTraceElement[] TRACE = Collections
		.nCopies(150, new StackTraceElement("com.example.billing.Billing", "charge", "Billing.java", 31))
		.toArray(StackTraceElement[]::new);

	private static final Exception BUSY = new QueueBusyException(Duration.ofSeconds(1), null);

	private final World world;

	private final Instance instance;

	/** Number of calls. */
	int calls;

	/** Attempts whose records were slow to decode. The rules have seen their start. */
	private final Set<Attempt> delayed = new HashSet<>();

	Handler(World world, Instance instance) {
		this.world = world;
		this.instance = instance;
	}

	void handle(List<ConsumerRecord<Object, Object>> records, HandlerCall call) {
		if (this.instance.isGone) {
			return;
		}
		this.calls++;
		List<Run> runs = new ArrayList<>();
		for (ConsumerRecord<Object, Object> record : records) {
			runs.add(new Run(this.world.tripOf((byte[]) record.value()), record, call.attempts().get(runs.size()),
					this.instance, this.world.millis()));
		}
		if (!this.delayed.contains(runs.get(0).attempt())) {
			this.world.started(runs);
		}
		if (this.world.isWatched) {
			this.world.rules.called(runs);
		}
		runs.forEach((run) -> takeMemory(run.trip()));
		Trip first = runs.get(0).trip();
		if (first.isFiltered) {
			first.processed = this.world.millis();
			runs.get(0).attempt().filtered();
			return;
		}
		Exception ofBulk = this.world.bulkFailure.apply(runs.stream().map(Run::trip).toList());
		if (ofBulk != null) {
			runs.forEach((run) -> this.world.history.add(run.trip(), "fails in a bulk of %d", runs.size()));
			call.failed(ofBulk);
			return;
		}
		if (first.quota != null && !first.quota.accepts(this.world.millis(), first.millis)) {
			refuse(runs, call, first.quota.refusal);
			return;
		}
		if (this.world.wasBusy(first.tenant, 0)) {
			refuse(runs, call, BUSY);
			return;
		}
		if (!this.world.slowToReturn.isEmpty() && block(runs)) {
			answer(runs, call);
			return;
		}
		SmallService service = runs.get(0).trip().service;
		if (service != null) {
			callService(service, runs, call);
			return;
		}
		long millis = runs.stream().mapToLong((run) -> run.trip().millis).max().orElseThrow();
		boolean isUnanswered = runs.stream().anyMatch((run) -> this.world.hanging.contains(run.trip().tenant));
		boolean hangs = isUnanswered || runs.stream().anyMatch((run) -> run.trip().hangs);

		if (!hangs && runs.stream().anyMatch((run) -> run.trip().extendsTimeout)) {
			runs.forEach((run) -> run.attempt().extend(Duration.ofMillis(3 * millis)));
		}
		watchTimeout(runs, hangs ? Trip.NEVER : millis);
		for (Run run : runs) {
			Trip trip = run.trip();
			trip.hasFailed |= trip.hangs || trip.isDeadly || trip.millis >= run.attempt().remaining().toMillis();
			trip.hangs = false;
		}
		if (millis == 0 && !hangs) {
			answer(runs, call);
			return;
		}
		call.expectAsyncResult();
		this.world.callsEnd = Math.max(this.world.callsEnd,
				runs.stream().anyMatch((run) -> run.trip().extendsTimeout) ? this.world.millis() + millis : 0);
		if (!hangs) {
			this.instance.timer.schedule(() -> answer(runs, call), millis, TimeUnit.MILLISECONDS);
		}
	}

	/**
	 * Blocks like a read from a socket, and returns whether a record has asked for it.
	 */
	private boolean block(List<Run> runs) {
		long millis = runs.stream()
			.filter((run) -> this.world.slowToReturn.remove(run.trip()))
			.mapToLong((run) -> run.trip().blockMillis)
			.max()
			.orElse(0);
		if (millis > 0) {
			runs.forEach((run) -> this.world.history.add(run.trip(), "blocks for %d ms", millis));
			runs.forEach((run) -> run.trip().hasFailed |= millis >= run.attempt().remaining().toMillis());
			watchTimeout(runs, millis);
			SlowDecoding.block(this.world, millis);
		}
		return millis > 0;
	}

	private void takeMemory(Trip trip) {
		if (trip.heapBytes > 0) {
			this.instance.timer.schedule(() -> {
				this.instance.timer.schedule(this.instance.heap.allocate(trip.heapBytes), trip.millis - trip.heapDelay,
						TimeUnit.MILLISECONDS);
				if (this.instance.heap.isExhausted()) {
					this.world.kill(this.instance);
				}
			}, trip.heapDelay, TimeUnit.MILLISECONDS);
		}
	}

	/** In a batch, the other records are not reached. */
	private void refuse(List<Run> runs, HandlerCall call, Exception refusal) {
		Run run = runs.get(0);
		this.world.history.add(run.trip(), "is refused");
		this.world.rules.attempts.refused(run);
		this.world.rules.slots.refused(run);
		call.failed((call instanceof Attempt) ? refusal
				: new BatchListenerFailedException("Refused", refusal, run.record()));
	}

	/** Notes a timeout just before the queue does, unless the call has ended by then. */
	private void watchTimeout(List<Run> runs, long millis) {
		Run first = runs.get(0);
		long timeout = first.attempt().remaining().toMillis();
		if (millis < timeout - this.world.step) {
			return;
		}
		this.instance.timer.schedule(() -> runs.stream().filter((run) -> !run.isOver()).forEach((run) -> {
			this.world.history.add(run.trip(), "times out");
			this.world.rules.slots.timedOut(run);
			if (runs.size() == 1) {
				this.world.rules.attempts.failed(run, AttemptRules.Kind.TIMEOUT);
			}
			else {
				this.world.rules.attempts.failedTogether(run);
			}
		}), timeout - this.world.step, TimeUnit.MILLISECONDS);
	}

	private void callService(SmallService service, List<Run> runs, HandlerCall call) {
		long millis = service.call(this.world.millis());
		runs.forEach((run) -> run.trip().hasFailed |= millis >= Math.min(service.clientTimeout,
				run.attempt().remaining().toMillis()));
		watchTimeout(runs, Math.min(millis, service.clientTimeout));
		call.expectAsyncResult();
		this.instance.timer.schedule(() -> {
			if (millis > service.clientTimeout) {
				this.world.rules.slots.timedOut(runs.get(0));
				runs.forEach((run) -> this.world.rules.attempts.failed(run, (service.timeout instanceof IOException)
						? AttemptRules.Kind.TIMEOUT : AttemptRules.Kind.HIDDEN_TIMEOUT));
				call.failed(service.timeout);
			}
			else if (!runs.get(0).isOver()) {
				answer(runs, call);
			}
		}, Math.min(millis, service.clientTimeout), TimeUnit.MILLISECONDS);
	}

	/** The records are being decoded, so their attempts may time out without a call. */
	void isDelayed(List<Run> runs, long millis) {
		if (this.instance.isGone) {
			return;
		}
		if (runs.stream().noneMatch((run) -> this.delayed.contains(run.attempt()))) {
			runs.forEach((run) -> this.delayed.add(run.attempt()));
			this.world.started(runs);
		}
		runs.forEach((run) -> run.trip().hasFailed = true);
		watchTimeout(runs, millis);
	}

	private void answer(List<Run> runs, HandlerCall call) {
		if (this.world.namesAllFailures && !(call instanceof Attempt)) {
			answerAll(runs, call);
		}
		else {
			answerUntilFailure(runs, call);
		}
	}

	/**
	 * Like the handler that stores a list, and names the records that it could not store.
	 */
	private void answerAll(List<Run> runs, HandlerCall call) {
		Map<Integer, Exception> failures = new HashMap<>();
		Map<List<Object>, List<Trip>> failedByKey = new HashMap<>();
		for (int index = 0; index < runs.size(); index++) {
			Run run = runs.get(index);
			List<Object> key = this.world.rules.orderKey(run.trip());
			List<Trip> failedBefore = (key != null) ? failedByKey.computeIfAbsent(key, (same) -> new ArrayList<>())
					: new ArrayList<>();
			if (!failedBefore.isEmpty()) {
				this.world.history.add(run.trip(), "follows a failed record, and so must run again");
				continue;
			}
			Exception error = process(run);
			if (this.instance.isGone) {
				return;
			}
			if (error != null) {
				failures.put(index, error);
				failedBefore.add(run.trip());
			}
		}
		if (failures.isEmpty()) {
			call.handled();
		}
		else {
			call.failed(new QueueBatchException(failures));
		}
	}

	private void answerUntilFailure(List<Run> runs, HandlerCall call) {
		for (Run run : runs) {
			Exception error = process(run);
			if (this.instance.isGone) {
				return;
			}
			if (error != null) {
				call.failed((call instanceof Attempt) ? error
						: new BatchListenerFailedException("Fails", error, run.record()));
				return;
			}
		}
		call.handled();
	}

	/** Returns the record's failure, or null. */
	private Exception process(Run run) {
		if (run.trip().isDeadly && !run.isOver()) {
			this.world.kill(this.instance);
		}
		if (this.instance.isGone) {
			return null;
		}
		if (!run.trip().isUnreadable) {
			run.attempt().called();
		}
		Exception error = failure(run.trip());
		if (error != null) {
			run.trip().hasFailed |= !(error instanceof IOException) || run.trip().looksLikeOutage;
			run.trip().failed = Trip.NEVER;
			noteFailure(run, error);
			if (error instanceof QueueRetryException && !run.isOver()) {
				this.world.rules.delayed(run.trip());
			}
			return error;
		}
		this.world.history.add(run.trip(), run.isOver() ? "succeeds too late" : "succeeds");
		this.world.rules.accounts.processed(run);
		run.trip().processed = Math.min(run.trip().processed, this.world.millis());
		return null;
	}

	private void noteFailure(Run run, Exception error) {
		for (Throwable each = error; each != null; each = each.getCause()) {
			each.setStackTrace(TRACE);
		}
		this.world.history.add(run.trip(), "fails with %s", error);
		if (!run.isOver()) {
			this.world.rules.attempts.failed(run,
					(error instanceof IOException) ? AttemptRules.Kind.OUTAGE : AttemptRules.Kind.FAULT);
		}
	}

	private Exception failure(Trip trip) {
		if (trip.isHuge) {
			return new IllegalStateException(new OutOfMemoryError("Java heap space"));
		}
		if (trip.isUnreadable) {
			return new MessageConversionException("Not a trip");
		}
		if (this.world.down.contains(trip.tenant) || trip.looksLikeOutage) {
			return this.world.outage.get();
		}
		if (trip.retryAfter > 0 && trip.retries > 0) {
			trip.retries--;
			return new QueueRetryException(Duration.ofMillis(trip.retryAfter));
		}
		return trip.isPoison ? new IllegalStateException("Poison") : null;
	}

	/**
	 * One record in a call.
	 *
	 * @param trip the record
	 * @param record what the handler got
	 * @param attempt its context
	 * @param instance where it runs
	 * @param started time of its start
	 */
	record Run(Trip trip, ConsumerRecord<Object, Object> record, Attempt attempt, Instance instance, long started) {

		/** A call that ignores its interrupt keeps its slot for some time. */
		boolean hasFreedItsSlot() {
			return isOver() && (this.attempt.cancellation().hasLeft() || this.attempt.hold().isSlotClaimed()
					|| this.instance.isGone);
		}

		/** Only a crash ends a call that ignores its interrupt. */
		boolean hasReturned() {
			return (isOver() && this.attempt.cancellation().hasLeft()) || this.instance.member.isDead;
		}

		boolean isOver() {
			return this.attempt.isDecided() || this.instance.isGone;
		}

	}

}
