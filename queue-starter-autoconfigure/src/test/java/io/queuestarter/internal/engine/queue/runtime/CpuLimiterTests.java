package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

class CpuLimiterTests {

	@Test
	void reservationHoldsManyWaitingWorkersForAtMostThreeSeconds() {
		AtomicLong time = new AtomicLong();
		CpuLimiter cpuLimiter = new CpuLimiter(1, time::get);
		Runnable needless = cpuLimiter.reserve();
		cpuLimiter.enter();
		List<Thread> workers = manyWaitingWorkers(cpuLimiter);

		cpuLimiter.reserve();
		needless.run();
		cpuLimiter.leave();
		cpuLimiter.waitBehindWorkers(TimeUnit.MILLISECONDS.toNanos(100));
		assertThat(workers).allMatch(Thread::isAlive);
		time.set(TimeUnit.SECONDS.toNanos(4));
		cpuLimiter.expireTurns();

		QueueApp.eventually().atMost(Duration.ofSeconds(4)).until(() -> workers.stream().noneMatch(Thread::isAlive));
	}

	@Test
	void reservationsWithoutABreakLeaveTimeForTheWorkers() {
		AtomicLong time = new AtomicLong();
		CpuLimiter cpuLimiter = new CpuLimiter(1, time::get);
		cpuLimiter.enter();
		List<Thread> workers = manyWaitingWorkers(cpuLimiter);
		for (int scrape = 0; scrape < 5; scrape++) {
			Runnable release = cpuLimiter.reserve();
			time.addAndGet(TimeUnit.SECONDS.toNanos(2));
			release.run();
		}

		cpuLimiter.reserve();
		cpuLimiter.leave();

		QueueApp.eventually().atMost(Duration.ofSeconds(4)).until(() -> workers.stream().noneMatch(Thread::isAlive));
	}

	private static List<Thread> manyWaitingWorkers(CpuLimiter cpuLimiter) {
		List<Thread> workers = Stream.generate(() -> new Thread(() -> {
			cpuLimiter.enter();
			cpuLimiter.leave();
		})).limit(32).toList();
		workers.forEach(Thread::start);
		QueueApp.eventually()
			.until(() -> workers.stream().allMatch((worker) -> worker.getState() == Thread.State.TIMED_WAITING));
		return workers;
	}

	@Test
	void consumerWaitsOnlyWhileWorkersDoAndKeepsNoTurn() {
		CpuLimiter cpuLimiter = new CpuLimiter(1, () -> 0);
		cpuLimiter.enter();
		cpuLimiter.waitBehindWorkers(Long.MAX_VALUE);
		Thread worker = new Thread(() -> {
			cpuLimiter.enter();
			cpuLimiter.leave();
		});
		List<Thread> threads = List.of(worker, new Thread(() -> cpuLimiter.waitBehindWorkers(Long.MAX_VALUE)),
				new Thread(() -> cpuLimiter.waitBehindWorkers(Long.MAX_VALUE)));
		for (Thread thread : threads) {
			thread.start();
			QueueApp.eventually().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
		}
		cpuLimiter.waitBehindWorkers(1_000);

		cpuLimiter.leave();

		QueueApp.eventually().untilAsserted(() -> assertThat(threads).noneMatch(Thread::isAlive));
	}

	@Test
	void workerWaitsForItsTurnUntilABlockedOneLosesIt() {
		AtomicLong time = new AtomicLong();
		CpuLimiter cpuLimiter = new CpuLimiter(1, time::get);
		cpuLimiter.enter();
		Thread next = new Thread(cpuLimiter::enter);
		next.start();
		QueueApp.eventually().until(() -> next.getState() == Thread.State.TIMED_WAITING);
		cpuLimiter.expireTurns();
		assertThat(next.getState()).isEqualTo(Thread.State.TIMED_WAITING);

		time.set(TimeUnit.SECONDS.toNanos(1));
		cpuLimiter.expireTurns();

		QueueApp.eventually().atMost(Duration.ofSeconds(4)).until(() -> !next.isAlive());
	}

}
