package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Tells text from binary content.
 */
public final class StoredText {

	/** Besides white space, FIX and HL7 separate their fields with control characters. */
	private static final String SEPARATORS = "\t\n\r\f\1\13\34\35\36\37";

	private StoredText() {
	}

	/**
	 * Whether bytes are UTF-8 without those control characters that binary formats are
	 * full of.
	 */
	public static boolean isText(byte[] content) {
		boolean isAscii = true;
		for (byte next : content) {
			if (next >= 0 && next < ' ' && SEPARATORS.indexOf(next) < 0) {
				return false;
			}
			isAscii &= next >= 0;
		}
		return isAscii
				|| Arrays.equals(content, new String(content, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8));
	}

}
