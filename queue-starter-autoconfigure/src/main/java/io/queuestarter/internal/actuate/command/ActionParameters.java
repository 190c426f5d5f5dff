package io.queuestarter.internal.actuate.command;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Parses and checks the request parameters of an action on dead letters, or of a search.
 * Unclear values are rejected, never guessed.
 */
public final class ActionParameters {

	private static final Pattern ONE_LETTER = Pattern.compile("(?:[a-zA-Z0-9._-]{1,249}-)?[0-9]{1,9}@[0-9]{1,18}");

	private final Map<String, String> given;

	private final @Nullable String reason;

	public ActionParameters(Map<String, String> given) {
		this.given = given;
		this.reason = OperatorText.of("reason", given.get("reason"));
		refuseBlank();
	}

	/**
	 * Rejects blank parameters: an empty variable in a script must not select everything.
	 * Only {@code value} may be blank.
	 */
	private void refuseBlank() {
		this.given.forEach((name, text) -> {
			if (text != null && text.isBlank() && !name.equals("value")) {
				throw new InvalidParameterException(name, text,
						List.of("a value; omit the parameter if it does not apply"));
			}
		});
	}

	@Nullable String text(String name) {
		String text = this.given.get(name);
		return (text != null && !text.isBlank()) ? text : null;
	}

	String text(String name, String defaultValue) {
		String text = text(name);
		return (text != null) ? text : defaultValue;
	}

	/** The reason for the audit trail, or null. */
	@Nullable String reason() {
		return this.reason;
	}

	String required(String name, List<String> allowed) {
		String text = text(name);
		if (text == null) {
			throw new InvalidParameterException(name, "", allowed);
		}
		return text;
	}

	public boolean flag(String name, boolean defaultValue) {
		String text = text(name, Boolean.toString(defaultValue));
		if (!text.equals("true") && !text.equals("false")) {
			throw new InvalidParameterException(name, text, List.of("true", "false"));
		}
		return text.equals("true");
	}

	/**
	 * Reads a whole number from {@code min} to {@code max}. Other text counts as -1 and
	 * is rejected as too small, so {@code min} must not be negative.
	 */
	long number(String name, long defaultValue, long min, long max) {
		String text = text(name);
		if (text == null) {
			return defaultValue;
		}
		long number = ValueParser.tryParse(text, Long.class).orElse(-1L);
		if (number < min || number > max) {
			throw new InvalidParameterException(name, text, List.of((max < Long.MAX_VALUE)
					? "a whole number from " + min + " to " + max : "a whole number of at least " + min));
		}
		return number;
	}

	/**
	 * Rejects the request if it has any of these parameters.
	 * @param why advice for the error response
	 */
	void refuse(String why, String... names) {
		for (String name : names) {
			String text = text(name);
			if (text != null) {
				throw new InvalidParameterException(name, text, List.of(why));
			}
		}
	}

	void refuseFilters(String why) {
		refuse(why, LetterFilter.PARAMETERS.stream().map(ActionParameters::parameter).toArray(String[]::new));
	}

	/**
	 * Returns the parameter for a filter condition. The condition {@code reason} is
	 * called {@code deadLetterReason} in actions, because there {@code reason} is the
	 * text for the audit trail.
	 */
	private static String parameter(String condition) {
		return condition.equals("reason") ? "deadLetterReason" : condition;
	}

	JobOptions options(boolean goesFirst) {
		return new JobOptions(flag(JobOptions.IGNORE_LISTENER, false), flag(JobOptions.IGNORE_MAX_MERGES, false),
				(int) number(JobOptions.TRY_FIRST, 0, 0, 1_000_000), flag(JobOptions.BEFORE_WAITING, goesFirst),
				flag(JobOptions.INCLUDE_SUPERSEDED, false));
	}

	LetterFilter filter(Queue queue, ContentSearch content) {
		Map<String, @Nullable String> conditions = new HashMap<>();
		for (String condition : LetterFilter.PARAMETERS) {
			conditions.put(condition, text(parameter(condition)));
		}
		String topic = conditions.get("topic");
		if (topic != null && !queue.topics().deadLetters().contains(topic)) {
			throw new InvalidParameterException("topic", topic,
					List.copyOf(new TreeSet<>(queue.topics().deadLetters())));
		}
		try {
			return LetterFilter.parse(conditions, queue.settings().lanes().rules(), content);
		}
		catch (InvalidParameterException ex) {
			throw new InvalidParameterException(parameter(ex.getParameter()), ex.getValue(), ex.getAllowed());
		}
	}

	/**
	 * Requires that {@code offsets} names exactly one dead letter. If the queue has
	 * several dead-letter topics, the topic must be named, too.
	 */
	void requireOneLetter(Queue queue) {
		String offsets = text("offsets", "").trim();
		boolean named = text("topic") != null || offsets.lastIndexOf('-') > 0;
		if (!ONE_LETTER.matcher(offsets).matches() || (!named && queue.topics().deadLetters().size() > 1)) {
			throw new InvalidParameterException("offsets", offsets,
					new TreeSet<>(queue.topics().deadLetters()).stream()
						.map((topic) -> "one dead letter, such as " + topic + "-0@88")
						.toList());
		}
	}

	/**
	 * Returns the changes that a replay makes to its record. An empty {@code value} sets
	 * an empty payload.
	 */
	Edit edit() {
		String value = this.given.get("value");
		Map<String, @Nullable String> headers = HeaderLines.parse(text("headers", ""));
		if (value == null && headers.isEmpty()) {
			throw new InvalidParameterException("value", "", List.of("a new value or new headers"));
		}
		return new Edit((value != null) ? value.getBytes(StandardCharsets.UTF_8) : null, headers);
	}

}
