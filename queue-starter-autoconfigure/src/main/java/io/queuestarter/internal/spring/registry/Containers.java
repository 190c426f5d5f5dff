package io.queuestarter.internal.spring.registry;

import java.time.Duration;
import java.util.Collection;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.base.clock.TimeSource;

/** Stops the containers of queues that are about to be removed. */
final class Containers {

	private static final Logger LOGGER = LoggerFactory.getLogger(Containers.class);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);

	private Containers() {
	}

	/**
	 * Stops all before it waits for any, so that they drain in parallel. It also waits
	 * for a container that somebody else has stopped and that still drains, and despite
	 * an interrupt, because its queue is closed next.
	 */
	static void stop(Collection<MessageListenerContainer> containers) {
		containers.forEach((container) -> container.stop(() -> {
		}));
		long start = TimeSource.SYSTEM.nanoTime();
		boolean isInterrupted = false;
		for (MessageListenerContainer container : containers) {
			Duration limit = Duration.ofMillis(container.getContainerProperties().getShutdownTimeout());
			while (container.isChildRunning() && TimeSource.SYSTEM.nanoTime() - start < limit.toNanos()) {
				isInterrupted |= Thread.interrupted();
				TimeSource.SYSTEM.sleep(CHECK_INTERVAL);
			}
			if (container.isChildRunning()) {
				LOGGER.warn(
						"Queue '{}' did not stop within {} ms; records since its last commit will be delivered again",
						container.getListenerId(), limit.toMillis());
			}
		}
		if (isInterrupted) {
			Thread.currentThread().interrupt();
		}
	}

}
