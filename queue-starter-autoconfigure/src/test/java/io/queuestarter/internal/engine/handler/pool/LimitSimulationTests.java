package io.queuestarter.internal.engine.handler.pool;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.CallGate;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.queue.runtime.cpu.SimulatedProcessors;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Seeded handlers compute, hold connections and hold a lock, under the real permits and
 * the real limit on the processors. Neither may keep all waiting records back for over
 * ten seconds while there is a way out, and permits never take the last connection.
 */
@Tag("simulation")
class LimitSimulationTests {

	private static final int STEP_MILLIS = 10;

	/** The stated time, and the samples that notice it. */
	private static final int LONGEST_STALL_MILLIS = 10_000 + 3 * STEP_MILLIS;

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final ManualClock clock = new ManualClock();

	private final PartitionRange range = Records
		.range(new Dispatcher<>(8, 0, Runnable::run, (task, slot) -> true, () -> {
		}));

	private final PoolPermits permits = new PoolPermits();

	private final PoolUser lane = (size) -> 0;

	private final Deque<List<Step>> backlog = new ArrayDeque<>();

	private final List<Call> calls = new ArrayList<>();

	private ConnectionPool pool;

	private int connections;

	private Call lockOwner;

	private long now;

	private long lastBegin;

	private long lastGrant;

	static IntStream seeds() {
		return IntStream.rangeClosed(1, Effort.of(30, 600));
	}

	@ParameterizedTest
	@MethodSource("seeds")
	void limitsSlowAQueueButNeverStopIt(int seed) {
		Random random = new Random(seed * 7_919L);
		int cores = 1 + random.nextInt(4);
		this.pool = new ConnectionPool(this, List.of(5, 10, 20).get(random.nextInt(3)), () -> this.connections);
		drawBacklog(random);
		SimulatedProcessors processors = new SimulatedProcessors(cores, TIMEOUT);

		while (!this.backlog.isEmpty() || !this.calls.isEmpty()) {
			while (!this.backlog.isEmpty() && this.calls.size() < 250 && processors.allowsCall(this.calls.size())) {
				this.calls.add(new Call(this.backlog.remove(), processors));
				this.lastBegin = this.now;
			}
			double speed = Math.min(1, (double) cores / this.calls.stream().filter(Call::computes).count());
			this.calls.removeIf((call) -> call.advance(speed));
			this.now += STEP_MILLIS;
			this.clock.advance(Duration.ofMillis(STEP_MILLIS));
			processors.sample(STEP_MILLIS);
			requireRules();
		}
	}

	private void drawBacklog(Random random) {
		List<Step> needsLock = List.of(Step.BEGIN, Step.LOCK, Step.UNLOCK, Step.waits(20), Step.COMMIT);
		List<List<Step>> usual = List.of(List.of(Step.waits(50)), List.of(Step.computes(30)), needsLock,
				List.of(Step.waits(100), Step.BEGIN, Step.computes(10), Step.COMMIT));
		List<List<Step>> records = new ArrayList<>();
		IntStream.range(0, 200).forEach((number) -> records.add(usual.get(random.nextInt(usual.size()))));
		int place = random.nextBoolean() ? 0 : random.nextInt(100);
		records.addAll(place, Collections.nCopies(random.nextInt(7), List.of(Step.computes(20_000))));
		records.addAll(place, Collections.nCopies(random.nextInt(2) * ConnectionPool.handlerShareOf(this.pool.size()),
				List.of(Step.BEGIN, Step.waits(25_000), Step.COMMIT)));
		// It renews a token, and stores it before it lets the others have it.
		records.add(random.nextInt(place + 1),
				List.of(Step.LOCK, Step.waits(random.nextInt(4_000)), Step.BEGIN, Step.COMMIT, Step.UNLOCK));
		this.backlog.addAll(records);
	}

	private void requireRules() {
		assertThat(this.connections).as("connections").isLessThan(this.pool.size());
		if (this.backlog.isEmpty() || this.calls.size() == 250) {
			this.lastBegin = this.now;
		}
		if (this.calls.stream().noneMatch(Call::waitsForPermit) || this.pool.size() - this.connections <= 1) {
			this.lastGrant = this.now;
		}
		assertThat(this.now - this.lastBegin).as("wait for a processor").isLessThanOrEqualTo(LONGEST_STALL_MILLIS);
		assertThat(this.now - this.lastGrant).as("wait for a permit").isLessThanOrEqualTo(LONGEST_STALL_MILLIS);
		assertThat(this.now).as("time for all records").isLessThan(300_000);
	}

	private enum Kind {

		WAIT, COMPUTE, BEGIN, COMMIT, LOCK, UNLOCK

	}

	private record Step(Kind kind, int millis) {

		static final Step BEGIN = new Step(Kind.BEGIN, 0);

		static final Step COMMIT = new Step(Kind.COMMIT, 0);

		static final Step LOCK = new Step(Kind.LOCK, 0);

		static final Step UNLOCK = new Step(Kind.UNLOCK, 0);

		static Step waits(int millis) {
			return new Step(Kind.WAIT, millis);
		}

		static Step computes(int millis) {
			return new Step(Kind.COMPUTE, millis);
		}

	}

	private final class Call {

		private final Deque<Step> steps;

		private final CallGate.Worker worker;

		private final CallPermits own;

		private Permit permit;

		private double doneMillis;

		Call(List<Step> steps, SimulatedProcessors processors) {
			LimitSimulationTests world = LimitSimulationTests.this;
			this.steps = new ArrayDeque<>(steps);
			this.worker = processors.beginCall(this::computes);
			Attempt attempt = world.range
				.admit(Records.record(Records.partition(0), world.range.ledger().next(), 10), RecordContext.DEFAULT, 0)
				.start(new NoAnswers(), 0, world.clock, TIMEOUT, Trust.circuit());
			this.own = new CallPermits(world.lane, List.of(attempt));
		}

		boolean computes() {
			return !this.steps.isEmpty() && this.steps.element().kind() == Kind.COMPUTE;
		}

		boolean waitsForPermit() {
			return this.permit != null && !this.permit.isGranted;
		}

		/** Lets a step of the simulation pass, and returns whether the call has ended. */
		boolean advance(double speed) {
			this.doneMillis += STEP_MILLIS * (computes() ? speed : 1);
			while (!this.steps.isEmpty() && tryFinish(this.steps.element())) {
				this.steps.remove();
				this.doneMillis = 0;
			}
			if (this.steps.isEmpty()) {
				this.worker.callReturned();
				this.worker.close();
			}
			return this.steps.isEmpty();
		}

		private boolean tryFinish(Step step) {
			LimitSimulationTests world = LimitSimulationTests.this;
			switch (step.kind()) {
				case BEGIN -> {
					return tryBegin(world);
				}
				case COMMIT -> {
					world.permits.release(this.permit);
					world.connections--;
					this.permit = null;
				}
				case LOCK -> world.lockOwner = (world.lockOwner != null) ? world.lockOwner : this;
				case UNLOCK -> world.lockOwner = null;
				default -> {
					return this.doneMillis >= step.millis();
				}
			}
			return step.kind() != Kind.LOCK || world.lockOwner == this;
		}

		private boolean tryBegin(LimitSimulationTests world) {
			if (this.permit == null) {
				this.permit = world.permits.request(this.own, world.pool, new Permit.Demand(false, false));
			}
			// A waiter looks at the clock twice a second.
			if (!this.permit.isGranted && (this.doneMillis % 500 != 0 || !world.permits.check(this.permit))) {
				return false;
			}
			world.connections++;
			world.permits.begun(this.permit);
			world.lastGrant = world.now;
			return true;
		}

	}

}
