package io.queuestarter.internal.spring.compat;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * A deprecated setting of a queue or lane. The configuration metadata repeats this table
 * for editors.
 *
 * @param name its name below the queue or lane
 * @param replacement the key that gets its value, or {@code null} if none means the same
 * @param advice what it does now, and what to use
 */
record DeprecatedKey(String name, @Nullable String replacement, String advice) {

	static final List<DeprecatedKey> ALL = Stream.of(
// @formatter:off
			renamed("timeout.initial", "timeout"),
			renamed("timeout.grace", "dispatch.grace"),
			renamed("retry.local.max-attempts", "retry.max-attempts"),
			renamed("retry.local.initial-interval", "retry.initial-interval"),
			renamed("retry.local.multiplier", "retry.multiplier"),
			renamed("retry.local.max-interval", "retry.max-interval"),
			retired("No effect; set timeout to the longest time that an attempt may need.",
					"timeout.multiplier", "timeout.max"),
			retired("No effect; timeouts count towards retry.max-attempts.",
					"timeout.max-count"),
			retired("Adds its attempts and delays, but writes no retry topic; use retry.max-attempts and retry.outage-for. "
				+ "With ordering, later records wait for these delays. Keep the key until the finding TOPIC_DRAINED.",
					"retry.topics"),
			retired("Still applies; list the other exceptions in retry.dlq-for instead.",
					"retry.retry-for"),
			retired("No effect; list the exceptions of an outage in retry.outage-for, or their records are dead-lettered.",
					"dlq.budget.window", "dlq.budget.free", "dlq.budget.patience"),
			retired("Still applies; configure the Resilience4j instance that is named after the queue instead.",
					"circuit-breaker.enabled", "circuit-breaker.instance"),
			retired("With 'dlq', blocking records are dead-lettered, otherwise moved to the side topic; use retry.side-topic.",
					"blocking.action"),
			retired("The topic is drained and no longer written; use retry.side-topic after the finding TOPIC_DRAINED.",
					"blocking.park-topic"),
			retired("No effect; records that would block a partition move to retry.side-topic.",
					"blocking.enabled", "blocking.load-threshold", "blocking.acked-threshold", "blocking.max-holders",
					"blocking.max-head-age", "blocking.max-victims"))
			// @formatter:on
		.flatMap(Function.identity())
		.toList();

	private static Stream<DeprecatedKey> renamed(String name, String replacement) {
		return Stream.of(new DeprecatedKey(name, replacement, "Still applies; rename it to " + replacement + "."));
	}

	private static Stream<DeprecatedKey> retired(String advice, String... names) {
		return Stream.of(names).map((name) -> new DeprecatedKey(name, null, advice));
	}

}
