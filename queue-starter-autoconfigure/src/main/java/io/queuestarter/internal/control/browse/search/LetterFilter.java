package io.queuestarter.internal.control.browse.search;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.names.TimeParser;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.copies.DeadLetterReason;

/**
 * The filter of a search or job, parsed from request parameters. It selects the dead
 * letters that match all its conditions. A filter on keys or payloads counts the records
 * that it could not compare, so it must not be shared between requests or jobs.
 */
public final class LetterFilter {

	/**
	 * Filter without conditions: matches every dead letter.
	 */
	public static final LetterFilter NONE = new LetterFilter(ContextRules.NONE, new ContentSearch(null, null));

	/**
	 * Names of the conditions.
	 */
	public static final List<String> PARAMETERS = List.of("exception", "kind", "reason", "header", "key", "contains",
			"topic", "partition", "offsets", "from", "to", "lane");

	private final ContextRules rules;

	private final ContentSearch content;

	// Only parse() changes the following fields.

	private final Map<String, Object> parsedValues = new LinkedHashMap<>();

	private final Map<String, Object> readOnlyValues = Collections.unmodifiableMap(this.parsedValues);

	/** The conditions that need no decoding. */
	private final List<Predicate<DeadLetter>> plainConditions = new ArrayList<>();

	/**
	 * Conditions on keys and payloads. They are tested last, so that a letter is decoded
	 * only if it meets all other conditions.
	 */
	private final List<Predicate<DeadLetter>> contentConditions = new ArrayList<>();

	private @Nullable String topic;

	private @Nullable Integer partition;

	private @Nullable LetterOffsets offsets;

	private @Nullable Instant from;

	private LetterFilter(ContextRules rules, ContentSearch content) {
		this.rules = rules;
		this.content = content;
	}

	/** Compares keys and payloads for this filter. */
	public ContentSearch content() {
		return this.content;
	}

	/**
	 * Parses conditions. Blank values are ignored.
	 * @param parameters values by name of the condition; see {@link #PARAMETERS}
	 * @param rules determine the lane of a dead letter from its headers
	 * @param content lets {@code key} and {@code contains} also compare the decoded
	 * content
	 * @throws InvalidParameterException if a name is unknown or a value is invalid
	 */
	public static LetterFilter parse(Map<String, ? extends @Nullable String> parameters, ContextRules rules,
			ContentSearch content) {
		LetterFilter filter = new LetterFilter(rules, content);
		parameters.forEach((name, value) -> {
			if (!PARAMETERS.contains(name)) {
				throw new InvalidParameterException(name, (value != null) ? value : "", PARAMETERS);
			}
		});
		for (String name : PARAMETERS) {
			String value = parameters.get(name);
			if (value != null && !value.isBlank()) {
				filter.accept(name, value);
			}
		}
		return filter;
	}

	/** Whether a dead letter matches all conditions. */
	public boolean matches(DeadLetter letter) {
		return mayMatch(letter) && meets(letter, this.contentConditions);
	}

	/** Like {@link #matches}, for a letter that is counted elsewhere, or not at all. */
	public boolean matchesUncounted(DeadLetter letter) {
		return mayMatch(letter) && this.content.uncounted(() -> meets(letter, this.contentConditions));
	}

	/** Whether the condition {@code offsets} names a letter by itself, not by a range. */
	public boolean names(DeadLetter letter) {
		return this.offsets != null && this.offsets.names(letter.partition(), letter.offset());
	}

	/** Whether a letter meets the conditions other than those on its key and payload. */
	public boolean mayMatch(DeadLetter letter) {
		return meets(letter, this.plainConditions);
	}

	private static boolean meets(DeadLetter letter, List<Predicate<DeadLetter>> conditions) {
		for (Predicate<DeadLetter> condition : conditions) {
			if (!condition.test(letter)) {
				return false;
			}
		}
		return true;
	}

	/**
	 * Returns the skipped letters of a plan or job by reason, plus the letters whose key
	 * or payload could not be compared. Thread-safe.
	 */
	public Map<String, Long> withUncompared(Map<String, Long> skipped) {
		Map<String, Long> all = new TreeMap<>(skipped);
		all.putAll(this.content.skipped());
		return all;
	}

	/** The parsed values, by name of the condition. */
	public Map<String, Object> parsedValues() {
		return this.readOnlyValues;
	}

	/**
	 * Whether a partition can contain matches, given the conditions on topic, partition
	 * and offsets.
	 */
	public boolean admits(TopicPartition candidate) {
		return (this.topic == null || this.topic.equals(candidate.topic()))
				&& (this.partition == null || this.partition == candidate.partition())
				&& (this.offsets == null || this.offsets.spanOf(candidate).isPresent());
	}

	/**
	 * Narrows a span to the offsets that can match, if an {@code offsets} condition names
	 * its partition. The result may start after its end.
	 */
	public LogSpan narrow(TopicPartition candidate, LogSpan span) {
		LogSpan named = (this.offsets != null) ? this.offsets.spanOf(candidate).orElse(span) : span;
		return new LogSpan(Math.max(span.start(), named.start()), Math.min(span.end(), named.end()));
	}

	/** The dead-letter topic that the filter names, or {@code null} if it names none. */
	public @Nullable String topic() {
		return this.topic;
	}

	/**
	 * The earliest timestamp that can match, or {@code null} without a {@code from}
	 * condition.
	 */
	public @Nullable Instant from() {
		return this.from;
	}

	@Override
	public String toString() {
		return this.parsedValues.toString();
	}

	private void accept(String name, String value) {
		String trimmed = value.trim();
		switch (name) {
			case "exception" ->
				add(name, trimmed, (letter) -> isNamed(letter.exception(), trimmed) || isNamed(letter.cause(), trimmed)
						|| (trimmed.equals(DeadLetter.UNKNOWN) && letter.exception() == null));
			case "kind" -> add(name, trimmed, (letter) -> isNamed(letter.kind(), trimmed));
			case "reason" -> reason(trimmed);
			case "header" -> header(value);
			case "key", "contains" -> {
				this.parsedValues.put(name, value);
				this.contentConditions
					.add(name.equals("key") ? this.content.hasKey(value) : this.content.contains(value));
			}
			case "topic" -> {
				this.topic = trimmed;
				add(name, trimmed, (letter) -> letter.record().topic().equals(trimmed));
			}
			case "partition" -> partition(trimmed);
			case "offsets" -> offsets(trimmed);
			case "from" -> {
				Instant instant = instant(name, trimmed);
				this.from = instant;
				add(name, instant, (letter) -> !letter.timestamp().isBefore(instant));
			}
			case "to" -> to(trimmed);
			case "lane" -> lane(trimmed);
			default -> throw new IllegalArgumentException("Unknown condition '" + name + "'");
		}
	}

	private void add(String name, Object value, Predicate<DeadLetter> condition) {
		this.parsedValues.put(name, value);
		this.plainConditions.add(condition);
	}

	/** Compares the fully qualified or the simple class name. */
	private static boolean isNamed(@Nullable String type, String name) {
		return type != null && (type.equals(name)
				|| (name.indexOf('.') < 0 && (type.endsWith("." + name) || type.endsWith("$" + name))));
	}

	private void reason(String value) {
		String tag = DeadLetterReason.named(value)
			.orElseThrow(() -> new InvalidParameterException("reason", value,
					Arrays.stream(DeadLetterReason.values()).map(DeadLetterReason::tag).toList()))
			.tag();
		add("reason", tag, (letter) -> tag.equals(letter.reason()));
	}

	private void header(String value) {
		int separator = value.indexOf('=');
		String name = ((separator < 0) ? value : value.substring(0, separator)).trim();
		// Taken as a name, "tenant: blue" would find nothing, and not say why.
		if (name.isEmpty() || name.contains(": ")) {
			throw new InvalidParameterException("header", value, "name=value", "name");
		}
		if (separator < 0) {
			add("header", name, (letter) -> letter.record().headers().lastHeader(name) != null);
			return;
		}
		String wanted = value.substring(separator + 1);
		ByteSearch text = new ByteSearch(wanted);
		add("header", name + value.substring(separator), (letter) -> {
			for (Header header : letter.record().headers().headers(name)) {
				if (text.isAllOf(header.value())
						|| (wanted.startsWith("0x") && wanted.equals(LenientHeaders.text(header.value())))) {
					return true;
				}
			}
			return false;
		});
	}

	/** An unknown lane is an error, not an empty result. */
	private void lane(String value) {
		if (!this.rules.lanes().contains(value)) {
			throw new InvalidParameterException("lane", value, List.copyOf(this.rules.lanes()));
		}
		add("lane", value, (letter) -> this.rules.of(letter.record().headers()).lane().equals(value));
	}

	private void partition(String value) {
		if (!value.matches("[0-9]{1,9}")) {
			throw new InvalidParameterException("partition", value, "an integer of 0 or more");
		}
		int number = Integer.parseInt(value);
		this.partition = number;
		add("partition", number, (letter) -> letter.record().partition() == number);
	}

	private void offsets(String value) {
		LetterOffsets named = LetterOffsets.parse(value);
		if (named == null) {
			throw new InvalidParameterException("offsets", value,
					"partition@offset or partition@first-last, such as 0@88,0@90-120 or trips-dlq-0@88");
		}
		this.offsets = named;
		add("offsets", value, (letter) -> named.contains(letter.partition(), letter.offset()));
	}

	/** Parsed after {@code from}. */
	private void to(String value) {
		Instant instant = instant("to", value);
		Instant start = this.from;
		if (start != null && !start.isBefore(instant)) {
			throw new InvalidParameterException("to", value, "a time after 'from', " + start);
		}
		add("to", instant, (letter) -> letter.timestamp().isBefore(instant));
	}

	private static Instant instant(String name, String value) {
		long millis;
		try {
			millis = TimeParser.toMillis(LenientHeaders.bare(value));
		}
		catch (TimeParser.NoTimeException ex) {
			throw new InvalidParameterException(name, value,
					ex.getMessage() + (value.contains(" ") ? "; in a URL, write + as %2B" : ""));
		}
		if (millis < 0) {
			throw new InvalidParameterException(name, value, "a time since 1970");
		}
		return Instant.ofEpochMilli(millis);
	}

}
