package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.dispatch.CallGate;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link ProcessorWatch}, on a simulated machine that divides its processors
 * equally among the calls that compute. Each lane has 250 slots and an endless backlog.
 */
class ProcessorWatchTests {

	private static final int SLOTS = 250;

	private static final int FOR_EVER = Integer.MAX_VALUE;

	private final Machine machine = new Machine(2);

	@ParameterizedTest
	@CsvSource({ "1,5", "1,100", "2,5", "2,100", "16,100" })
	void fewCallsComputeAtOnceAndUseAllProcessors(int processors, int millis) {
		Machine other = new Machine(processors);
		Lane lane = other.lane((call) -> new Call(0, millis, 0));

		other.run(30_000);

		assertThat(lane.peak).isBetween(processors, processors + 2);
		assertThat(other.usage).isGreaterThan(0.99);
		assertThat(lane.gate.isShortOfProcessors()).isTrue();
	}

	/** Until one has ended, nothing shows that the next record is as costly. */
	@ParameterizedTest
	@CsvSource({ "1,3000", "2,5000", "2,8000" })
	void backlogOfLongCallsStaysWithinItsTimeout(int processors, int millis) {
		Machine other = new Machine(processors);
		Lane lane = other.lane((call) -> new Call(0, millis, 0));
		other.run(60_000);
		assertThat(lane.peak).isLessThanOrEqualTo(processors + 7);

		other.run(60_000);

		assertThat(lane.peak).isEqualTo(processors);
		assertThat(lane.longestMillis).isLessThan(30_000);
		assertThat(other.usage).isGreaterThan(0.99);
	}

	@ParameterizedTest
	@CsvSource({ "2,4,0,3000", "2,6,0,10000", "1,3,0,3000", "2,20,1000,7000" })
	void quickRecordsRunWhileLongCallsCompute(int processors, int longCalls, int quickBefore, int millis) {
		Machine other = new Machine(processors);
		Lane lane = other.lane((call) -> (call < quickBefore) ? new Call(50, 0, 0)
				: (call < quickBefore + longCalls) ? new Call(0, 20_000, 0) : new Call(1, 0, 0));

		other.run(millis);

		assertThat(lane.begun).isGreaterThan(quickBefore + longCalls + 300);
	}

	@ParameterizedTest
	@ValueSource(ints = { 3, 100, 1000, FOR_EVER })
	void callsThatWaitGetAllSlots(int millis) {
		Lane lane = this.machine.lane((call) -> new Call(millis, 0, 0));

		this.machine.run(400);

		assertThat(lane.peak).isEqualTo(SLOTS);
		assertThat(lane.gate.isShortOfProcessors()).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "5,100,0", "20,5,0", "100,100,0", "200,20,0", "0,100,100", "0,100,1000", "50,50,50" })
	void callsThatWaitAndComputeNeitherCrowdNorIdleTheProcessors(int before, int millis, int after) {
		this.machine.lane((call) -> new Call(before, millis, after));

		this.machine.run(30_000);

		assertThat(this.machine.mostComputing).isLessThanOrEqualTo(50);
		assertThat(this.machine.usage).isGreaterThan(0.9);
	}

	/**
	 * The first 50 are unusual, and hold all others back, so up to five get past them.
	 */
	@Test
	void longCallsThatWaitFirstCrowdTheProcessorsLittleMore() {
		this.machine.lane((call) -> new Call(200, 1000, 0));

		this.machine.run(30_000);

		assertThat(this.machine.mostComputing).isLessThanOrEqualTo(50 + 5);
		assertThat(this.machine.usage).isGreaterThan(0.9);
	}

	@ParameterizedTest
	@CsvSource({ "500,100,0", "1000,100,0", "3000,100,0", "0,20,2000" })
	@Variant(of = "callsThatWaitAndComputeNeitherCrowdNorIdleTheProcessors")
	void callsThatWaitForLongCrowdTheProcessorsOnlyAtFirst(int before, int millis, int after) {
		this.machine.lane((call) -> new Call(before, millis, after));
		this.machine.run(20_000);

		this.machine.run(60_000);

		assertThat(this.machine.mostComputing).isLessThanOrEqualTo(50);
		assertThat(this.machine.usage).isGreaterThan(0.9);
	}

	@Test
	void callsThatAreTooShortToMeasureKeepTheirRate() {
		this.machine.lane((call) -> new Call(250, 5, 0));

		this.machine.run(10_000);

		assertThat(this.machine.usage).isGreaterThan(0.9);
	}

	@Test
	void computingLanesShareTheProcessorsAndLeaveAWaitingLaneItsSlots() {
		List<Lane> computing = List.of(computing(), computing(), computing());
		this.machine.run(2000);
		Lane waiting = this.machine.lane((call) -> new Call(1000, 0, 0));

		this.machine.run(1000);

		assertThat(computing).extracting((lane) -> lane.peak).containsOnly(1);
		assertThat(waiting.peak).isEqualTo(SLOTS);
	}

	@Test
	void machineThatOthersKeepBusyStillRunsAllCallsThatWait() {
		this.machine.speed = 0.2;
		Lane computing = computing();
		Lane waiting = this.machine.lane((call) -> new Call(0, 0.5, 1000));

		this.machine.run(5000);

		assertThat(computing.peak).isLessThanOrEqualTo(4);
		assertThat(waiting.peak).isEqualTo(SLOTS);
	}

	@ParameterizedTest
	@CsvSource({ "1,2,2000", "2,3,2000", "2,5,32000" })
	void callsThatSpinForEverDoNotStopTheOthers(int processors, int spinning, int millis) {
		Machine other = new Machine(processors);
		Lane lane = other.lane((call) -> (call < spinning) ? new Call(0, FOR_EVER, 0) : new Call(50, 0, 0));

		other.run(millis);

		assertThat(lane.peak).isEqualTo(SLOTS);
	}

	@Test
	void laneWhoseCallsStopComputingGetsAllSlots() {
		Lane lane = this.machine.lane((call) -> (call < 20) ? new Call(0, 1000, 0) : new Call(FOR_EVER, 0, 0));

		this.machine.run(11_500);

		assertThat(lane.peak).isEqualTo(SLOTS);
	}

	@Test
	void laneWhoseCallsBeginToComputeLosesItsSlots() {
		Lane lane = this.machine.lane((call) -> (call < 1000) ? new Call(50, 0, 0) : new Call(0, 20, 0));
		this.machine.run(5000);

		this.machine.run(1000);

		assertThat(lane.peak).isEqualTo(2);
	}

	@Test
	void rareCostlyCallsDoNotSlowTheOthers() {
		Lane lane = this.machine.lane((call) -> (call % 2000 == 0) ? new Call(0, 500, 0) : new Call(100, 0, 0));

		this.machine.run(10_000);

		assertThat(lane.begun).isGreaterThan(23_000);
	}

	private Lane computing() {
		return this.machine.lane((call) -> new Call(0, 100, 0));
	}

	private static final class Machine {

		final List<Lane> lanes = new ArrayList<>();

		final int processors;

		final ProcessorWatch watch;

		double speed = 1;

		double usage;

		long mostComputing;

		Machine(int processors) {
			this.processors = processors;
			// The test takes the samples, so the watch gets a thread that does nothing.
			this.watch = new ProcessorWatch(processors, () -> 0, (sampler) -> new Thread());
		}

		Lane lane(IntFunction<Call> backlog) {
			Lane lane = new Lane(
					this.watch.add(new WatchedLane(false, () -> false, () -> Duration.ofSeconds(30), () -> true)),
					backlog);
			this.lanes.add(lane);
			return lane;
		}

		/** Runs for a time, and measures only that time. */
		void run(int millis) {
			this.usage = 0;
			this.mostComputing = 0;
			this.lanes.forEach((lane) -> lane.peak = 0);
			int sampled = 0;
			long interval = this.watch.nextIntervalNanos();
			for (int now = 1; now <= millis; now++) {
				this.lanes.forEach(Lane::beginCalls);
				if (TimeUnit.MILLISECONDS.toNanos(now - sampled) >= interval) {
					this.watch.sample(interval);
					sampled = now;
					interval = this.watch.nextIntervalNanos();
				}
				long computing = this.lanes.stream()
					.flatMap((lane) -> lane.calls.stream())
					.filter(Call::computes)
					.count();
				this.mostComputing = Math.max(this.mostComputing, computing);
				this.usage += Math.min(1, (double) computing / this.processors) / millis;
				double progress = this.speed * Math.min(1, (double) this.processors / computing);
				this.lanes.forEach((lane) -> lane.calls.removeIf((call) -> call.advance(progress)));
			}
		}

	}

	private static final class Lane {

		final List<Call> calls = new ArrayList<>();

		final LaneGate gate;

		final IntFunction<Call> backlog;

		int begun;

		int peak;

		int longestMillis;

		Lane(LaneGate gate, IntFunction<Call> backlog) {
			this.gate = gate;
			this.backlog = backlog;
		}

		void beginCalls() {
			while (this.calls.size() < SLOTS && this.gate.allowed(1, this.calls.size()) > 0) {
				Call call = this.backlog.apply(this.begun++);
				call.worker = this.gate.enter(() -> call.computes() ? Activity.RUNS : Activity.WAITS);
				this.gate.callBegins();
				this.calls.add(call);
			}
			this.peak = Math.max(this.peak, this.calls.size());
			this.calls.forEach((call) -> this.longestMillis = Math.max(this.longestMillis, call.millis));
		}

	}

	/** Waits, computes and waits again, for so many milliseconds. */
	private static final class Call {

		int before;

		double work;

		int after;

		int millis;

		CallGate.Worker worker;

		Call(int before, double work, int after) {
			this.before = before;
			this.work = work;
			this.after = after;
		}

		boolean computes() {
			return this.before == 0 && this.work > 0;
		}

		/** Lets a millisecond pass, and returns whether the call has ended. */
		boolean advance(double progress) {
			this.millis++;
			if (this.before > 0) {
				this.before--;
			}
			else if (this.work > 0) {
				this.work -= progress;
			}
			else {
				this.after--;
			}
			boolean hasEnded = this.before == 0 && this.work <= 0 && this.after == 0;
			if (hasEnded) {
				this.worker.callReturned();
				this.worker.close();
			}
			return hasEnded;
		}

	}

}
