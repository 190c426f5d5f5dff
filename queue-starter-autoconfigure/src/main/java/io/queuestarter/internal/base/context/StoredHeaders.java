package io.queuestarter.internal.base.context;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads headers that a library has written, so their names and values must match exactly.
 * If a header occurs several times, the last one counts. {@link LenientHeaders} reads
 * those of applications.
 */
public final class StoredHeaders {

	private StoredHeaders() {
	}

	/** Returns null if the header is missing or has no value. */
	public static byte @Nullable [] bytes(Headers headers, String name) {
		Header header = headers.lastHeader(name);
		return (header != null) ? header.value() : null;
	}

	/** Returns an empty text if the header is missing or has no value. */
	public static String text(Headers headers, String name) {
		byte[] value = bytes(headers, name);
		return (value != null) ? new String(value, StandardCharsets.UTF_8) : "";
	}

	/** Reads a count of one to nine decimal digits. Returns -1 for anything else. */
	public static int count(Headers headers, String name) {
		byte[] value = bytes(headers, name);
		if (value == null || value.length < 1 || value.length > 9) {
			return -1;
		}
		int number = 0;
		for (byte digit : value) {
			if (digit < '0' || digit > '9') {
				return -1;
			}
			number = 10 * number + digit - '0';
		}
		return number;
	}

}
