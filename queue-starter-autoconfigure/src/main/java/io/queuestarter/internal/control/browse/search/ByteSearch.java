package io.queuestarter.internal.control.browse.search;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

import org.jspecify.annotations.Nullable;

/**
 * Searches text in bytes, without decoding them. UTF-8 guarantees that the bytes match
 * exactly where the text does.
 */
final class ByteSearch {

	private final byte[] bytes;

	/**
	 * For each number of matched bytes, how many of them still match after a mismatch
	 * (Knuth, Morris and Pratt). No text can make the search slow.
	 */
	private final int[] fallback;

	ByteSearch(String text) {
		this.bytes = text.getBytes(StandardCharsets.UTF_8);
		this.fallback = new int[this.bytes.length + 1];
		for (int i = 1; i < this.bytes.length; i++) {
			this.fallback[i + 1] = matched(this.fallback[i], this.bytes[i]);
		}
	}

	/** Number of matched bytes after one more byte of the content. */
	private int matched(int before, byte next) {
		int matched = before;
		while (matched > 0 && this.bytes[matched] != next) {
			matched = this.fallback[matched];
		}
		return (this.bytes[matched] == next) ? matched + 1 : 0;
	}

	boolean isAllOf(byte @Nullable [] content) {
		return Arrays.equals(this.bytes, content);
	}

	boolean isPartOf(byte @Nullable [] content) {
		if (content == null) {
			return false;
		}
		int matched = 0;
		for (int i = 0; i < content.length && matched < this.bytes.length; i++) {
			matched = matched(matched, content[i]);
		}
		return matched == this.bytes.length;
	}

}
