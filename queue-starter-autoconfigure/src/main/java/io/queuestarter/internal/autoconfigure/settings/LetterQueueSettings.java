package io.queuestarter.internal.autoconfigure.settings;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * Derives the settings of the queue that runs the {@code QueueDeadLetterListener} methods
 * of another queue, the "main queue". It reads the main queue's dead-letter topic in a
 * consumer group of its own. It has no dead-letter or side topic itself, so a failed call
 * is retried without end.
 *
 * @param mainQueue the queue whose dead letters are read
 */
record LetterQueueSettings(Queue mainQueue) {

	/**
	 * The keys of {@code kafka-queue.defaults} that apply. The other defaults would
	 * delay, reorder or limit the letters.
	 */
	private static final Pattern INHERITED_KEYS = Pattern.compile(
			"(buffer|ledger|startup|shutdown)\\..*|takeover-time|circuit-breaker.report-all-successes|(max-)?timeout|dispatch.(mode|grace)|retry.(.*-interval|multiplier|jitter|outage-for|crash-search)");

	private static final int MAX_SLOTS = 16;

	/** Whether a key of {@code kafka-queue.defaults} applies. */
	static boolean inherits(String key) {
		return INHERITED_KEYS.matcher(key).matches();
	}

	/**
	 * Returns the default number of slots: a quarter of the database connections, from 1
	 * to 16. So a flood of letters leaves most connections to the main queue.
	 */
	static int slots(int connections) {
		return Math.max(1, Math.min(MAX_SLOTS, connections / 4));
	}

	/**
	 * Returns the value that a dead-letter listener implies for a key, or null if the
	 * usual default applies.
	 */
	@Nullable Object valueOf(String key) {
		QueueProperties values = this.mainQueue.settings().properties();
		return switch (key) {
			case "group" -> this.mainQueue.group() + ".letters";
			case "dlq.enabled" -> Boolean.FALSE;
			case "retry.side-topic" -> "none";
			case "inbox" -> (this.mainQueue.settings().inbox() != null) ? IdentityRule.RECORD : "none";
			case "reports.topic" ->
				values.reports().topic().replace("{group}", TopicState.toLegalName(this.mainQueue.group()));
			case "reports.exception-messages" ->
				storesExceptionDetails() ? values.reports().exceptionMessages() : Boolean.FALSE;
			case "zone.header" -> values.zone().header();
			case "zone.own" -> values.zone().own();
			case "zone.mode" -> QueueProperties.ZoneMode.PREFER;
			default -> null;
		};
	}

	/** Whether the main queue and each of its lanes store exception messages. */
	private boolean storesExceptionDetails() {
		QueueSettings main = this.mainQueue.settings();
		return Stream.concat(Stream.of(main), main.lanes().served().values().stream())
			.allMatch((lane) -> lane.properties().dlq().exceptionDetails());
	}

	/** Rejects the settings that a dead-letter listener cannot change. */
	void refuseFixedKeys(SettingLookup lookup) {
		lookup.refuseUnderId(
				List.of("dlq.enabled", "dlq.topic", "retry.side-topic", "retry.max-attempts", "retry.give-up-after",
						"retry.dlq-for", "lanes.header", "lanes.serve", "lanes.named"),
				"a dead-letter listener follows the lanes of queue '" + this.mainQueue.id()
						+ "', and is retried without end",
				"Remove the setting.");
	}

	/**
	 * Adds the lanes of the main queue, without their limits. Each lane gets its own
	 * circuit breaker.
	 */
	QueueSettings withLanes(QueueSettings own) {
		LaneSettings lanes = this.mainQueue.settings().lanes();
		Map<String, QueueSettings> served = new LinkedHashMap<>();
		lanes.served()
			.keySet()
			.forEach((lane) -> served.put(lane, own.with(own.outage().named(own.id() + "-" + lane), own.retry())));
		return own.with(new LaneSettings(lanes.rules(), lanes.defaultLane(), served, Foreign.SKIP, null));
	}

}
