package io.queuestarter.internal.engine.delivery;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/**
 * Replaces long values that are only compared. A record that waits in its log keeps its
 * key and tenant in memory.
 */
public final class Digests {

	/** In bytes or characters. */
	private static final int LONGEST = 64;

	private Digests() {
	}

	static byte[] ifLong(byte[] value) {
		return (value.length > LONGEST) ? sha256().digest(value) : value;
	}

	static String ifLong(String value) {
		return (value.length() > LONGEST)
				? Base64.getEncoder().encodeToString(sha256().digest(value.getBytes(StandardCharsets.UTF_8))) : value;
	}

	/**
	 * Creates a digest.
	 * @return one for SHA-256
	 */
	public static MessageDigest sha256() {
		try {
			return MessageDigest.getInstance("SHA-256");
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("Every JVM has SHA-256", ex);
		}
	}

}
