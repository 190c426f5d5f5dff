package io.queuestarter.internal.engine.queue.runtime;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.autoconfigure.Settings;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

class WorkerThreadsTests {

	private final WorkerThreads threads = WorkerThreads.of(
			Settings.of(Map.of("dispatch.mode", "platform", "dispatch.max-in-flight", 4), false), true,
			QueueThreads.SHARED);

	private final CompletableFuture<Void> end = new CompletableFuture<>();

	@AfterEach
	void close() {
		this.end.complete(null);
		this.threads.close();
	}

	@Test
	void workersThatRunOneAfterTheOtherShareOneThread() {
		Set<Thread> used = new HashSet<>();
		for (int worker = 0; worker < 10; worker++) {
			used.add(runUntilIdle());
		}

		assertThat(used).hasSize(1);
	}

	@Test
	void afterABurstOneThreadDoesAllWorkSoTheOthersCanEnd() {
		Set<Thread> burst = block(4);
		this.end.complete(null);
		burst.forEach(WorkerThreadsTests::awaitIdle);

		Set<Thread> used = new HashSet<>();
		for (int worker = 0; worker < 10; worker++) {
			used.add(runUntilIdle());
		}

		assertThat(used).hasSize(1).isSubsetOf(burst);
	}

	@Test
	void poolDoesNotLimitTheWorkersSoTheLimitCanRise() {
		assertThat(block(20)).hasSize(20);
	}

	private Set<Thread> block(int workers) {
		Set<Thread> blocked = ConcurrentHashMap.newKeySet();
		for (int worker = 0; worker < workers; worker++) {
			this.threads.execute(() -> {
				blocked.add(Thread.currentThread());
				this.end.join();
			});
		}
		QueueApp.eventually().until(() -> blocked.size() == workers);
		return blocked;
	}

	private Thread runUntilIdle() {
		Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, this.threads)
			.orTimeout(30, TimeUnit.SECONDS)
			.join();
		awaitIdle(thread);
		return thread;
	}

	private static void awaitIdle(Thread thread) {
		QueueApp.eventually().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
	}

}
