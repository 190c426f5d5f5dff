package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

class CpuLimiterTests {

	@Test
	void workerWaitsForItsTurnUntilABlockedOneLosesIt() {
		AtomicLong time = new AtomicLong();
		CpuLimiter cpuLimiter = new CpuLimiter(1, time::get);
		cpuLimiter.enter();
		Thread next = new Thread(cpuLimiter::enter);
		next.start();
		QueueApp.eventually().until(() -> next.getState() == Thread.State.TIMED_WAITING);
		cpuLimiter.look();
		assertThat(next.getState()).isEqualTo(Thread.State.TIMED_WAITING);

		time.set(TimeUnit.SECONDS.toNanos(1));
		cpuLimiter.look();

		QueueApp.eventually().atMost(Duration.ofSeconds(4)).until(() -> !next.isAlive());
	}

}
