package io.queuestarter.internal.spring.listener;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps queues out of their groups until the application is ready, for at most
 * {@code startup.ready-timeout}. Their containers run meanwhile, so the application can
 * pause and stop them as usual, and other instances keep the partitions.
 * <p>
 * The application is ready when it first accepts traffic. Spring Boot announces that
 * after all runners and all listeners of {@code ApplicationReadyEvent} have returned.
 * <em>Thread-safe.</em>
 */
public final class ApplicationReadiness implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {

	private static final Logger LOGGER = LoggerFactory.getLogger(ApplicationReadiness.class);

	/** The bean that {@code SpringApplication} adds to each context that it runs. */
	private static final String ARGUMENTS = "springApplicationArguments";

	private final ApplicationContext context;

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

	public ApplicationReadiness(ApplicationContext context, Queues queues) {
		this.context = context;
		this.queues = queues;
		// Any other context calls no runners, and never announces that it is ready.
		this.isReady = !context.containsLocalBean(ARGUMENTS);
	}

	private static Long beginWait() {
		LOGGER
			.info("Queues with startup.ready-timeout process no record until the application's runners have returned");
		return TimeSource.SYSTEM.nanoTime();
	}

	@Override
	public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
		boolean isOfChild = event.getSource() instanceof ApplicationContext source && !source.equals(this.context);
		if (!this.isReady && !isOfChild && event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
			this.isReady = true;
			this.queues.all().forEach(Queue::wakeConsumers);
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
