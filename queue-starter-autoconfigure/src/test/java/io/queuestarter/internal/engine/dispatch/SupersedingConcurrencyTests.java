package io.queuestarter.internal.engine.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Real threads submit, run, retry and supersede the tasks of a few keys. */
class SupersedingConcurrencyTests {

	private static final int KEYS = 12;

	private final ExecutorService workers = Executors.newCachedThreadPool();

	private final ExecutorService timer = Executors.newSingleThreadExecutor();

	private final Rule rule = new Rule();

	private final Dispatcher<Task> dispatcher = new Dispatcher<>(4, 0, this.workers, this::run, () -> {
	}, this.rule, null, null);

	private final AtomicIntegerArray running = new AtomicIntegerArray(KEYS);

	private final AtomicIntegerArray lastStarted = new AtomicIntegerArray(KEYS);

	private final Queue<String> faults = new ConcurrentLinkedQueue<>();

	private TaskQueue<Task> partition;

	private TaskQueue<Task> retries;

	@AfterEach
	void stopThreads() {
		this.workers.shutdownNow();
		this.timer.shutdownNow();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3 })
	void newestTaskOfEachKeyRunsLastAndNothingIsLeft(int seed) {
		this.retries = this.dispatcher.openForRetries();
		this.dispatcher.supersedeBy(this.rule);
		this.partition = this.dispatcher.open(0);
		Random random = new Random(seed);
		List<Task> all = new ArrayList<>();
		Task[] newest = new Task[KEYS];
		while (all.size() < 20_000) {
			int from = all.size();
			for (int left = random.nextInt(1, 6); left > 0; left--) {
				Task task = new Task(random.nextInt(KEYS), all.size(), random.nextInt(3), random.nextBoolean());
				newest[task.key] = task;
				all.add(task);
			}
			this.partition.submit(all.subList(from, all.size()));
			switch (random.nextInt(40)) {
				case 0 -> this.partition.pause(random.nextInt(4) == 0);
				case 1 -> this.partition.yieldToOthers(random.nextBoolean());
				case 2, 3, 4, 5 -> Thread.yield();
				default -> {
				}
			}
		}
		this.partition.pause(false);
		await().pollInterval(Duration.ofMillis(5))
			.until(() -> this.dispatcher.activeKeys() + this.dispatcher.inFlight() + this.partition.waiting()
					+ this.retries.waiting() == 0);
		assertThat(this.faults).isEmpty();
		assertThat(all).allMatch(this.rule::isFinished);
		assertThat(newest).allMatch((task) -> task.state.get() == State.PROCESSED);
		assertThat(this.dispatcher.waiting()).isZero();
		assertThat(this.dispatcher.waitingForKey()).isZero();
	}

	private boolean run(Task task, int slot) {
		if (!task.move(State.QUEUED, State.RUNNING)) {
			this.dispatcher.supersedeIfOutdated(task);
			return true;
		}
		if (this.running.incrementAndGet(task.key) > 1
				|| this.lastStarted.getAndSet(task.key, task.offset) > task.offset) {
			this.faults.add("Offset " + task.offset + " has run out of turn");
		}
		Thread.yield();
		this.running.decrementAndGet(task.key);
		if (task.failures-- == 0) {
			task.state.set(State.PROCESSED);
			return true;
		}
		task.state.set(State.WAITING);
		this.timer.execute(() -> {
			if (task.move(State.WAITING, State.QUEUED)) {
				Thread.yield();
				((task.offset % 2 == 0) ? this.retries : this.partition).resubmit(task);
			}
		});
		this.dispatcher.supersedeIfOutdated(task);
		return true;
	}

	private enum State {

		QUEUED, RUNNING, WAITING, CLAIMED, PROCESSED, SUPERSEDED

	}

	private static final class Task {

		private final int key;

		private final int offset;

		private final boolean keepsPlace;

		private final AtomicReference<State> state = new AtomicReference<>(State.QUEUED);

		private int failures;

		Task(int key, int offset, int failures, boolean keepsPlace) {
			this.key = key;
			this.offset = offset;
			this.failures = failures;
			this.keepsPlace = keepsPlace;
		}

		boolean move(State from, State to) {
			return this.state.compareAndSet(from, to);
		}

	}

	/** Makes the same transitions as {@code NewestOfKey}. */
	private final class Rule implements TaskOrder<Task>, Superseding<Task> {

		@Override
		public Object keyOf(Task task) {
			return task.key;
		}

		@Override
		public boolean isFinished(Task task) {
			State state = task.state.get();
			return state == State.PROCESSED || state == State.SUPERSEDED;
		}

		@Override
		public Object scopeOf(Task task) {
			return "";
		}

		@Override
		public boolean maySupersede(Task task) {
			return task.state.get() == State.QUEUED;
		}

		@Override
		public boolean claim(Task older, Task newer, boolean hasSlot) {
			return older.offset < newer.offset && (older.move(State.WAITING, State.CLAIMED)
					|| (!hasSlot && older.move(State.QUEUED, State.CLAIMED)));
		}

		@Override
		public boolean keepsPlace(Task newer) {
			return newer.keepsPlace;
		}

		@Override
		public void end(Task older) {
			older.state.set(State.SUPERSEDED);
			SupersedingConcurrencyTests.this.partition.ended(older);
		}

	}

}
