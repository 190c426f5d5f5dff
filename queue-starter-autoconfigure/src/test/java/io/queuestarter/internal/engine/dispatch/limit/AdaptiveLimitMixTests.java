package io.queuestarter.internal.engine.dispatch.limit;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.function.LongSupplier;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The limit that is found if most tasks are quick, and the others take seconds.
 */
class AdaptiveLimitMixTests {

	private static final long NANOS_PER_MILLI = 1_000_000;

	private static final long LOOK_MILLIS = 100;

	private static final int SECONDS = 300;

	@ParameterizedTest(name = "{0} slots, {1} workers, {2} ms, and {3} ms for a share of {4}")
	@CsvSource(textBlock = """
			# Slow tasks outlast a window that fits the mean.
			20, 20, 1, 1000, 0.2
			20, 20, 20, 5000, 0.02
			250, 50, 1, 1000, 0.2
			# None of them has ended while the limit doubles.
			250, 250, 20, 5000, 0.02
			250, 250, 100, 3000, 0.1
			250, 250, 10, 20000, 0.01
			""")
	@Variant(of = "oneSlowTaskDoesNotStopTheSearch")
	void keepsTheWorkersBusy(int most, int workers, int quickMillis, int slowMillis, double slowShare) {
		double possible = workers * 1000.0 * SECONDS / (quickMillis * (1 - slowShare) + slowMillis * slowShare);
		for (int seed = 1; seed <= 3; seed++) {
			Random random = new Random(seed);
			Lane lane = new Lane(most, workers);

			long done = lane.run(SECONDS,
					() -> around((random.nextDouble() < slowShare) ? slowMillis : quickMillis, random));

			assertThat(done / possible).as("seed %d", seed).isGreaterThan(0.8);
		}
	}

	@Test
	void oneSlowTaskDoesNotStopTheSearch() {
		Random random = new Random(1);
		Lane lane = new Lane(250, 10);
		lane.run(60, () -> around(50, random));
		lane.start(25_000);
		lane.run(30, () -> around(50, random));

		lane.addWorkers(90);
		lane.run(30, () -> around(50, random));

		assertThat(lane.search.limit()).isGreaterThan(80);
	}

	private static long around(int millis, Random random) {
		return Math.round(millis * (0.75 + 0.5 * random.nextDouble()));
	}

	/** Has a backlog, and calls a service whose workers take the tasks in turn. */
	private static final class Lane {

		private final AdaptiveLimit search;

		private final Queue<Task> running = new PriorityQueue<>(Comparator.comparingLong(Task::end));

		/** For each worker, when it is free. */
		private final Queue<Long> free = new PriorityQueue<>();

		private long now;

		Lane(int most, int workers) {
			this.search = new AdaptiveLimit(most);
			addWorkers(workers);
		}

		void addWorkers(int workers) {
			for (int worker = 0; worker < workers; worker++) {
				this.free.add(this.now);
			}
		}

		void start(long millis) {
			long end = Math.max(this.now, this.free.remove()) + millis;
			this.free.add(end);
			this.running.add(new Task(this.now, end));
		}

		/** Returns the number of tasks that have ended. */
		long run(int seconds, LongSupplier millis) {
			long done = 0;
			long end = this.now + seconds * 1000L;
			for (long look = this.now + LOOK_MILLIS; look <= end; look += LOOK_MILLIS) {
				fillSlots(millis);
				while (this.running.element().end() <= look) {
					Task task = this.running.remove();
					this.now = task.end();
					this.search.succeeded(task.start() * NANOS_PER_MILLI, this.now * NANOS_PER_MILLI);
					done++;
					fillSlots(millis);
				}
				this.now = look;
				this.search.update(look, look * NANOS_PER_MILLI, true, Integer.MAX_VALUE);
			}
			return done;
		}

		private void fillSlots(LongSupplier millis) {
			while (this.running.size() < this.search.limit()) {
				start(millis.getAsLong());
			}
		}

	}

	private record Task(long start, long end) {
	}

}
