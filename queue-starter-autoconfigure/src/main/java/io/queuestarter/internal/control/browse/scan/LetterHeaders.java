package io.queuestarter.internal.control.browse.scan;

import java.math.BigInteger;
import java.nio.ByteBuffer;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.StoredHeaders;
import io.queuestarter.internal.base.names.Utf8;

/**
 * Reads the headers of a dead letter. Malformed headers count as missing. If a header
 * occurs several times, the last one counts: it belongs to the latest dead-lettering.
 */
public final class LetterHeaders {

	/** Longest name of a topic, group, class or queue, in bytes. */
	private static final int LONGEST_NAME = 1024;

	private final Headers headers;

	public LetterHeaders(Headers headers) {
		this.headers = headers;
	}

	/**
	 * Like {@link #text(String...)}, but ignores headers that are too long for a name.
	 */
	public @Nullable String name(String... headers) {
		return text(LONGEST_NAME, headers);
	}

	/** Text of the first header that is not empty. */
	@Nullable String text(String... headers) {
		return text(Integer.MAX_VALUE, headers);
	}

	private @Nullable String text(int longest, String... headers) {
		for (String header : headers) {
			byte[] value = StoredHeaders.bytes(this.headers, header);
			String text = (value != null && value.length <= longest) ? Utf8.textOf(value) : null;
			if (text != null && !text.isEmpty()) {
				return text;
			}
		}
		return null;
	}

	/** Partition: four bytes, big endian, not negative. */
	@Nullable Integer fourBytes(String... names) {
		for (String name : names) {
			byte[] value = StoredHeaders.bytes(this.headers, name);
			if (value != null && value.length == Integer.BYTES && value[0] >= 0) {
				return ByteBuffer.wrap(value).getInt();
			}
		}
		return null;
	}

	/** Offset or time: eight bytes, big endian, not negative. */
	@Nullable Long eightBytes(String... names) {
		for (String name : names) {
			byte[] value = StoredHeaders.bytes(this.headers, name);
			if (value != null && value.length == Long.BYTES && value[0] >= 0) {
				return ByteBuffer.wrap(value).getLong();
			}
		}
		return null;
	}

	/** Number of variable length, as written by Spring Kafka's retry topics. */
	@Nullable Long anyBytes(String name) {
		byte[] value = StoredHeaders.bytes(this.headers, name);
		if (value == null || value.length == 0 || value.length > Long.BYTES || value[0] < 0) {
			return null;
		}
		return new BigInteger(value).longValueExact();
	}

}
