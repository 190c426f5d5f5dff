package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Occupies the JVM's real carriers.
 */
@Tag("threads")
class SpareCarriersTests {

	private final AtomicInteger begun = new AtomicInteger();

	private volatile boolean isOver;

	@RepeatedTest(3)
	void threadsThatAlreadyWaitGetTheAddedCarriers() throws InterruptedException {
		Assumptions.assumeTrue(Runtime.version().feature() >= 24, "Adding carriers needs Java 24");
		ThreadFactory threads = QueueThreads.SHARED.virtual("occupying-");
		int count = Runtime.getRuntime().availableProcessors() + 3;
		List<Thread> workers = Stream.generate(() -> threads.newThread(this::compute)).limit(count).toList();
		SpareCarriers carriers = new SpareCarriers();
		try {
			workers.forEach(Thread::start);

			QueueApp.eventually().pollInSameThread().untilAsserted(() -> {
				carriers.replace(count, 0);
				assertThat(this.begun).hasValue(count);
			});
		}
		finally {
			this.isOver = true;
			carriers.removeAll();
			for (Thread worker : workers) {
				worker.join();
			}
		}
	}

	private void compute() {
		this.begun.incrementAndGet();
		while (!this.isOver) {
			Thread.onSpinWait();
		}
	}

}
