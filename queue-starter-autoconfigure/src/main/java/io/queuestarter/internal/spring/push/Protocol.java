package io.queuestarter.internal.spring.push;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;

import org.springframework.util.StringUtils;

/**
 * The protocols with which a queue pushes records to a service, and the header names and
 * values that each allows.
 */
public enum Protocol {

	/** HTTP/1.1. */
	HTTP("(?i)(?!(connection|content-length|expect|host|keep-alive|te|trailer|transfer-encoding|upgrade)$)[-a-z0-9!#$%&'*+.^_`|~]+"),

	/** The gRPC calls of uForwarder, Uber's Kafka consumer proxy. */
	GRPC("(?i)(?!(connection|content-length|host|keep-alive|proxy-connection|te|transfer-encoding|upgrade|grpc-.*)$)[-a-z0-9_.]+");

	private final Pattern names;

	Protocol(String names) {
		this.names = Pattern.compile(names);
	}

	public static Protocol of(URI url) {
		return url.getScheme().startsWith("grpc") ? GRPC : HTTP;
	}

	/**
	 * Whether a record header can be sent. Its name must be legal, and must not belong to
	 * the protocol itself.
	 */
	public boolean allows(String name) {
		return this.names.matcher(name).matches();
	}

	/**
	 * The value of a record header: unchanged if it can be, otherwise percent-encoded.
	 * Binary values of gRPC are in Base64.
	 */
	String valueOf(String name, byte[] value) {
		if (isBinary(name)) {
			return Base64.getEncoder().encodeToString(value);
		}
		for (int index = 0; index < value.length; index++) {
			boolean isBlank = value[index] == ' ' || (value[index] == '\t' && this == HTTP);
			// Receivers drop blanks at both ends.
			if (!isVisible(value[index]) && (!isBlank || index == 0 || index == value.length - 1)) {
				return encode(value);
			}
		}
		return new String(value, StandardCharsets.US_ASCII);
	}

	boolean isBinary(String name) {
		return this == GRPC && StringUtils.endsWithIgnoreCase(name, "-bin");
	}

	private static boolean isVisible(byte part) {
		return part > ' ' && part < 0x7f;
	}

	/**
	 * Percent-encodes as CloudEvents does: each byte that is not visible ASCII, the
	 * double quote and the percent sign.
	 */
	static String encode(byte[] value) {
		StringBuilder text = new StringBuilder(value.length);
		for (byte part : value) {
			if (isVisible(part) && part != '"' && part != '%') {
				text.append((char) part);
			}
			else {
				text.append('%').append(HexFormat.of().withUpperCase().toHexDigits(part));
			}
		}
		return text.toString();
	}

}
