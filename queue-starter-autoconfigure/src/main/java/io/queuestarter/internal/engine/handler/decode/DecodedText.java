package io.queuestarter.internal.engine.handler.decode;

import org.jspecify.annotations.Nullable;

/**
 * The result of deserializing a key or payload for an operator: the text of the object
 * that the handler would get, or the reason why there is no text.
 *
 * @param text the text, or {@code null} if only the stored bytes are available
 * @param problem why it was not decoded, or {@code null}
 */
public record DecodedText(@Nullable String text, @Nullable Cause problem) {

	/** Decoding would show no more than the stored bytes. */
	public static final DecodedText AS_STORED = new DecodedText(null, null);

	static DecodedText missing(Cause problem) {
		return new DecodedText(null, problem);
	}

	/**
	 * Whether decoding was skipped or stopped because of its size, time or risk, or for
	 * lack of a deserializer. It is then unknown what the handler would see.
	 */
	public boolean isLeftOut() {
		return this.problem != null && this.problem != Cause.FAILED && this.problem != Cause.NO_TEXT;
	}

	/** Why there is no text. No description quotes the content. */
	public enum Cause {

		/** The deserializer has thrown. */
		FAILED("the deserializer has failed"),

		/** The result cannot be printed. */
		NO_TEXT("the decoded object has no toString()"),

		/** See {@link ContentDecoder#MAX_BYTES}. */
		TOO_LARGE("the content exceeds 1 MB"),

		/** See {@link ContentDecoder#TIMEOUT}. */
		TOO_SLOW("the deserializer needs more than 5 seconds"),

		/** A search that hangs in that instance would block the handlers. */
		NO_DESERIALIZER("the consumer factory has one deserializer instance, which only handlers may use. "
				+ "Give it a Supplier of new instances"),

		/** Deserializing this record may have caused a crash or a timeout before. */
		DANGEROUS("decoding could crash or block the process");

		private final String description;

		Cause(String description) {
			this.description = description;
		}

		public String description() {
			return this.description;
		}

	}

}
