package io.queuestarter.internal.autoconfigure.settings;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.definition.AdoptedListener;
import io.queuestarter.setting.QueueProperties;

/**
 * Derives the settings of an adopted listener, which is a {@code KafkaListener} method
 * that {@code kafka-queue.adopt} runs as a queue. They preserve what the listener did
 * before: its group, the order within a partition, its concurrency, its immediate start
 * and its error handler.
 * <p>
 * These values have the precedence of an annotation's attributes, so only keys under
 * {@code kafka-queue.listeners} override them.
 */
record AdoptedSettings(AdoptedListener listener, SettingLookup lookup) {

	private static final String RULE = "retry.rule";

	private static final String MAX_IN_FLIGHT = "dispatch.max-in-flight";

	private static final String DRAIN_TIMEOUT = "shutdown.drain-timeout";

	/**
	 * The keys of {@code kafka-queue.defaults} that apply. The other defaults are meant
	 * for ordinary queues, and would change what the listener does.
	 */
	private static final Pattern INHERITED_KEYS = Pattern
		.compile("(buffer|dlq|ledger|reports|retry)\\..*|circuit-breaker.report-all-successes");

	/**
	 * Finds a UUID in the name of a group. Such a group is new at each start and would
	 * leave a report topic behind each time, so it gets none.
	 */
	private static final Pattern RANDOM_GROUP = Pattern.compile("\\p{XDigit}{8}(-?\\p{XDigit}{4}){4}\\p{XDigit}{8}");

	private static final int MAX_SLOTS = QueueSettings.Adopted.MAX_SLOTS;

	/** Whether a key of {@code kafka-queue.defaults} applies. */
	static boolean inherits(String key) {
		return INHERITED_KEYS.matcher(key).matches();
	}

	/**
	 * Returns the value that the listener implies for a key, or null if it implies none.
	 * <ul>
	 * <li>The slots allow as many calls at once as the listener had consumers. With a
	 * concurrency of 3, that is 3 slots, or 1,500 for batches of 500. If fewer slots are
	 * configured, the batches shrink so that 3 still fit.</li>
	 * <li>Unless the slots are configured, a stuck call keeps its slot ({@code
	 * max-leaked} is 0), so that the calls never exceed that concurrency.</li>
	 * <li>The drain must end within Spring's shutdown phase. It gets at most five sixths
	 * of the phase, by default 25 of 30 seconds.</li>
	 * <li>While the listener's error handler decides about failures, the queue does not
	 * search for records that kill the process.</li>
	 * </ul>
	 */
	@Nullable Object valueOf(String key) {
		return switch (key) {
			case "group" -> this.listener.group();
			case "ordering" -> Ordering.PARTITION;
			case MAX_IN_FLIGHT -> Math.min(MAX_SLOTS, this.listener.concurrency() * recordsPerCall());
			case "batch.size" -> Math.min(recordsPerCall(),
					Math.max(1, this.lookup.get(MAX_IN_FLIGHT, Integer.class) / this.listener.concurrency()));
			case "startup.ready-timeout" -> Duration.ZERO;
			case "dispatch.mode" -> QueueProperties.Mode.PLATFORM;
			case "dispatch.max-leaked" -> this.lookup.isUnderId(MAX_IN_FLIGHT) ? null : 0;
			case "timeout" -> this.listener.maxPollInterval();
			// Practically no limit, because all retries of a batch happen within one
			// attempt.
			case "max-timeout" -> Duration.ofDays(365);
			case DRAIN_TIMEOUT ->
				Collections.min(List.of(rebalanceTimeout(), this.lookup.shutdownPhase().multipliedBy(5).dividedBy(6)));

			case "retry.crash-search" -> followsErrorHandler() ? Boolean.FALSE : null;
			case "reports.topic" -> RANDOM_GROUP.matcher(this.listener.group()).find() ? "none" : null;
			default -> null;
		};
	}

	/** The maximum number of records in one call. Each of them takes a slot. */
	private int recordsPerCall() {
		return this.listener.takesBatch() ? Math.min(MAX_SLOTS, this.listener.maxPollRecords()) : 1;
	}

	/**
	 * How long a rebalance waits for running calls: 90% of {@code max.poll.interval.ms},
	 * which leaves the rest for the commit.
	 */
	private Duration rebalanceTimeout() {
		return this.listener.maxPollInterval().multipliedBy(9).dividedBy(10);
	}

	private boolean followsErrorHandler() {
		return this.lookup.derive(RULE,
				QueueProperties.RetryRule.ERROR_HANDLER) == QueueProperties.RetryRule.ERROR_HANDLER;
	}

	/**
	 * Returns the limits of the listener that no key expresses: its concurrency (0 if the
	 * slots are configured instead), and how long a rebalance waits for calls. If its
	 * error handler decides about failures, the queue's own retry settings would have no
	 * effect, so they are rejected.
	 */
	QueueSettings.Adopted resolve() {
		if (this.listener.hasPattern()) {
			// A topic pattern skips the queue's dead-letter topics. With the usual name
			// {topic}-dlq, it could skip topics of the application.
			this.lookup.derive("dlq.topic", "{topic}-queue-dlq");
		}
		if (followsErrorHandler()) {
			this.lookup.refuseUnderId(
					List.of("retry.max-attempts", "retry.give-up-after", "retry.outage-for", "retry.dlq-for",
							"retry.initial-interval", "retry.multiplier", "retry.max-interval", "retry.jitter"),
					"the listener's error handler decides about failures",
					"Set " + RULE + " to queue, or remove the setting.");
		}
		return new QueueSettings.Adopted(this.lookup.isUnderId(MAX_IN_FLIGHT) ? 0 : this.listener.concurrency(),
				this.lookup.isUnderId(DRAIN_TIMEOUT) ? this.lookup.get(DRAIN_TIMEOUT, Duration.class)
						: rebalanceTimeout(),
				!followsErrorHandler() || this.lookup.isUnderId("ordering")
						|| this.lookup.isUnderId("retry.side-topic"));
	}

}
