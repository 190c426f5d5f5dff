package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.apache.kafka.clients.admin.Config;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.count.TopicOverview;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding if the retention of a dead-letter topic is about to delete an
 * unresolved letter, by time or by size.
 */
final class LetterExpiryCheck {

	private static final String CHECK = "expiring letters";

	/** The share of a limit from which a letter is reported. */
	private static final double SHARE = 0.75;

	private LetterExpiryCheck() {
	}

	/** Checks a complete count. Waits for the broker, if the queue has letters. */
	static void report(Queue queue, SourceOverview letters) {
		List<TopicOverview> topics = letters.topics().stream().filter((topic) -> topic.depth() > 0).toList();
		try {
			TopicAdmin admin = queue.cluster().topics().withDenialBackoff();
			Map<String, Config> configs = topics.isEmpty() ? Map.of()
					: admin.configs(admin.states(topics.stream().map(TopicOverview::topic).toList()).values());
			List<Finding> findings = new ArrayList<>();
			for (TopicOverview topic : topics) {
				Config config = configs.get(topic.topic());
				if (config != null) {
					check(queue, topic, letters.bytesFromOldest(topic.topic()), TopicRetention.of(config), findings);
				}
			}
			queue.findings().report(CHECK, findings);
		}
		catch (QueueException ex) {
			queue.findings().reportFailedCheck(CHECK, "dead letters may expire without a warning", ex);
		}
	}

	private static void check(Queue queue, TopicOverview topic, long bytes, TopicRetention retention,
			List<Finding> findings) {
		String danger = danger(topic.oldest(), bytes, retention, queue.time().brokerNow());
		if (danger == null) {
			return;
		}
		Map<String, String> cure = new TreeMap<>(TopicRetention.UNLIMITED);
		// Resolved letters must not stay longer than the operator has allowed.
		Duration time = (retention.time() != null) ? retention.time() : retention.ofResolved();
		if (time != null) {
			cure.putAll(TopicRetention.mark(time.toMillis()));
		}
		findings.add(Finding.of(Finding.Kind.LETTERS_EXPIRING, topic.topic(), queue.time().now(),
				"Kafka will soon delete unresolved dead letters. " + danger
						+ ". Merge or purge them, or let the topic keep letters until they are resolved:\n"
						+ queue.cluster().scripts().configure(topic.topic(), cure)));
	}

	private static @Nullable String danger(@Nullable Instant oldest, long bytes, TopicRetention retention,
			Instant now) {
		Duration time = retention.time();
		if (time != null && oldest != null && Duration.between(oldest, now).toMillis() >= SHARE * time.toMillis()) {
			return "The oldest expires at " + oldest.plus(time) + ", because retention.ms is " + time.toMillis();
		}
		Long limit = retention.bytes();
		return (limit != null && bytes >= SHARE * limit) ? "In one partition, the oldest and the records after it have "
				+ "about " + bytes + " bytes without compression, and retention.bytes is " + limit : null;
	}

}
