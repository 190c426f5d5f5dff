package io.queuestarter.internal.spring.listener.definition;

import java.time.Duration;
import java.util.Comparator;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;

/**
 * Warns at startup if the application allows its calls far more time than a stop gives
 * them.
 */
final class ShortDrainWarning {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueChecks.class);

	/** The default timeout is this many times the default drain timeout. */
	private static final int USUAL_RATIO = 3;

	private ShortDrainWarning() {
	}

	/** It is only a notice if the application has chosen the drain timeout, too. */
	static void log(QueueSettings queue) {
		Duration drain = queue.properties().shutdown().drainTimeout();
		queue.lanes()
			.settings(queue)
			.entrySet()
			.stream()
			.filter((lane) -> isChosen(queue, lane.getKey(), "timeout"))
			.map((lane) -> lane.getValue().properties().timeout())
			.max(Comparator.naturalOrder())
			.filter((timeout) -> timeout.compareTo(drain.multipliedBy(USUAL_RATIO)) > 0)
			.ifPresent((timeout) -> LOGGER
				.atLevel(isChosen(queue, "", "shutdown.drain-timeout") ? Level.INFO : Level.WARN)
				.log("Queue '{}' has a timeout of {}, but a shutdown.drain-timeout of {}. When the queue stops, "
						+ "it cancels the calls that have not ended within that time, and their records run again. "
						+ "To let them finish, raise shutdown.drain-timeout to the duration of your longest calls, and keep "
						+ "spring.lifecycle.timeout-per-shutdown-phase and max.poll.interval.ms above it", queue.id(),
						format(timeout), format(drain)));
	}

	/** An adopted listener derives both values, unless they are set under its id. */
	private static boolean isChosen(QueueSettings queue, String lane, String key) {
		Origin origin = queue.origins().get(key);
		return (queue.adopted() != null) ? origin != null && origin.source().startsWith("kafka-queue.listeners")
				: queue.isSetFor(lane, key);
	}

	private static String format(Duration time) {
		return (time.toMillisPart() == 0) ? time.toSeconds() + "s" : time.toMillis() + "ms";
	}

}
