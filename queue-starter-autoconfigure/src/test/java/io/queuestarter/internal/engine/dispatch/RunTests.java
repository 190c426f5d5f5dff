package io.queuestarter.internal.engine.dispatch;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Runs of quick tasks. By task 1,000, they have their full length. */
class RunTests {

	private static final int TASKS = 2_000;

	private static final int SPECIAL = 1_000;

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final Queue<Runnable> workers = new ArrayDeque<>();

	private final List<Integer> ran = new ArrayList<>();

	/** What the queue had waiting during each task, which changes once for each run. */
	private final List<Integer> waiting = new ArrayList<>();

	private final Map<Integer, Runnable> during = new HashMap<>();

	private Duration taskTime = Duration.ofNanos(100);

	private int failing = -1;

	private int asynchronous = -1;

	private int lowMarks;

	private final Dispatcher<Integer> dispatcher = new Dispatcher<>(4, 300, this.workers::add, this::run,
			() -> this.lowMarks++);

	private final TaskQueue<Integer> queue = this.dispatcher.open(-1);

	RunTests() {
		this.dispatcher.allowRuns(new RunRules<>((task) -> task != this.failing, this.clock::nanoTime, this.timer));
	}

	@ParameterizedTest
	@ValueSource(ints = { 100, 5_000, 60_000 })
	void runHasWhatFinishesIn100Microseconds(int nanos) {
		this.taskTime = Duration.ofNanos(nanos);

		submitAndWork();

		assertThat(this.ran).isEqualTo(all());
		assertThat(this.waiting).filteredOn(this.waiting.get(SPECIAL)::equals).hasSize(Math.min(256, 100_000 / nanos));
		assertThat(this.lowMarks).isOne();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void othersRunTheTasksBehindASlowOneAfterAMillisecond() {
		List<Integer> inFlight = new ArrayList<>();
		this.during.put(SPECIAL, () -> {
			this.dispatcher.forEachInFlight(inFlight::add);
			work();
			assertThat(this.ran).doesNotContain(SPECIAL + 1);
			this.clock.advance(Duration.ofMillis(1));
			this.timer.runDue();
			work();
			assertThat(this.ran).hasSize(TASKS);
		});

		submitAndWork();

		assertThat(inFlight).as("the timeout finds it").containsExactly(SPECIAL);
		assertThat(this.ran).containsExactlyInAnyOrderElementsOf(all());
	}

	@ParameterizedTest
	@ValueSource(strings = { "pause", "pause of the queue", "stop" })
	void pauseEndsARunAtOnceAndKeepsTheOrder(String kind) {
		this.during.put(SPECIAL, switch (kind) {
			case "pause" -> () -> this.dispatcher.pause(true);
			case "stop" -> this.dispatcher::stop;
			default -> () -> this.queue.pause(true);
		});

		submitAndWork();
		assertThat(this.ran).last().isEqualTo(SPECIAL);
		assertThat(this.queue.waiting()).isEqualTo(TASKS - SPECIAL - 1);

		this.dispatcher.pause(false);
		this.queue.pause(false);
		this.dispatcher.start();
		work();
		assertThat(this.ran).isEqualTo(all());
	}

	@Test
	void revocationEndsARunAtOnce() {
		this.during.put(SPECIAL, this.queue::close);

		submitAndWork();

		assertThat(this.ran).last().isEqualTo(SPECIAL);
		assertThat(this.dispatcher.waiting()).isZero();
	}

	@Test
	void taskOfARunCanBeDropped() {
		this.during.put(SPECIAL, () -> this.queue.drop((task) -> task == SPECIAL + 1));

		submitAndWork();

		assertThat(this.ran).hasSize(TASKS - 1).doesNotContain(SPECIAL + 1);
	}

	@Test
	void failureGivesOtherQueuesTheirTurn() {
		this.failing = SPECIAL;
		this.during.put(SPECIAL, () -> this.dispatcher.openForRetries().submit(-2));

		submitAndWork();

		assertThat(this.waiting.get(SPECIAL + 1)).isNotEqualTo(this.waiting.get(SPECIAL));
		assertThat(this.ran).hasSize(TASKS + 1).doesNotHaveDuplicates();
	}

	@Test
	void asynchronousTaskKeepsItsSlotAlone() {
		this.asynchronous = SPECIAL;

		submitAndWork();

		List<Integer> inFlight = new ArrayList<>();
		this.dispatcher.forEachInFlight(inFlight::add);
		assertThat(inFlight).containsExactly(SPECIAL);
		assertThat(this.ran).isEqualTo(all());
	}

	@Test
	void errorThatEndsAWorkerLosesNoTask() {
		this.during.put(SPECIAL, () -> {
			throw new OutOfMemoryError("simulated");
		});

		assertThatExceptionOfType(OutOfMemoryError.class).isThrownBy(this::submitAndWork);
		this.clock.advance(Duration.ofMillis(1));
		this.timer.runDue();
		work();

		assertThat(this.ran).isEqualTo(all());
	}

	@Test
	void withoutATimerEachTaskRunsAlone() {
		this.timer.shutdown();

		submitAndWork();

		assertThat(this.waiting).hasSize(TASKS).doesNotHaveDuplicates();
	}

	/** The tasks that block end only after all others, so they must hold none back. */
	@Test
	void eachTaskRunsOnceWhileThreadsTakeRunsBack() throws InterruptedException {
		int tasks = 200_000;
		AtomicIntegerArray calls = new AtomicIntegerArray(tasks);
		CountDownLatch begun = new CountDownLatch(tasks);
		Semaphore end = new Semaphore(0);
		try (ScheduledExecutorService threads = Executors.newSingleThreadScheduledExecutor()) {
			Dispatcher<Integer> real = new Dispatcher<>(100, 0, Thread::startVirtualThread, (task, slot) -> {
				calls.incrementAndGet(task);
				begun.countDown();
				if (task % 5_003 == 0) {
					end.acquireUninterruptibly();
				}
				return true;
			}, () -> {
			});
			real.allowRuns(new RunRules<>((task) -> true, System::nanoTime, threads));
			TaskQueue<Integer> source = real.open(0);
			for (int first = 0; first < tasks; first += 1_000) {
				source.submit(IntStream.range(first, first + 1_000).boxed().toList());
				source.pause(true);
				real.grow(100 + first / 1_000);
				source.pause(false);
			}

			assertThat(begun.await(1, TimeUnit.MINUTES)).isTrue();
		}
		finally {
			end.release(tasks);
		}
		assertThat(IntStream.range(0, tasks).map(calls::get).distinct()).containsExactly(1);
	}

	private boolean run(int task, int slot) {
		this.ran.add(task);
		this.waiting.add(this.dispatcher.waiting());
		this.clock.advance(this.taskTime);
		this.during.getOrDefault(task, () -> {
		}).run();
		return task != this.asynchronous;
	}

	private void submitAndWork() {
		this.queue.submit(all());
		work();
	}

	private void work() {
		while (!this.workers.isEmpty()) {
			this.workers.remove().run();
		}
	}

	private static List<Integer> all() {
		return IntStream.range(0, TASKS).boxed().toList();
	}

}
