package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import javax.management.Attribute;
import javax.management.MBeanServer;
import javax.management.ObjectName;

import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Occupies the JVM's real carriers.
 */
class SpareCarriersTests {

	private final AtomicInteger begun = new AtomicInteger();

	private volatile boolean isOver;

	@RepeatedTest(3)
	void threadsThatAlreadyWaitGetTheAddedCarriers() throws InterruptedException {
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

	@ParameterizedTest
	@ValueSource(ints = { 2, 4 })
	void numberThatAnOperatorHasSetStays(int more) throws Exception {
		MBeanServer server = ManagementFactory.getPlatformMBeanServer();
		ObjectName scheduler = new ObjectName("jdk.management:type=VirtualThreadScheduler");
		int usual = (Integer) server.getAttribute(scheduler, "Parallelism");
		int chosen = (usual + more) / 2 * 2;
		ThreadFactory threads = QueueThreads.SHARED.virtual("occupying-");
		List<Thread> workers = Stream.generate(() -> threads.newThread(this::compute)).limit(usual).toList();
		SpareCarriers carriers = new SpareCarriers();
		try {
			workers.forEach(Thread::start);
			QueueApp.eventually().pollInSameThread().until(() -> {
				carriers.replace(usual, 0);
				return carriers.hasAny();
			});

			server.setAttribute(scheduler, new Attribute("Parallelism", chosen));
			carriers.removeAll();

			assertThat(server.getAttribute(scheduler, "Parallelism")).isEqualTo(chosen);
		}
		finally {
			this.isOver = true;
			server.setAttribute(scheduler, new Attribute("Parallelism", usual));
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
