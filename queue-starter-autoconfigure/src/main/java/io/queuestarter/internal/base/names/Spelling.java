package io.queuestarter.internal.base.names;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;

/**
 * Suggests corrections for misspelled names.
 */
public final class Spelling {

	private Spelling() {
	}

	/**
	 * Suggests the valid word that is closest to a misspelled one. It may differ by two
	 * edits, or by a third of the word's length if that is more.
	 * @return a sentence with a leading space, or an empty string if no candidate is
	 * close
	 */
	public static String suggestion(String word, Collection<String> candidates) {
		return candidates.stream()
			.filter((candidate) -> distance(word, candidate) <= allowedEdits(word))
			.min(Comparator.comparingInt((candidate) -> distance(word, candidate)))
			.map((candidate) -> " Did you mean '" + candidate + "'?")
			.orElse("");
	}

	/**
	 * Rates how well a word matches a candidate. A long match counts more than a short
	 * one, and each edit costs three characters.
	 * @return 0 if they are not close, or if half of the word differs
	 */
	public static int similarity(String word, String candidate) {
		int edits = distance(word, candidate);
		return (edits <= allowedEdits(word) && 2 * edits < word.length()) ? Math.max(1, word.length() - 3 * edits) : 0;
	}

	/**
	 * Whether a word differs from another one by one edit or by two swapped letters, but
	 * not in its first letter.
	 */
	public static boolean isTypoOf(String word, String right) {
		if (word.length() < 3 || right.length() < 3 || word.charAt(0) != right.charAt(0)) {
			return false;
		}
		int edits = distance(word, right);
		return edits == 1
				|| (edits == 2 && Arrays.equals(word.chars().sorted().toArray(), right.chars().sorted().toArray()));
	}

	private static int allowedEdits(String word) {
		return Math.max(2, word.length() / 3);
	}

	/** Number of single-character edits between two words (Levenshtein). */
	private static int distance(String left, String right) {
		int[] row = new int[right.length() + 1];
		for (int j = 0; j < row.length; j++) {
			row[j] = j;
		}
		for (int i = 1; i <= left.length(); i++) {
			int diagonal = row[0];
			row[0] = i;
			for (int j = 1; j < row.length; j++) {
				int above = row[j];
				int change = (left.charAt(i - 1) == right.charAt(j - 1)) ? 0 : 1;
				row[j] = Math.min(Math.min(row[j - 1], above) + 1, diagonal + change);
				diagonal = above;
			}
		}
		return row[right.length()];
	}

}
