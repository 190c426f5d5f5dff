package io.queuestarter.internal.base.log;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import io.queuestarter.QueuePayloadMask;

/**
 * Applies the application's masks to the content of a queue's records.
 *
 * @param queue id of the queue
 * @param masks masks in the order they apply
 */
public record Masks(String queue, List<QueuePayloadMask> masks) {

	private static final Logger LOGGER = LoggerFactory.getLogger(Masks.class);

	/** Returns the masked text, or null if a mask fails. Never throws. */
	public @Nullable String apply(String part, String text, Level failureLevel) {
		String current = text;
		try {
			for (QueuePayloadMask mask : this.masks) {
				current = Objects.requireNonNull(mask.mask(this.queue, part, current));
			}
			return current;
		}
		catch (Throwable ex) {
			// Log only the class, because the exception's message may quote the payload.
			LOGGER.atLevel(failureLevel)
				.log("QueuePayloadMask failed for queue '{}' with {}; its {} is hidden", this.queue,
						ex.getClass().getName(), part);
			return null;
		}
	}

}
