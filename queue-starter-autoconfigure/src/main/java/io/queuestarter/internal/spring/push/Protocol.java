package io.queuestarter.internal.spring.push;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;

import org.springframework.util.StringUtils;

/**
 * The headers that a protocol allows.
 */
public enum Protocol {

	/** HTTP/1.1. */
	HTTP("(?i)(?!(connection|content-length|expect|host|keep-alive|te|trailer|transfer-encoding|upgrade)$)[-a-z0-9!#$%&'*+.^_`|~]+"),

	/** The calls of uForwarder. */
	GRPC("(?i)(?!(connection|content-length|host|keep-alive|proxy-connection|te|transfer-encoding|upgrade|grpc-.*)$)[-a-z0-9_.]+");

	private final Pattern names;

	Protocol(String names) {
		this.names = Pattern.compile(names);
	}

	/**
	 * The protocol of an endpoint.
	 * @param url its address
	 * @return the protocol
	 */
	public static Protocol of(URI url) {
		return url.getScheme().startsWith("grpc") ? GRPC : HTTP;
	}

	/**
	 * Whether a record header can be sent.
	 * @param name its name
	 * @return {@code false} if the name is illegal, or belongs to the protocol itself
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
	 * As CloudEvents do: UTF-8, with spaces, quotes and control characters in percent.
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
