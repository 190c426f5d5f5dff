package io.queuestarter.internal.control.commands;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Deflated;

/**
 * A short text for many ascending offsets: the difference of each from the one before, in
 * decimal and followed by a comma, then {@link Deflated}. No offsets give an empty text.
 */
final class OffsetsText {

	/** A text can be part of a request, so its inflated size is limited. */
	private static final int MAX_BYTES = 16 * 1024 * 1024;

	private OffsetsText() {
	}

	static String write(List<Long> offsets) {
		return offsets.isEmpty() ? "" : Deflated.write((out) -> {
			long before = 0;
			for (long offset : offsets) {
				out.write(((offset - before) + ",").getBytes(StandardCharsets.US_ASCII));
				before = offset;
			}
		});
	}

	/** Throws an {@link IllegalArgumentException} if the text is damaged. */
	static List<Long> read(String text) {
		if (text.isEmpty()) {
			return List.of();
		}
		try (InputStream in = Deflated.read(text)) {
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
