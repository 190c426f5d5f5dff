package io.queuestarter.internal.actuate.content;

import java.util.Arrays;
import java.util.Base64;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Utf8;

/**
 * First part of a key, payload or header, as text or base64.
 *
 * @param text the excerpt, or {@code null} without content
 * @param encoding {@code base64}, or {@code null} for text
 * @param truncated whether the content is longer
 */
public record Excerpt(@Nullable String text, @Nullable String encoding, boolean truncated) {

	static final String HIDDEN_TEXT = "***";

	/** Stands for a missing value. */
	public static final Excerpt NOTHING = new Excerpt(null, null, false);

	/** Stands for a value that the user may not see. */
	public static final Excerpt HIDDEN = new Excerpt(HIDDEN_TEXT, null, false);

	public int length() {
		return (this.text != null) ? this.text.length() : 0;
	}

	/** The text, followed by three dots if it is truncated. */
	public @Nullable String withEllipsis() {
		return this.truncated ? this.text + "..." : this.text;
	}

	public static Excerpt ofText(String text, int maxLength) {
		if (text.length() <= maxLength) {
			return new Excerpt(text, null, false);
		}
		int end = Character.isHighSurrogate(text.charAt(maxLength - 1)) ? maxLength - 1 : maxLength;
		return new Excerpt(text.substring(0, end), null, true);
	}

	public static Excerpt ofBytes(byte[] content, int maxLength) {
		byte[] begin = (content.length <= maxLength) ? content : Arrays.copyOf(content, maxLength);
		return new Excerpt(Base64.getEncoder().encodeToString(begin), "base64", content.length > maxLength);
	}

	/** Decodes content as UTF-8. Returns null if it is not printable text. */
	public static @Nullable String textOf(byte[] content) {
		String text = Utf8.textOf(content);
		return (text != null && text.chars().allMatch(Excerpt::isPrintable)) ? text : null;
	}

	private static boolean isPrintable(int character) {
		return !Character.isISOControl(character) || character == '\n' || character == '\r' || character == '\t';
	}

}
