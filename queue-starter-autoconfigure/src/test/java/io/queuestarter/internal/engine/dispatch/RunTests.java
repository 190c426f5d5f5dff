package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;
import io.queuestarter.internal.engine.limit.SilentTenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Workers pass the lock by while nothing limits them. Task n has the key n % 50, and the
 * tenant n % 5.
 */
class RunTests {

	private static final int TASKS = 2_000;

	private static final int SPECIAL = 1_000;

	private final Queue<Runnable> workers = new ArrayDeque<>();

	private final List<Integer> ran = new ArrayList<>();

	private final Set<Integer> finished = ConcurrentHashMap.newKeySet();

	private final Map<Integer, Runnable> during = new HashMap<>();

	private final Queue<Integer> keptSlots = new ArrayDeque<>();

	private IntPredicate isAsynchronous = (task) -> false;

	private int lowMarks;

	private Dispatcher<Integer> dispatcher;

	private TaskQueue<Integer> queue;

	@ParameterizedTest
	@CsvSource({ "0, false", "50, false", "1, false", "0, true", "50, true" })
	void backlogTakesTheLockForFewOfItsTasks(int keys, boolean hasTenants) {
		open(250, keys, hasTenants);

		submitAndWork();

		assertThat(this.ran).containsExactlyInAnyOrderElementsOf(all());
		assertThat(this.dispatcher.locksTaken()).isLessThan(TASKS / 20);
		assertThat(this.dispatcher.inFlight() + this.dispatcher.waiting() + this.dispatcher.activeKeys()).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "0, false", "50, false", "0, true", "50, true" })
	void taskThatFindsAFreeSlotTakesTheLockOnlyToBeSubmitted(int keys, boolean hasTenants) {
		open(250, keys, hasTenants);
		submitAndWork();
		long before = this.dispatcher.locksTaken();

		for (int task = TASKS; task < TASKS + 100; task++) {
			this.queue.submit(task);
			work();
		}

		assertThat(this.ran).hasSize(TASKS + 100);
		assertThat(this.dispatcher.locksTaken() - before).isEqualTo(100);
	}

	@Test
	void fullSlotsPassFromAsynchronousTasksToTheNextWithoutTheLock() {
		open(250, 0, false);
		this.isAsynchronous = (task) -> true;

		submitAndWork();
		assertThat(this.ran).hasSize(250);
		while (!this.keptSlots.isEmpty()) {
			this.dispatcher.release(this.keptSlots.remove());
			work();
			assertThat(this.keptSlots).hasSizeLessThanOrEqualTo(250);
		}

		assertThat(this.ran).isEqualTo(all());
		assertThat(this.dispatcher.locksTaken()).isLessThan(TASKS / 20);
	}

	@Test
	void closedScopeCostsTheOthersNoLock() {
		open(250, 0, true);
		this.dispatcher.gate().add(new Limit<>() {

			@Override
			public Grant grant(Line line) {
				return line.scope().name().equals("0") ? new Grant(0, Obstacle.SCOPE_PAUSE) : null;
			}

		});

		submitAndWork();

		assertThat(this.ran).hasSize(TASKS / 5 * 4).noneMatch((task) -> task % 5 == 0);
		assertThat(this.dispatcher.locksTaken()).isLessThan(TASKS / 20);
	}

	@Test
	void scopeWithAllItsSlotsCostsTheOthersNoLock() {
		open(250, 0, true);
		this.isAsynchronous = (task) -> task % 5 == 0;
		limitSlots(4, (line) -> line.scope().name().equals("0") ? line.scope() : null);
		this.queue.submit(all().stream().filter(this.isAsynchronous::test).toList());
		work();

		this.queue.submit(all().stream().filter(this.isAsynchronous.negate()::test).toList());
		work();
		assertThat(this.ran).hasSize(TASKS / 5 * 4 + 4);
		assertThat(this.dispatcher.locksTaken()).isLessThan(TASKS / 20);

		releaseOneByOne(4);
		assertThat(this.ran).containsExactlyInAnyOrderElementsOf(all());
	}

	@ParameterizedTest
	@CsvSource({ "0, 1", "5, 1", "5, 2", "50, 2" })
	void freeSlotOfAScopeGoesToItsNextTaskAtOnce(int keys, int slotsOfTenant) {
		open(250, keys, true);
		this.isAsynchronous = (task) -> true;
		limitSlots(slotsOfTenant, Line::scope);

		submitAndWork();
		releaseOneByOne(5 * slotsOfTenant);

		assertThat(this.ran).containsExactlyInAnyOrderElementsOf(all());
	}

	@ParameterizedTest
	@CsvSource({ "acme", "bank" })
	void slotOfAScopeGoesToTheNextLineIfTheOpenedOneLosesItsTask(String firstTenant) {
		Scope bank = Scope.ofKey("bank");
		this.dispatcher = new Dispatcher<>(10, 0, this.workers::add, this::run, () -> this.lowMarks++, null, null,
				new Scoping<>((task) -> new Scope("bank", (task == 0) ? firstTenant : "t" + task), true, () -> 0));
		this.queue = this.dispatcher.open(-1);
		this.isAsynchronous = (task) -> true;
		limitSlots(1, (line) -> bank);
		this.queue.submit(0);
		work();
		this.queue.submit(List.of(1, 2));

		this.dispatcher.release(this.keptSlots.remove());
		this.queue.drop((task) -> task == 1);
		work();

		assertThat(this.ran).containsExactly(0, 2);
	}

	@ParameterizedTest
	@CsvSource({ "0", "1", "3" })
	void runStartsNoMoreTasksThanALimitHasGranted(int keys) {
		open(250, keys, false);
		this.dispatcher.gate().add(new Limit.Counting<>() {

			private int left = 20;

			@Override
			public Grant grant(Line line) {
				return new Grant(this.left, Obstacle.SCOPE_RATE);
			}

			@Override
			public void started(Line line, Integer task, boolean wasHeld) {
				this.left--;
			}

		});

		submitAndWork();

		assertThat(this.ran).hasSize(20);
	}

	@Test
	void consumerHearsOfTheLowMark() {
		open(4, 0, false);
		this.during.put(TASKS - 302, () -> assertThat(this.lowMarks).isZero());
		this.during.put(TASKS - 301, () -> assertThat(this.lowMarks).isOne());

		submitAndWork();

		assertThat(this.ran).isEqualTo(all());
		assertThat(this.lowMarks).isOne();
	}

	@Test
	void othersRunTheTasksBehindASlowOneAtOnce() {
		open(4, 0, false);
		List<Integer> inFlight = new ArrayList<>();
		this.during.put(SPECIAL, () -> {
			this.dispatcher.forEachInFlight(inFlight::add);
			work();
			assertThat(this.ran).hasSize(TASKS);
		});

		submitAndWork();

		assertThat(inFlight).as("the timeout finds it").containsExactly(SPECIAL);
		assertThat(this.ran).containsExactlyInAnyOrderElementsOf(all());
	}

	@ParameterizedTest
	@CsvSource({ "pause, 0", "pause of the queue, 0", "stop, 0", "pause, 1", "pause of the queue, 1", "limit, 0",
			"limit, 1" })
	void pauseEndsARunAtOnceAndKeepsTheOrder(String kind, int keys) {
		open(4, keys, false);
		AtomicBoolean isClosed = new AtomicBoolean();
		this.dispatcher.gate().add(new Limit<>() {

			@Override
			public Grant grant(Line line) {
				return isClosed.get() ? new Grant(0, Obstacle.SCOPE_PAUSE) : null;
			}

		});
		this.during.put(SPECIAL, switch (kind) {
			case "pause" -> () -> this.dispatcher.pause(true);
			case "stop" -> this.dispatcher::stop;
			case "limit" -> () -> {
				isClosed.set(true);
				this.dispatcher.recheck(Scope.LANE);
			};
			default -> () -> this.queue.pause(true);
		});

		submitAndWork();

		assertThat(this.ran).last().isEqualTo(SPECIAL);
		assertThat(this.queue.waiting() + this.dispatcher.waitingForKey()).isEqualTo(TASKS - SPECIAL - 1);

		isClosed.set(false);
		this.dispatcher.recheck(Scope.LANE);
		this.dispatcher.pause(false);
		this.queue.pause(false);
		this.dispatcher.start();
		work();

		assertThat(this.ran).isEqualTo(all());
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void revocationEndsARunAtOnce(int keys) {
		open(4, keys, false);
		this.during.put(SPECIAL, this.queue::close);

		submitAndWork();

		assertThat(this.ran).last().isEqualTo(SPECIAL);
		assertThat(this.dispatcher.waiting()).isZero();
	}

	@Test
	void plannedTaskCanBeDropped() {
		open(4, 0, false);
		this.during.put(SPECIAL, () -> this.queue.drop((task) -> task == SPECIAL + 1));

		submitAndWork();

		assertThat(this.ran).hasSize(TASKS - 1).doesNotContain(SPECIAL + 1);
	}

	@ParameterizedTest
	@CsvSource({ "true, 0", "false, 0", "true, 1", "false, 1" })
	void taskOfAnotherQueueDoesNotWaitForARunOrABusyKey(boolean isRetry, int keys) {
		open(1, keys, false);
		this.during.put(SPECIAL,
				() -> (isRetry ? this.dispatcher.openForRetries() : this.dispatcher.open(0)).submit(-1));

		submitAndWork();

		assertThat(this.ran.indexOf(-1)).isBetween(SPECIAL + 1, SPECIAL + 2);
	}

	@Test
	void errorThatEndsAWorkerLosesNoTask() {
		open(4, 0, false);
		this.during.put(SPECIAL, () -> {
			throw new OutOfMemoryError("simulated");
		});

		assertThatExceptionOfType(OutOfMemoryError.class).isThrownBy(this::submitAndWork);
		work();

		assertThat(this.ran).isEqualTo(all());
	}

	/** The tasks that block end only after all others, so they must hold none back. */
	@ParameterizedTest
	@CsvSource({ "0, false", "50, false", "50, true" })
	void eachTaskRunsOnceAndInOrderWhileThreadsCloseRuns(int keys, boolean hasTenants) throws InterruptedException {
		int tasks = 100_000;
		AtomicIntegerArray calls = new AtomicIntegerArray(tasks);
		Set<Integer> early = ConcurrentHashMap.newKeySet();
		CountDownLatch begun = new CountDownLatch(tasks);
		Semaphore end = new Semaphore(0);
		IntPredicate blocks = (task) -> task % 5_003 == 0;
		Function<Integer, Object> keyOf = (task) -> (keys == 0 || blocks.test(task)) ? null : task % keys;
		Dispatcher<Integer> real = new Dispatcher<>(100, 0, Thread::startVirtualThread, (task, slot) -> {
			if (keyOf.apply(task) != null && task >= keys && !blocks.test(task - keys)
					&& !this.finished.contains(task - keys)) {
				early.add(task);
			}
			calls.incrementAndGet(task);
			begun.countDown();
			if (blocks.test(task)) {
				end.acquireUninterruptibly();
			}
			return this.finished.add(task);
		}, () -> {
		}, orderBy(keyOf), null, scoping(hasTenants));
		real.allowRuns((task) -> true);
		TaskQueue<Integer> source = real.open(0);
		try {
			for (int first = 0; first < tasks; first += 500) {
				source.submit(IntStream.range(first, first + 500).boxed().toList());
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
		assertThat(early).isEmpty();
	}

	private void open(int slots, int keys, boolean hasTenants) {
		this.dispatcher = new Dispatcher<>(slots, 300, this.workers::add, this::run, () -> this.lowMarks++,
				(keys > 0) ? orderBy((task) -> (task >= 0) ? task % keys : null) : null, null, scoping(hasTenants));
		this.dispatcher.allowRuns((task) -> true);
		if (hasTenants) {
			this.dispatcher.gate().add(new SilentTenants<>(this.dispatcher, (task) -> true, () -> 0));
		}
		this.queue = this.dispatcher.open(-1);
	}

	private void limitSlots(int slots, Function<Line, Scope> scopeOf) {
		Usage usage = this.dispatcher.usage();
		this.dispatcher.gate().add(new Limit<>() {

			@Override
			public Grant grant(Line line) {
				Scope scope = scopeOf.apply(line);
				return (scope != null) ? new Grant(slots - usage.slotsOf(scope), Obstacle.SCOPE_SLOTS, scope) : null;
			}

		});
	}

	private void releaseOneByOne(int mostAtOnce) {
		while (!this.keptSlots.isEmpty()) {
			assertThat(this.keptSlots).hasSizeLessThanOrEqualTo(mostAtOnce);
			this.dispatcher.release(this.keptSlots.remove());
			work();
		}
	}

	private static Scoping<Integer> scoping(boolean hasTenants) {
		return hasTenants ? new Scoping<>((task) -> Scope.ofTenant(String.valueOf(task % 5)), true, () -> 0) : null;
	}

	private TaskOrder<Integer> orderBy(Function<Integer, Object> keys) {
		return new TaskOrder<>() {

			@Override
			public Object keyOf(Integer task) {
				return keys.apply(task);
			}

			@Override
			public boolean isFinished(Integer task) {
				return RunTests.this.finished.contains(task);
			}

		};
	}

	private boolean run(int task, int slot) {
		this.ran.add(task);
		this.during.getOrDefault(task, () -> {
		}).run();
		this.finished.add(task);
		return !(this.isAsynchronous.test(task) && this.keptSlots.add(slot));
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
