package io.queuestarter.internal.engine.handler.decode.type;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.Text;

/**
 * Warns once for each type whose records a handler does not get as they were sent.
 * <em>Thread-safe.</em>
 */
final class TypeWarnings {

	private static final Logger LOGGER = LoggerFactory.getLogger(TypeWarnings.class);

	/** Senders choose the names, so there may be any number of unknown ones. */
	private static final int MAX_UNKNOWN = 20;

	private final TypeSettings settings;

	private final Set<Object> reported = ConcurrentHashMap.newKeySet();

	TypeWarnings(TypeSettings settings) {
		this.settings = settings;
	}

	void unknown(SentType sent) {
		if (this.reported.size() < MAX_UNKNOWN && this.reported.add(sent.name())) {
			LOGGER.warn(
					"Queue '{}' knows no class for the type '{}', so its handler gets these records as they are, "
							+ "not as objects. Name the class in the consumer property {}, or its package in {}{}",
					this.settings.queue(), Text.printable(sent.name()), TypeMapping.PROPERTY,
					TypeSettings.TRUSTED_PACKAGES, this.settings.followsHeader() ? "" : " and set " + setting());
		}
	}

	void mappedObjects(String method) {
		LOGGER
			.warn("Queue method {} takes any object, so for the types in {} it gets objects, not their JSON. If it expects text, take a String, "
					+ "or put {}=false into the properties of queue '{}'. If it expects objects, set {} to silence this warning",
					method, TypeMapping.PROPERTY, TypeSettings.USE_HEADERS, this.settings.queue(), setting());
	}

	void notCreated(SentType sent, Class<?> actual) {
		notFollowed(sent, actual.getTypeName(), "get their own type");
	}

	void notRefused(SentType sent, Class<?> actual) {
		notFollowed(sent, actual.getTypeName(), "dead-letter them instead, unless there is a default method");
	}

	void quoted(SentType sent) {
		notFollowed(sent, "JSON text with its quotes", "get the string itself");
	}

	private void notFollowed(SentType sent, String actual, String effect) {
		Class<?> type = Objects.requireNonNull(sent.known());
		if (!this.reported.contains(type) && this.reported.add(type)) {
			LOGGER.warn("Queue '{}' reads records of the type {} as {}. To {}, set {}, as the preset does",
					this.settings.queue(), type.getTypeName(), actual, effect, setting());
		}
	}

	private String setting() {
		String id = this.settings.queue();
		return "kafka-queue.listeners" + (id.matches("[a-zA-Z0-9-]+") ? "." + id : "[" + id + "]")
				+ ".follow-type-header: true";
	}

}
