package io.queuestarter.internal.engine.dispatch;

import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The number of slots changes while tasks run.
 */
class ResizeTests {

	private static final int TASKS = 20_000;

	private final Set<Integer> usedSlots = ConcurrentHashMap.newKeySet();

	private final AtomicIntegerArray runs = new AtomicIntegerArray(TASKS);

	private final AtomicInteger clashes = new AtomicInteger();

	private final CountDownLatch left = new CountDownLatch(TASKS);

	@ParameterizedTest
	@CsvSource({ "false,false", "true,false", "false,true", "true,true" })
	void eachTaskRunsOnceInASlotOfItsOwn(boolean isAdaptive, boolean isBatched) throws InterruptedException {
		ExecutorService threads = Executors.newCachedThreadPool();
		Batching<Integer> batching = new Batching<>(4, 0, (batch) -> {
			batch.forEach((taken) -> run(taken.task(), taken.slot()));
			return batch;
		}, Integer.MAX_VALUE);
		Dispatcher<Integer> dispatcher = new Dispatcher<>(4, 0, threads, this::run, () -> {
		}, null, isBatched ? batching : null, null);
		ConcurrencyLimit concurrencyLimit = new ConcurrencyLimit(dispatcher, isAdaptive, 0);
		TaskQueue<Integer> queue = dispatcher.open(0);
		Random random = new Random(1);
		try {
			for (int step = 0; step < TASKS / 100; step++) {
				queue.submit(IntStream.range(100 * step, 100 * step + 100).boxed().toList());
				int most = 1 + random.nextInt(1 + step / 4);
				concurrencyLimit.resize(most);
				assertThat(dispatcher.limit()).isBetween(isAdaptive ? 1 : most, most);
			}

			assertThat(this.left.await(1, TimeUnit.MINUTES)).isTrue();
			assertThat(this.clashes).hasValue(0);
			assertThat(IntStream.range(0, TASKS).map(this.runs::get).distinct()).containsExactly(1);
		}
		finally {
			threads.shutdownNow();
		}
	}

	private boolean run(int task, int slot) {
		this.clashes.addAndGet(this.usedSlots.add(slot) ? 0 : 1);
		this.runs.incrementAndGet(task);
		this.usedSlots.remove(slot);
		this.left.countDown();
		return true;
	}

}
