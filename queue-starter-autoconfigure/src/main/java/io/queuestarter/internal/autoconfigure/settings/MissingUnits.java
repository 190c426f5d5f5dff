package io.queuestarter.internal.autoconfigure.settings;

import java.time.Duration;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.unit.DataSize;

import io.queuestarter.QueueConfigurationException;

/**
 * Refuses a duration without a unit, and warns of such a size. Spring Boot reads them as
 * milliseconds and bytes, which is rarely what was meant.
 */
final class MissingUnits {

	private static final Logger LOGGER = LoggerFactory.getLogger(LenientValueBinding.class);

	private MissingUnits() {
	}

	/**
	 * Checks a value. The number 0 needs no unit.
	 * @param text the value as it is written
	 */
	static void check(String location, String text, Object value) {
		if (!text.matches("\\+?0*[1-9]\\d*")) {
			return;
		}
		if (value instanceof Duration) {
			throw new QueueConfigurationException(location + " is " + text + " without a unit.",
					"Add ms, s, m, h or d, as in " + text + "ms or " + text + "s.");
		}
		if (value instanceof DataSize size) {
			LOGGER.warn("{} is {} without a unit, and is read as {} bytes; add B, KB or MB", location, text,
					size.toBytes());
		}
	}

}
