package io.queuestarter.internal.spring.listener.container;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps queues out of their groups until the application is ready, for at most
 * {@code startup.ready-timeout}. Their containers run meanwhile, so the application can
 * pause and stop them as usual, and other instances keep the partitions.
 * <em>Thread-safe.</em>
 */
public final class ApplicationReadiness {

	private static final Logger LOGGER = LoggerFactory.getLogger(ApplicationReadiness.class);

	private final Queues queues;

	/**
	 * When the first queue began to wait. All timeouts count from then, so that a runner
	 * that never returns does not delay each later queue again.
	 */
	private final SingletonSupplier<Long> sinceNanos = SingletonSupplier.of(ApplicationReadiness::beginWait);

	/** The timeouts whose end is in the log. */
	private final Set<Duration> reported = ConcurrentHashMap.newKeySet();

	/** Volatile; never becomes false again. */
	private volatile boolean isReady;

	public ApplicationReadiness(Queues queues, boolean isReady) {
		this.queues = queues;
		this.isReady = isReady;
	}

	private static Long beginWait() {
		LOGGER
			.info("Queues with startup.ready-timeout process no record until the application's runners have returned");
		return TimeSource.SYSTEM.nanoTime();
	}

	/** Ends the wait of all queues, for good. */
	public void ready() {
		if (!this.isReady) {
			this.isReady = true;
			this.queues.all().forEach((queue) -> queue.consumers().wakeAll());
		}
	}

	/**
	 * Whether a started queue must still wait. Logs the start of the wait, and a timeout.
	 */
	boolean holdsBack(Queue queue) {
		Duration timeout = queue.settings().properties().startup().readyTimeout();
		if (this.isReady || timeout.isZero()) {
			return false;
		}
		if (TimeSource.SYSTEM.nanoTime() - this.sinceNanos.obtain() < timeout.toNanos()) {
			return true;
		}
		if (this.reported.add(timeout)) {
			LOGGER
				.warn("Queues start although the application is not ready after {} ms (startup.ready-timeout, set by {}). "
						+ "If a runner needs longer, raise that setting. If a runner never returns, or waits for a queue, set it to 0s",
						timeout.toMillis(),
						Objects.requireNonNull(queue.settings().origins().get("startup.ready-timeout")).source());
		}
		return false;
	}

}
