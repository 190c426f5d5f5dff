package io.queuestarter.internal.engine.delivery;

import java.util.Objects;

import io.queuestarter.internal.base.log.Errors;

/**
 * The message of a handler's exception. It may quote the record, so it is never logged,
 * and is shown only to users who may see payloads.
 *
 * @param text the message, followed by that of the root cause if that adds anything
 * @param isCut whether the text was too long to keep. A mask may not recognize a secret
 * whose end is missing
 * @param isMasked whether masks have changed the text
 */
public record ErrorMessage(String text, boolean isCut, boolean isMasked) {

	/** Stands for a message that could not be masked. */
	public static final ErrorMessage HIDDEN = new ErrorMessage("", true, true);

	/** Each failed record in memory keeps its message. */
	private static final int MAX_LENGTH = 500;

	/** Stands for no message, which is not the same as an unknown one. */
	private static final ErrorMessage EMPTY = new ErrorMessage("", false, false);

	public static ErrorMessage of(Throwable error) {
		String own = Objects.toString(Errors.messageOf(error), "");
		String root = Objects.toString(Errors.messageOf(Errors.rootCauseOf(error)), "");
		String text = own.contains(root) ? own : own.isEmpty() ? root : own + "; caused by: " + root;
		if (text.length() <= MAX_LENGTH) {
			return text.isBlank() ? EMPTY : new ErrorMessage(text, false, false);
		}
		int end = Character.isHighSurrogate(text.charAt(MAX_LENGTH - 1)) ? MAX_LENGTH - 1 : MAX_LENGTH;
		return new ErrorMessage(text.substring(0, end), true, false);
	}

}
