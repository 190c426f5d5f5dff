package io.queuestarter.internal.engine.handler.decode;

import io.queuestarter.internal.base.names.Utf8;

/**
 * Decides whether the stored bytes of a key or payload are text that operators can read,
 * or binary content.
 */
public final class StoredText {

	/**
	 * The control characters that text may contain: white space, and the field separators
	 * of formats such as FIX and HL7.
	 */
	private static final String SEPARATORS = "\t\n\r\f\1\13\34\35\36\37";

	private StoredText() {
	}

	/**
	 * Whether bytes are valid UTF-8, and have no control characters except separators.
	 */
	public static boolean isText(byte[] content) {
		for (byte next : content) {
			if (next >= 0 && next < ' ' && SEPARATORS.indexOf(next) < 0) {
				return false;
			}
		}
		return Utf8.textOf(content) != null;
	}

}
