package io.queuestarter.autoconfigure.settings;

import java.time.Duration;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

import io.queuestarter.QueueConfigurationException;

/**
 * Warns of durations and sizes without a unit. Spring Boot reads them as milliseconds and
 * bytes, which is rarely what was meant. With {@code kafka-queue.require-units}, such a
 * duration is refused.
 *
 * @param environment has that setting and the preset
 * @since 0.1.0
 */
public record MissingUnits(Environment environment) {

	private static final Logger LOGGER = LoggerFactory.getLogger(LenientValueBinding.class);

	/**
	 * Checks a duration or size.
	 * @param text the value as it is written
	 * @return whether it is a number above 0 without a unit
	 */
	public static boolean isBareNumber(String text) {
		return text.matches("\\+?0*[1-9]\\d*");
	}

	/**
	 * Resolves {@code kafka-queue.require-units}. It reads the environment, because the
	 * properties may not be bound yet.
	 * @return whether durations need a unit
	 */
	public boolean areRefused() {
		return Binder.get(this.environment).bind("kafka-queue.require-units", Boolean.class).orElseGet(() -> true);
	}

	void check(String location, String text, Object value) {
		if (!isBareNumber(text)) {
			return;
		}
		if (value instanceof Duration && areRefused()) {
			throw new QueueConfigurationException(location + " is " + text + " without a unit.",
					"Add ms, s, m, h or d, as in " + text + "ms or " + text
							+ "s. To read such numbers as milliseconds, set kafka-queue.require-units to false.");
		}
		if (value instanceof Duration duration) {
			LOGGER.warn("{} is {} without a unit, and is read as {} milliseconds; add ms, s, m, h or d", location, text,
					duration.toMillis());
		}
		else if (value instanceof DataSize size) {
			LOGGER.warn("{} is {} without a unit, and is read as {} bytes; add B, KB or MB", location, text,
					size.toBytes());
		}
	}

}
