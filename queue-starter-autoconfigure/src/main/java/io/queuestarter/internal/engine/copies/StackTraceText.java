package io.queuestarter.internal.engine.copies;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Shortens a stack trace to fit into the header of a dead letter, and finds the root
 * cause in such a header. The text is that of {@link Throwable#printStackTrace()}.
 */
public final class StackTraceText {

	private static final String CAUSE = "\nCaused by: ";

	private static final String FRAME = "\n\tat ";

	private static final String CUT = "\n\t... (shortened)";

	/**
	 * Of a longer chain of causes, the outermost exception and the seven innermost are
	 * kept.
	 */
	private static final int MAX_EXCEPTIONS = 8;

	/** The start of an exception. Its groups are the class and the optional message. */
	private static final Pattern HEADING = Pattern.compile("(?s)([\\w$]{1,100}\\.[\\w$.]{1,300})(?:: (.*))?");

	private StackTraceText() {
	}

	/**
	 * Shortens a trace to a length. Each exception gets a share of it, because cutting
	 * off the end would lose the root cause.
	 */
	static String shortened(String trace, int length) {
		if (trace.length() <= length) {
			return trace;
		}
		List<String> parts = new ArrayList<>();
		int start = 0;
		for (int end = trace.indexOf(CAUSE); end >= 0; end = trace.indexOf(CAUSE, end + 1)) {
			parts.add(trace.substring(start, end));
			start = end;
		}
		parts.add(trace.substring(start));
		parts.subList(1, Math.max(1, parts.size() - MAX_EXCEPTIONS + 1)).clear();
		StringBuilder text = new StringBuilder();
		for (int index = parts.size() - 1; index >= 0; index--) {
			text.insert(0, shortenedException(parts.get(index), (length - text.length()) / (index + 1)));
		}
		return text.toString();
	}

	/**
	 * Shortens one exception. A long message is cut to half of the length, so that some
	 * frames remain.
	 */
	private static String shortenedException(String text, int length) {
		int frames = text.indexOf(FRAME);
		String kept = (text.length() > length && frames > length / 2)
				? text.substring(0, length / 2) + "..." + text.substring(frames) : text;
		if (kept.length() <= length) {
			return kept;
		}
		int end = kept.lastIndexOf(FRAME, length - CUT.length());
		return kept.substring(0, (end > 0) ? end : length - CUT.length()) + CUT;
	}

	/**
	 * The last exception of a trace. Null if the text is no trace, or if an earlier
	 * version has cut its end off.
	 */
	public static @Nullable Root rootOf(String trace) {
		int cause = trace.lastIndexOf(CAUSE);
		int start = (cause >= 0) ? cause + CAUSE.length() : 0;
		int end = Stream.of(FRAME, "\n\t... ", "\n\tSuppressed: ")
			.mapToInt((next) -> trace.indexOf(next, start))
			.filter((index) -> index >= 0)
			.min()
			.orElse(trace.length());
		Matcher heading = HEADING.matcher(trace.substring(start, end).stripTrailing());
		return (heading.matches() && !trace.endsWith("...")) ? new Root(heading.group(1), heading.group(2)) : null;
	}

	/**
	 * A root cause.
	 *
	 * @param message its message, or {@code null}
	 */
	public record Root(String type, @Nullable String message) {

	}

}
