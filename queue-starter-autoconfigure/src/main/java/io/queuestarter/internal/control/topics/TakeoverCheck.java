package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.internal.control.topics.FirstStartCheck.Requests;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueTopics;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Refuses the start of a queue without {@code ordering} that would continue from the
 * offsets of a plain consumer, whose code may rely on order. <em>Thread-safe.</em>
 */
/*
 * Commits cannot show that a queue has never run: a reset removes its metadata, and up to
 * format version 21 an idle queue has none. So the proof is that something is missing
 * which a run would have left: the reports, or the side and dead-letter topics.
 */
final class TakeoverCheck {

	/** In this time, an instance that has just started leaves its first traces. */
	private static final Duration FIRST_TRACES = Duration.ofSeconds(3);

	/**
	 * Cluster and name of the groups that had offsets before their first member. The next
	 * queue of such a group cannot see that, once the first has joined.
	 */
	private final Set<List<String>> setByTool = ConcurrentHashMap.newKeySet();

	/**
	 * Waits for the broker.
	 * @throws QueueConfigurationException if the queue takes over from a plain consumer
	 */
	void check(Queue queue, Requests requests) {
		List<String> group = List.of(queue.cluster().address(), queue.group());
		if (!queue.settings().isDefault("ordering") || this.setByTool.contains(group)) {
			return;
		}
		Map<TopicPartition, OffsetAndMetadata> commits = requests.groups().commits(queue.group());
		List<String> sources = sourcesWithPlainCommits(queue, commits);
		if (sources.isEmpty()) {
			return;
		}
		ConsumerGroupDescription found = requests.groups().description(queue.group()).orElse(null);
		if (found == null || found.isSimpleConsumerGroup()) {
			this.setByTool.add(group);
			return;
		}
		boolean hasNeverRun = hasNeverRun(queue, requests, commits);
		if (hasNeverRun && !found.members().isEmpty()) {
			// A member may be another instance of this queue.
			queue.time().sleep(FIRST_TRACES);
			hasNeverRun = hasNeverRun(queue, requests, requests.groups().commits(queue.group()));
		}
		if (hasNeverRun) {
			throw refusal(queue, sources);
		}
	}

	/**
	 * The sources that have commits, or none if a commit shows that the queue has run.
	 */
	private static List<String> sourcesWithPlainCommits(Queue queue, Map<TopicPartition, OffsetAndMetadata> commits) {
		QueueTopics topics = queue.topics();
		boolean hasRun = commits.entrySet()
			.stream()
			.anyMatch((commit) -> topics.consumes(commit.getKey().topic())
					? AckedSetText.isOfQueue(commit.getValue().metadata())
					: topics.consumes(topics.role(commit.getKey().topic()).source()));
		return hasRun ? List.of() : GroupChangeCheck.sourcesIn(commits, queue);
	}

	private static boolean hasNeverRun(Queue queue, Requests requests, Map<TopicPartition, OffsetAndMetadata> commits) {
		List<String> sources = sourcesWithPlainCommits(queue, commits);
		if (sources.isEmpty()) {
			return false;
		}
		List<TargetTopic> targets = targetsOf(queue, sources);
		Collection<TopicState> states = requests.topics()
			.states(targets.stream().map(TargetTopic::name).toList())
			.values();
		boolean lacksTargets = states.stream().allMatch(TopicState::isAbsent) && targets.stream()
			.filter(queue.topics()::isNeededInAdvance)
			.limit(1)
			.anyMatch((target) -> wouldCreate(queue, requests, target.name()));
		String name = queue.settings().reportTopicOf(queue.group());
		TopicState reports = (name != null) ? requests.topics().state(name) : null;
		if (reports != null && reports.isAbsent()) {
			// The first formats have no reports, but their topics show them.
			return lacksTargets
					|| (wouldCreate(queue, requests, reports.name()) && areOfOthers(queue, requests, states));
		}
		if (reports == null || !isUsable(reports)) {
			return lacksTargets;
		}
		// Unless another queue may have written the reports, this one has run without
		// its topics.
		boolean isShared = reports.name().equals(queue.settings().reportTopic())
				|| commits.keySet().stream().anyMatch((partition) -> !sources.contains(partition.topic()));
		return (lacksTargets && isShared) || requests.topics()
			.offsets(List.of(new TopicPartition(reports.name(), ReportPartitions.STATUS)), OffsetSpec.latest())
			.containsValue(0L);
	}

	private static boolean isUsable(TopicState reports) {
		return reports.allows(AclOperation.READ) && reports.allows(AclOperation.WRITE)
				&& reports.partitions().size() > ReportPartitions.JOBS;
	}

	/**
	 * Whether the settings of all existing topics show that somebody else has created
	 * them. Every queue sets a policy and a size. One that also sets the replicas in sync
	 * would have created its side topic, too.
	 */
	private static boolean areOfOthers(Queue queue, Requests requests, Collection<TopicState> topics) {
		Map<String, Config> configs = requests.topics().configs(topics);
		SideTopics side = queue.topics().sideTopics();
		return topics.stream().filter((topic) -> !topic.isAbsent()).allMatch((topic) -> {
			Config config = configs.get(topic.name());
			return config != null && (!isSet(config, TopicConfig.CLEANUP_POLICY_CONFIG)
					|| !isSet(config, TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
					|| (side.areConfigured() && side.role(topic.name()).allowsSkipping()
							&& isSet(config, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)));
		});
	}

	private static boolean isSet(Config config, String name) {
		ConfigEntry entry = config.get(name);
		return entry != null && entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
	}

	/** The side and dead-letter topics of some sources. */
	private static List<TargetTopic> targetsOf(Queue queue, List<String> sources) {
		QueueTopics topics = queue.topics();
		List<TargetTopic> targets = new ArrayList<>();
		for (String source : sources) {
			topics.deadLettersOf(source)
				.forEach((name) -> targets.add(new TargetTopic(name, Destination.Kind.DEAD_LETTER, List.of(source))));
			if (topics.sideTopics().areConfigured()) {
				targets
					.add(new TargetTopic(topics.sideTopics().nameFor(source), Destination.Kind.SIDE, List.of(source)));
			}
		}
		return targets;
	}

	private static boolean wouldCreate(Queue queue, Requests requests, String topic) {
		return queue.topics().createsTargets() && requests.topics().mayCreate(topic);
	}

	private static QueueConfigurationException refusal(Queue queue, List<String> topics) {
		return new QueueConfigurationException(String.format(Locale.ROOT,
				"Queue '%s' has never run, and would continue from the offsets that a plain listener has left in group '%s' for %s. "
						+ "That listener ran the records of each partition in order. 'ordering' is not set, so the queue would run up to %d at once, in any order.",
				queue.id(), queue.group(), topics, queue.configuredLimits().maxInFlight()),
				String.format(Locale.ROOT,
						"Set ordering = \"key\" or \"partition\" on the queue to keep the order, or \"unordered\" if the code does not rely on it. "
								+ "The keys %s.ordering and kafka-queue.defaults.ordering do the same. If the code relies on one thread, also set maxInFlight to 1.",
						GroupChangeCheck.keyOf(queue)));
	}

}
