package io.queuestarter.internal.base.names;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/** Data as a short text: deflated, with a checksum, and in URL-safe Base64. */
public final class Deflated {

	private Deflated() {
	}

	/** The text has no padding. */
	public static String write(Content content) {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
			content.writeTo(out);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
	}

	/**
	 * Opens a stream, which verifies the checksum when it is read to its end.
	 * @throws IllegalArgumentException if the text is not Base64
	 */
	public static DataInputStream read(String text) {
		return new DataInputStream(
				new InflaterInputStream(new ByteArrayInputStream(Base64.getUrlDecoder().decode(text))));
	}

	/** Writes the data. */
	@FunctionalInterface
	public interface Content {

		void writeTo(DataOutputStream out) throws IOException;

	}

}
