package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.count.TopicOverview;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding if a queue's dead letters are kept for longer than its inbox keeps
 * the ids of processed records. Merging such a letter can repeat work, because the inbox
 * no longer recognizes the duplicate.
 *
 * @param retention how long the inbox keeps ids
 */
record InboxCheck(Duration retention) {

	private static final String CHECK = "inbox";

	/**
	 * Reports the result as findings of the queue. Waits for the broker.
	 */
	void check(Queue queue, SourceOverview letters) {
		if (queue.settings().inbox() == null) {
			return;
		}
		try {
			TopicAdmin admin = queue.cluster().topics().withDenialBackoff();
			Map<String, Config> configs = admin.configs(admin.states(queue.topics().deadLetters()).values());
			List<Finding> findings = new ArrayList<>();
			for (TopicOverview topic : letters.topics()) {
				excess(topic, configs.get(topic.topic()), queue.time().now()).ifPresent((excess) -> findings
					.add(Finding.of(Finding.Kind.INBOX_OUTLIVED, topic.topic(), queue.time().now(),
							"a merge of old dead letters can repeat work: the inbox keeps ids for "
									+ text(this.retention) + ", but " + excess
									+ ". Raise kafka-queue.inbox.retention above the topic's retention.ms, or lower retention.ms.")));
			}
			queue.findings().report(CHECK, findings);
		}
		catch (QueueException ex) {
			queue.findings().reportFailedCheck(CHECK, "dead letters may outlive the ids of the inbox", ex);
		}
	}

	/** Describes how a topic's letters outlive the ids, if they do or may. */
	private Optional<String> excess(TopicOverview topic, @Nullable Config config, Instant now) {
		Instant oldest = topic.oldest();
		if (oldest != null && oldest.plus(this.retention).isBefore(now)) {
			return Optional.of("the oldest letter is from " + oldest);
		}
		return Optional.ofNullable(config)
			.map((known) -> known.get(TopicConfig.RETENTION_MS_CONFIG))
			.map(ConfigEntry::value)
			.map(Long::parseLong)
			.filter((millis) -> millis < 0 || millis > this.retention.toMillis())
			.map((millis) -> "the topic keeps letters "
					+ ((millis < 0) ? "forever" : "for " + text(Duration.ofMillis(millis))));
	}

	private static String text(Duration time) {
		return (time.toDays() > 1) ? time.toDays() + " days" : time.toString().substring(2).toLowerCase(Locale.ROOT);
	}

}
