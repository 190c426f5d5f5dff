package io.queuestarter.internal.spring.outbox;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the headers of a record for the outbox's column {@code headers}. Each header is
 * a line {@code name=value}, with both parts URL-encoded. A header with a null value has
 * only its name. Values pass through ISO-8859-1, which preserves any byte.
 */
final class HeaderBytes {

	private HeaderBytes() {
	}

	static byte[] write(Headers headers) {
		StringBuilder text = new StringBuilder();
		for (Header header : headers) {
			text.append(URLEncoder.encode(header.key(), StandardCharsets.UTF_8));
			if (header.value() != null) {
				text.append('=')
					.append(URLEncoder.encode(new String(header.value(), StandardCharsets.ISO_8859_1),
							StandardCharsets.ISO_8859_1));
			}
			text.append('\n');
		}
		return text.toString().getBytes(StandardCharsets.US_ASCII);
	}

	/** Throws an {@link IllegalArgumentException} if the bytes are damaged. */
	static Headers read(byte @Nullable [] bytes) {
		Headers headers = new RecordHeaders();
		new String((bytes != null) ? bytes : new byte[0], StandardCharsets.US_ASCII).lines()
			.map((line) -> line.split("=", 2))
			.forEach((parts) -> headers.add(URLDecoder.decode(parts[0], StandardCharsets.UTF_8), (parts.length > 1)
					? URLDecoder.decode(parts[1], StandardCharsets.ISO_8859_1).getBytes(StandardCharsets.ISO_8859_1)
					: null));
		return headers;
	}

}
