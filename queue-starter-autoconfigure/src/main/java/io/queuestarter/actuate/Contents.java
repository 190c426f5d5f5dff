package io.queuestarter.actuate;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueuePayloadMask;

/**
 * Hides, masks and truncates the content of records for one user.
 *
 * @param queue id of the queue
 * @param shown whether the user may see payloads, keys and headers
 * @param masks masks for the shown content
 * @param window maximum length of each part, in characters, or in bytes if it is not text
 */
record Contents(String queue, boolean shown, List<QueuePayloadMask> masks, int window) {

	private static final Logger LOGGER = LoggerFactory.getLogger(Contents.class);

	/** The same without truncation. */
	Contents whole() {
		return new Contents(this.queue, this.shown, this.masks, Integer.MAX_VALUE);
	}

	Excerpt of(String part, byte @Nullable [] content) {
		if (content == null) {
			return Excerpt.NOTHING;
		}
		if (!this.shown) {
			return Excerpt.HIDDEN;
		}
		String text = Excerpt.textOf(content);
		if (text != null) {
			return of(part, text);
		}
		// Masks apply to text only.
		return this.masks.isEmpty() ? Excerpt.ofBytes(content, this.window) : Excerpt.HIDDEN;
	}

	Excerpt of(String part, String text) {
		if (!this.shown) {
			return Excerpt.HIDDEN;
		}
		String current = text;
		try {
			for (QueuePayloadMask mask : this.masks) {
				current = mask.mask(this.queue, part, current);
			}
			return Excerpt.ofText(current, this.window);
		}
		catch (RuntimeException ex) {
			// The exception itself may quote the payload.
			LOGGER.warn("QueuePayloadMask failed for queue '{}' with {}; its {} is hidden", this.queue,
					ex.getClass().getName(), part);
			return Excerpt.HIDDEN;
		}
	}

}
