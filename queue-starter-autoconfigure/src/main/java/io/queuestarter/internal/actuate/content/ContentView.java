package io.queuestarter.internal.actuate.content;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.base.log.Masks;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.engine.delivery.ErrorMessage;

/**
 * Decides what one user sees of the keys, payloads and headers of records. Without the
 * permission, they are hidden. Otherwise the application's masks are applied, and the
 * result is truncated. A "part" names the content for the masks: {@code key}, {@code
 * payload}, {@code exception}, or {@code header:} and a name.
 *
 * @param queue id of the queue
 * @param shown whether the user may see payloads, keys and headers
 * @param masks masks for the shown content
 * @param maxLength maximum length of each part, in characters, or in bytes if it is not
 * text
 * @param reader decodes the records of the request
 */
public record ContentView(String queue, boolean shown, List<QueuePayloadMask> masks, int maxLength,
		ContentReader reader) {

	/** Returns a view that hides and masks, but does not truncate. */
	public ContentView untruncated() {
		return new ContentView(this.queue, this.shown, this.masks, Integer.MAX_VALUE, this.reader);
	}

	public Excerpt of(String part, byte @Nullable [] content) {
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
		// Masks apply to text only, so binary content is hidden if any mask exists.
		return this.masks.isEmpty() ? Excerpt.ofBytes(content, this.maxLength) : Excerpt.HIDDEN;
	}

	public Excerpt of(String part, String text) {
		if (!this.shown) {
			return Excerpt.HIDDEN;
		}
		String masked = masked(part, text, Level.WARN);
		return (masked != null) ? Excerpt.ofText(masked, this.maxLength) : Excerpt.HIDDEN;
	}

	/**
	 * A message that was cut is hidden if masks exist, which may need its end. One that
	 * its owner has masked is not masked again, which could change it further.
	 */
	Excerpt of(ErrorMessage message) {
		if (message.isMasked()) {
			return (this.shown && !message.isCut()) ? Excerpt.ofText(message.text(), this.maxLength) : Excerpt.HIDDEN;
		}
		return (message.isCut() && !this.masks.isEmpty()) ? Excerpt.HIDDEN : of("exception", message.text());
	}

	/**
	 * Creates a search that compares masked payloads, so that its matches do not reveal
	 * what a mask hides.
	 */
	public ContentSearch newSearch() {
		return new ContentSearch(this.reader, this.masks.isEmpty() ? null : (text) -> masked("payload", text));
	}

	/**
	 * Applies the masks, and returns null if one fails. The failure is only logged at
	 * DEBUG, because a search masks every record that it reads.
	 */
	public @Nullable String masked(String part, String text) {
		return masked(part, text, Level.DEBUG);
	}

	private @Nullable String masked(String part, String text, Level failureLevel) {
		return new Masks(this.queue, this.masks).apply(part, text, failureLevel);
	}

}
