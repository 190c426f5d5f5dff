package io.queuestarter.internal.base.names;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * Turns bytes into text without changing it. The constructor of {@code String} would
 * silently replace invalid bytes.
 */
public final class Utf8 {

	private Utf8() {
	}

	/** Returns null if the bytes are not valid UTF-8. */
	public static @Nullable String textOf(byte[] bytes) {
		try {
			return decode(bytes);
		}
		catch (CharacterCodingException ex) {
			return null;
		}
	}

	/** Throws if the bytes are not valid UTF-8. */
	public static String decode(byte[] bytes) throws CharacterCodingException {
		return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
	}

}
