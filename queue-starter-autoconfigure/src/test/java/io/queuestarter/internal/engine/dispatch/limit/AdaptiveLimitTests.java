package io.queuestarter.internal.engine.dispatch.limit;

import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The limit that is found for a simulated service. The benchmark {@code PaceComparison}
 * compares it with other algorithms.
 */
class AdaptiveLimitTests {

	private static final int MOST = 250;

	private static final int LOOKS_PER_SECOND = 10;

	/** Tasks that one worker of the service processes per second. */
	private static final int PER_WORKER = 20;

	private long millis;

	@ParameterizedTest
	@CsvSource({ "1, 0.5", "1, 1", "4, 0.5", "4, 1", "10, 0.5" })
	void findsTheBestLimitAndFollowsTheService(int instances, double spread) {
		for (int seed = 1; seed <= 5; seed++) {
			Instances all = new Instances(instances, spread, new Random(seed));
			for (int workers : new int[] { 50, 10, 50 }) {
				assertThat(all.run(workers, 120)).as("%d workers, seed %d", workers, seed).isGreaterThan(0.8);
			}
		}
	}

	@Test
	void risesToTheMaximumIfTheServiceHasNoLimit() {
		Instances all = new Instances(1, 0.5, new Random(1));
		all.run(100_000, 60);

		assertThat(all.searches[0].limit()).isBetween((int) (MOST * 0.9), MOST);
	}

	/** It serves the newest call first, or rejects the surplus with an error. */
	@ParameterizedTest
	@ValueSource(ints = { 10, 20, 50 })
	void doublingEndsAlsoIfAFullServiceIsAsQuickAsEver(int workers) {
		AdaptiveLimit search = new AdaptiveLimit(MOST);
		for (int look = 0; look < 6 * LOOKS_PER_SECOND; look++) {
			long now = TimeUnit.MILLISECONDS.toNanos(100L * look);
			for (int task = 0; task < Math.min(workers, search.limit()); task++) {
				search.succeeded(now - TimeUnit.MILLISECONDS.toNanos(100), now);
			}
			search.update(100L * look, now, true, MOST);
		}

		assertThat(search.limit()).isBetween(workers / 2, 2 * workers);
	}

	/** Tasks of just over a second have windows of nine seconds. */
	@Test
	void searchContinuesThirtyTasksAfterTimeouts() {
		AdaptiveLimit search = new AdaptiveLimit(8);
		long task = TimeUnit.MILLISECONDS.toNanos(1_001);
		search.stepDownAfterTimeout(1, 0, 0);
		int lowered = search.limit();
		int second = 0;
		while (search.limit() == lowered && second < 120) {
			long now = TimeUnit.SECONDS.toNanos(++second);
			search.succeeded(now - task, now);
			search.update(1_000L * second, now, true, 8);
		}

		assertThat(search.limit()).isGreaterThan(lowered);
		assertThat(second).isBetween(30, 48);
	}

	@Test
	void lowLimitRisesQuicklyIfSlowTasksTakeEquallyLong() {
		AdaptiveLimit search = new AdaptiveLimit(8);
		search.lower(2);
		for (int second = 1; second <= 30; second++) {
			long now = TimeUnit.SECONDS.toNanos(second);
			for (int task = 0; task < search.limit(); task++) {
				search.succeeded(now - TimeUnit.SECONDS.toNanos(1), now);
			}
			search.update(1_000L * second, now, true, 8);
		}

		assertThat(search.limit()).isBetween(7, 8);
	}

	@Test
	void staysWithoutABacklog() {
		AdaptiveLimit search = new AdaptiveLimit(MOST);
		for (int look = 0; look < 1000; look++) {
			assertThat(look(search, look, false)).isEqualTo(16);
		}
	}

	@Test
	void triesALowerLimitThanASmallMaximum() {
		AdaptiveLimit search = new AdaptiveLimit(4);
		Set<Integer> limits = new TreeSet<>();
		for (int look = 0; look < 1000; look++) {
			limits.add(look(search, look, true));
		}

		assertThat(limits).contains(3, 4);
	}

	@Test
	void neverExceedsASmallMaximum() {
		AdaptiveLimit search = new AdaptiveLimit(1);
		for (int look = 0; look < 1000; look++) {
			assertThat(look(search, look, true)).isOne();
		}
	}

	/** All tasks in flight succeed after 100 ms. */
	private static int look(AdaptiveLimit search, int look, boolean hasBacklog) {
		long now = TimeUnit.MILLISECONDS.toNanos(100L * look);
		for (int task = 0; task < search.limit(); task++) {
			search.succeeded(now - TimeUnit.MILLISECONDS.toNanos(100), now);
		}
		return search.update(100L * look, now, hasBacklog, MOST);
	}

	/** Instances that share a service. */
	private final class Instances {

		private final AdaptiveLimit[] searches;

		private final double[] succeeded;

		private final long[] reported;

		/** Standard deviation of a task's time, relative to its mean. */
		private final double spread;

		private final Random random;

		Instances(int count, double spread, Random random) {
			this.searches = IntStream.range(0, count)
				.mapToObj((instance) -> new AdaptiveLimit(MOST))
				.toArray(AdaptiveLimit[]::new);
			this.succeeded = new double[count];
			this.reported = new long[count];
			Arrays.stream(this.searches).forEach((search) -> search.share(1.0 / count));
			this.spread = spread;
			this.random = random;
		}

		/** Returns the throughput, relative to that of the best limit. */
		double run(int workers, int seconds) {
			double before = IntStream.range(0, this.succeeded.length).mapToDouble((i) -> this.succeeded[i]).sum();
			for (int look = 0; look < seconds * LOOKS_PER_SECOND; look++) {
				AdaptiveLimitTests.this.millis += 1000 / LOOKS_PER_SECOND;
				int inFlight = IntStream.range(0, this.searches.length).map((i) -> this.searches[i].limit()).sum();
				for (int i = 0; i < this.searches.length; i++) {
					double tasks = throughput(inFlight, workers) * this.searches[i].limit() / inFlight
							/ LOOKS_PER_SECOND;
					this.succeeded[i] += Math.max(0,
							tasks + this.random.nextGaussian() * this.spread * Math.sqrt(tasks));
				}
				for (int i = 0; i < this.searches.length; i++) {
					long now = TimeUnit.MILLISECONDS.toNanos(AdaptiveLimitTests.this.millis);
					long nanos = (long) (1e9 * inFlight / throughput(inFlight, workers));
					while (this.reported[i] + 1 <= this.succeeded[i]) {
						this.reported[i]++;
						this.searches[i].succeeded(now - nanos, now);
					}
					this.searches[i].update(AdaptiveLimitTests.this.millis, now, true, MOST);
				}
			}
			double after = IntStream.range(0, this.succeeded.length).mapToDouble((i) -> this.succeeded[i]).sum();
			return (after - before) / seconds / (workers * PER_WORKER);
		}

		/** Tasks per second. Tasks that wait for a worker slow down the others. */
		private static double throughput(int inFlight, int workers) {
			double waiting = Math.max(0, inFlight - workers);
			return Math.min(inFlight, workers) * PER_WORKER / (1 + 0.1 * waiting / workers);
		}

	}

}
