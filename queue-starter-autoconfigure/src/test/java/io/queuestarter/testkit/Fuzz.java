package io.queuestarter.testkit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Seeded input for parsers. <em>Not thread-safe.</em>
 *
 * @param random the source of randomness
 */
public record Fuzz(SplittableRandom random) {

	private static final List<String> PIECES = List.of("a", "Z", "0", "7", "-1", "2147483648", "9223372036854775807",
			"99999999999999999999", "1e99", "NaN", " ", "\n", "\r", "\0", "%", "%zz", "+", "=", ":", "/", "@", ",", ".",
			"-", "~", "\\", "\"", "ü", "障", "😀", "PAUSE", "source", "qc3");

	/** Checks a property with many inputs. */
	public static void check(String name, Consumer<Fuzz> property) {
		Fuzz fuzz = new Fuzz(Seeds.random(name));
		for (int round = 0; round < Effort.of(1_000, 20_000); round++) {
			property.accept(fuzz);
		}
	}

	/** Runs a parser, which may only fail in one way. Returns nothing then. */
	public static <T> Optional<T> unless(Class<? extends RuntimeException> refusal, Supplier<T> parser) {
		try {
			return Optional.ofNullable(parser.get());
		}
		catch (RuntimeException ex) {
			assertThat(ex).isInstanceOf(refusal);
			return Optional.empty();
		}
	}

	/** One of some values. */
	public <T> T oneOf(List<T> values) {
		return values.get(this.random.nextInt(values.size()));
	}

	/** A text with separators, escapes and large numbers. */
	public String text() {
		return Stream.generate(() -> oneOf(PIECES)).limit(this.random.nextInt(8)).collect(Collectors.joining());
	}

	/** A number of any magnitude that an offset can have. */
	public long number() {
		return this.random.nextLong(1L << this.random.nextInt(1, 56));
	}

	/** Offsets in up to five partitions of the topics "trips" and "a.b-1". */
	public Map<TopicPartition, Long> offsets() {
		Map<TopicPartition, Long> offsets = new HashMap<>();
		for (int left = this.random.nextInt(5); left >= 0; left--) {
			offsets.put(new TopicPartition(oneOf(List.of("trips", "a.b-1")), this.random.nextInt(2_000)), number());
		}
		return offsets;
	}

	/** Cuts a text, or replaces a few characters. */
	public String damage(String text) {
		int from = this.random.nextInt(text.length() + 1);
		int to = Math.min(text.length(), from + oneOf(List.of(0, 1, 1, 4, text.length())));
		return text.substring(0, from) + oneOf(List.of("", oneOf(PIECES), text())) + text.substring(to);
	}

}
