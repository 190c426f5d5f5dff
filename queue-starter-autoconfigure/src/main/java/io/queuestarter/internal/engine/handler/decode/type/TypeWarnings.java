package io.queuestarter.internal.engine.handler.decode.type;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.Text;

/**
 * Warns once for each type for which the application has no class. <em>Thread-safe.</em>
 */
final class TypeWarnings {

	private static final Logger LOGGER = LoggerFactory.getLogger(TypeWarnings.class);

	/** Senders choose the names, so there may be any number of unknown ones. */
	private static final int MAX_UNKNOWN = 20;

	private final TypeSettings settings;

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	TypeWarnings(TypeSettings settings) {
		this.settings = settings;
	}

	void unknown(SentType sent) {
		if (this.reported.size() < MAX_UNKNOWN && this.reported.add(sent.name())) {
			LOGGER.warn(
					"Queue '{}' knows no class for the type '{}', so its handler gets these records as they are, "
							+ "not as objects. Name the class in the consumer property {}, or its package in {}",
					this.settings.queue(), Text.printable(sent.name()), TypeMapping.PROPERTY,
					TypeSettings.TRUSTED_PACKAGES);
		}
	}

}
