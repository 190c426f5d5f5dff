package io.queuestarter.internal.spring.outbox;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * The column {@code headers}: a line for each, with its URL-encoded name and, unless that
 * is null, {@code =} and its URL-encoded value.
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

	/** Throws an {@link IllegalArgumentException} if they are damaged. */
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
