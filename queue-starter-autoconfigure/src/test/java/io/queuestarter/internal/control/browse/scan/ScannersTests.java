package io.queuestarter.internal.control.browse.scan;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link Scanners}.
 */
class ScannersTests {

	@Test
	void callerIsRefusedIfThirtyTwoWait() {
		Scanners scanners = new Scanners((cluster) -> null, Duration.ofMinutes(1), System::nanoTime);
		Semaphore permits = new Semaphore(0);
		IntStream.range(0, 32).forEach((caller) -> new Thread(() -> scanners.acquire(permits)).start());
		QueueApp.eventually().until(() -> permits.getQueueLength() == 32);

		assertThatExceptionOfType(BrowseException.class).isThrownBy(() -> scanners.acquire(permits));

		permits.release(32);
	}

}
