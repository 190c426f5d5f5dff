package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.admission.StartCheck;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskRunner;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.settle.Settler;
import io.queuestarter.internal.engine.settle.StuckHandlers;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * The stages of a queue, wired as the queue wires them, but without dead letters.
 */
final class Stages {

	static final Duration TIMEOUT = Duration.ofSeconds(30);

	/** None. */
	static final SideTopics SIDE_TOPICS = new SideTopics(null, (topic) -> true);

	static final CopyWriter NO_COPIES = (delivery, failure, destination) -> {
		throw new IllegalStateException("There is no dead-letter topic");
	};

	private final int buffer;

	private final Circuits circuits = new Circuits(new OutageSettings("stages", null),
			CircuitBreakerRegistry.ofDefaults(), null, TimeSource.SYSTEM);

	private final Dispatcher<Delivery> dispatcher;

	private final Settler settler;

	private final StartCheck startCheck;

	Stages(int inFlight, int buffer, Executor workers, ScheduledExecutorService timer, TaskRunner<Delivery> runner,
			Runnable roomListener) {
		this.buffer = buffer;
		this.dispatcher = new Dispatcher<>(inFlight, buffer / 2, workers, runner, roomListener);
		this.dispatcher.allowRuns(Delivery::isSettled);
		FailureRule rule = new FailureRule(Handlers.ATTEMPTS, Duration.ofHours(1),
				new ExceptionTypes(List.of(), List.of()), Holding.OFF);
		Backoff backoff = new Backoff(Duration.ofMillis(100), 2, Duration.ofMinutes(5), 1, () -> 0.5);
		ParkedRecords parkedRecords = new ParkedRecords(timer, this.dispatcher,
				new LaneLimits(this.dispatcher, this.circuits, TimeSource.SYSTEM), TimeSource.SYSTEM);
		StuckHandlers stuckHandlers = new StuckHandlers(this.dispatcher, Duration.ofSeconds(5), 1, TimeSource.SYSTEM);
		this.startCheck = new StartCheck(this.dispatcher, this.circuits, parkedRecords, stuckHandlers, null,
				new FreezeDetector(TimeSource.SYSTEM), null, null, null);
		this.settler = new Settler("orders", rule, backoff, new Routes(SIDE_TOPICS, null), NO_COPIES, this.dispatcher,
				new ConcurrencyLimit(this.dispatcher, false, 0), parkedRecords, stuckHandlers,
				new Outcomes(List.of(), new RecordJournal()), TimeSource.SYSTEM, (error) -> {
					throw new IllegalStateException(error);
				});
	}

	Intake intake(long bytes, Runnable roomListener) {
		return new Intake(new IntakeLimits(Integer.MAX_VALUE, this.buffer, bytes, this.buffer / 2, bytes),
				SIDE_TOPICS::role, new LaneSorter(this.dispatcher), new ByteBudget(bytes, roomListener),
				new IntakeCounts("test"), TimeSource.SYSTEM, roomListener);
	}

	Circuits circuits() {
		return this.circuits;
	}

	StartCheck startCheck() {
		return this.startCheck;
	}

	Dispatcher<Delivery> dispatcher() {
		return this.dispatcher;
	}

	Settler settler() {
		return this.settler;
	}

}
