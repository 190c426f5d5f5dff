package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * The keys that wait on one instance, in a queue with {@code ordering: key}.
 *
 * @param failing number of keys whose first record has failed
 * @param longestFailing time for which the oldest of them has failed
 * @param behindFailing number of their unfinished records
 * @param deepest highest number of unfinished records of one key
 * @param listed the {@link #select selected} keys
 * @param known number of keys that a question can find: those that wait, and those whose
 * first record was polled a second ago or earlier
 * @param answers the keys for each {@link KeyQuestion}, by its text
 */
public record KeyFigures(int failing, Duration longestFailing, long behindFailing, long deepest, List<KeyView> listed,
		int known, Map<String, List<KeyView>> answers) {

	/** No key waits. */
	public static final KeyFigures NONE = new KeyFigures(0, Duration.ZERO, 0, 0, List.of(), 0, Map.of());

	private static final int LISTED_OF_EACH_KIND = 10;

	/**
	 * Selects the keys that operators see: those that have failed longest, then the
	 * deepest, then the oldest.
	 * @param failingFor returns null for a key that does not fail
	 * @param sent returns the timestamp of a key's first record
	 */
	public static <K> List<K> select(Collection<K> keys, Function<K, @Nullable Duration> failingFor,
			ToLongFunction<K> records, Function<K, Instant> sent) {
		Stream<K> failing = keys.stream()
			.filter((key) -> failingFor.apply(key) != null)
			.sorted(Comparator.comparing((K key) -> Objects.requireNonNull(failingFor.apply(key))).reversed());
		Stream<K> deepest = keys.stream().sorted(Comparator.comparingLong(records).reversed());
		Stream<K> oldest = keys.stream().sorted(Comparator.comparing(sent));
		return Stream.of(failing, deepest, oldest)
			.flatMap((sorted) -> sorted.limit(LISTED_OF_EACH_KIND))
			.distinct()
			.toList();
	}

}
