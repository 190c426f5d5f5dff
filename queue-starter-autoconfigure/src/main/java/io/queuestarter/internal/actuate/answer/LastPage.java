package io.queuestarter.internal.actuate.answer;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Deflated;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;

/**
 * The empty page that ends a search which could not compare some records. It travels in
 * the cursor, so that any instance can answer with it.
 *
 * @param scanned offsets that a search for records has read
 * @param gaps the gaps of the page before it
 */
public record LastPage(long scanned, List<String> gaps) {

	private static final String SEPARATOR = "--last--";

	/** With these limits, the cursor fits into a URL. */
	private static final int MAX_GAPS = 50;

	private static final int MAX_GAP_LENGTH = 1_000;

	/** Returns null for any other cursor. One with a slash has the name of a topic. */
	public static @Nullable LastPage in(@Nullable String cursor) {
		if (cursor == null || !cursor.contains(SEPARATOR) || cursor.contains("/")) {
			return null;
		}
		String text = cursor.substring(cursor.indexOf(SEPARATOR) + SEPARATOR.length());
		try (DataInputStream in = Deflated.read(text)) {
			long scanned = in.readLong();
			List<String> gaps = new ArrayList<>();
			for (int left = Math.min(in.readInt(), MAX_GAPS); left > 0; left--) {
				gaps.add(in.readUTF());
			}
			// Reading to the end also verifies the checksum.
			Assert.isTrue(in.read() < 0, "Too long");
			return new LastPage(scanned, gaps);
		}
		catch (IOException | IllegalArgumentException ex) {
			throw new InvalidParameterException("cursor", cursor, List.of("the 'nextCursor' of a previous response"));
		}
	}

	/** The text that ends a cursor. */
	String text() {
		List<String> kept = this.gaps.subList(Math.max(0, this.gaps.size() - MAX_GAPS), this.gaps.size());
		String text = Deflated.write((out) -> {
			out.writeLong(this.scanned);
			out.writeInt(kept.size());
			for (String gap : kept) {
				out.writeUTF(StringUtils.truncate(gap, MAX_GAP_LENGTH));
			}
		});
		// Whole groups of four characters keep the cursor valid Base64.
		return SEPARATOR + text + "A".repeat(Math.floorMod(-text.length(), 4));
	}

}
