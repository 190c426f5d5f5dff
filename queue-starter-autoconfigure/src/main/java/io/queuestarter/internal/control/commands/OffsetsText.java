package io.queuestarter.internal.control.commands;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

import org.springframework.util.StringUtils;

/**
 * A short text for many ascending offsets: the difference of each from the one before, in
 * decimal and followed by a comma, then deflated and in URL-safe Base64. No offsets give
 * an empty text.
 */
final class OffsetsText {

	/** A text can be part of a request, so its inflated size is limited. */
	private static final int MAX_BYTES = 16 * 1024 * 1024;

	private OffsetsText() {
	}

	static String write(List<Long> offsets) {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (Writer out = new OutputStreamWriter(new DeflaterOutputStream(bytes), StandardCharsets.US_ASCII)) {
			long before = 0;
			for (long offset : offsets) {
				out.write((offset - before) + ",");
				before = offset;
			}
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		return offsets.isEmpty() ? "" : Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
	}

	/** Throws an {@link IllegalArgumentException} if the text is damaged. */
	static List<Long> read(String text) {
		if (text.isEmpty()) {
			return List.of();
		}
		try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(Base64.getUrlDecoder().decode(text)))) {
			List<Long> offsets = new ArrayList<>();
			long offset = 0;
			for (String step : StringUtils
				.tokenizeToStringArray(new String(in.readNBytes(MAX_BYTES), StandardCharsets.US_ASCII), ",")) {
				offset += Long.parseLong(step);
				offsets.add(offset);
			}
			return offsets;
		}
		catch (IOException ex) {
			throw new IllegalArgumentException(ex);
		}
	}

}
