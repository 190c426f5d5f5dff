package io.queuestarter.internal.engine.ledger;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

import org.jspecify.annotations.Nullable;

/**
 * Replaces long keys and tenant names with their SHA-256 digest, which is enough to
 * compare them. That bounds the memory of a waiting record, which keeps its key and
 * tenant even after the queue has dropped its content.
 */
public final class Digests {

	/** Length up to which a value is kept as it is, in bytes or characters. */
	private static final int MAX_PLAIN_LENGTH = 64;

	private Digests() {
	}

	public static byte[] ifLong(byte[] value) {
		return (value.length > MAX_PLAIN_LENGTH) ? sha256().digest(value) : value;
	}

	/** A tenant's name as records in memory have it. A result stays as it is. */
	public static String ifLong(String value) {
		return (value.length() > MAX_PLAIN_LENGTH)
				? Base64.getEncoder().encodeToString(sha256().digest(value.getBytes(StandardCharsets.UTF_8))) : value;
	}

	/** Whether a name in memory looks like the digest of a long name. */
	public static boolean mayBeDigest(String name) {
		return name.matches("[A-Za-z0-9+/]{43}=");
	}

	/**
	 * The number by which commits name a deferred key. It is stored, so it must not
	 * change. The records without a key have a number of their own.
	 */
	public static long ofKey(byte @Nullable [] key) {
		return (key != null) ? DeferredKey.digestOfHash(ByteBuffer.wrap(sha256().digest(ifLong(key))).getLong())
				: DeferredKey.NO_KEY;
	}

	public static MessageDigest sha256() {
		try {
			return MessageDigest.getInstance("SHA-256");
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("Every JVM has SHA-256", ex);
		}
	}

}
