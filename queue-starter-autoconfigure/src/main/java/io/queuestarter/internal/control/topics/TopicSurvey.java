package io.queuestarter.internal.control.topics;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.UnreadableCommits;
import io.queuestarter.internal.control.commands.CommandStore;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.queue.QueueTopics;

/**
 * One check of a queue's topics and permissions. Of the "targets", the topics that the
 * queue writes to, it creates only the side and dead-letter topics that are needed in
 * advance, if the queue may create topics. Other targets, such as the schedule topic or a
 * topic that was deleted, are left until a record needs them.
 * <p>
 * It also finds the side and schedule topics that hold records, and collects missing
 * permissions, and findings on targets that are unusable or less safe than their source.
 * <em>Not thread-safe.</em>
 */
final class TopicSurvey {

	private static final String NOT_BROWSED = "dead letters cannot be counted, browsed, merged or purged";

	private static final String NOT_PROCESSED = "no record is processed";

	private static final String NOT_CHECKED = "the retention and other settings of topics are not checked";

	private final KafkaCluster cluster;

	private final QueueTopics topics;

	private final FormerTopics formerTopics;

	private final String group;

	private final List<TargetTopic> targets;

	private final Set<String> sources = new TreeSet<>();

	private final Map<String, TopicState> states = new HashMap<>();

	private final MissingGrants grants = new MissingGrants();

	private final List<Finding> findings = new ArrayList<>();

	private Optional<Map<TopicPartition, OffsetAndMetadata>> commits = Optional.empty();

	TopicSurvey(KafkaCluster cluster, QueueTopics topics, FormerTopics formerTopics, String group) {
		this.cluster = cluster;
		this.topics = topics;
		this.formerTopics = formerTopics;
		this.group = group;
		this.targets = new ArrayList<>(topics.targets());
	}

	/**
	 * Finds out which topics can be used, and creates those that are needed in advance.
	 * @throws ClusterException if the cluster does not answer
	 */
	void prepare() {
		this.sources.addAll(this.topics.sources());
		this.targets.forEach((target) -> this.sources.addAll(target.sources()));
		this.states.putAll(this.cluster.writtenTopics()
			.withDenialBackoff()
			.states(Stream.concat(this.sources.stream(), this.targets.stream().map(TargetTopic::name)).toList()));
		this.targets.removeIf(this::isUnneeded);
		this.targets.forEach(this::prepare);
	}

	/**
	 * Makes the queue read the topics in which its records wait. Follows
	 * {@link #prepare()}.
	 */
	void findRecords() {
		this.targets.forEach(this::checkPermissions);
		this.sources.forEach((source) -> checkSource(state(source)));
		this.commits = commitsOf(this.group, NOT_PROCESSED);
		this.commits.ifPresent((commits) -> {
			findWaitingRecords(commits.keySet());
			this.findings.addAll(this.formerTopics.check(commits, this.grants));
		});
	}

	/**
	 * Runs the checks that only lead to findings. Follows {@link #findRecords()}.
	 * @param readsCommands whether the queue is known to have the permission for its
	 * commands
	 */
	void advise(boolean readsCommands) {
		if (!readsCommands) {
			commitsOf(CommandStore.groupOf(this.group),
					"operators cannot pause or resume the queue, or act on records");
		}
		if (hasDeadLetters()) {
			commitsOf(Resolved.group(this.group), NOT_BROWSED).ifPresent(this::checkResolved);
		}
		compareWithSources();
	}

	/** The commits of the queue's group, unless they are denied. */
	Optional<Map<TopicPartition, OffsetAndMetadata>> commits() {
		return this.commits;
	}

	List<Finding> findings() {
		return this.findings;
	}

	boolean hasFoundProblems() {
		return !this.findings.isEmpty() || this.grants.isSerious();
	}

	MissingGrants grants() {
		return this.grants;
	}

	private TopicState state(String topic) {
		return Objects.requireNonNull(this.states.get(topic));
	}

	/**
	 * Whether a target is missing, and all its sources look like side topics of another
	 * service that the pattern has matched. Nobody should be asked to create such a
	 * target, or to grant permissions for it.
	 */
	private boolean isUnneeded(TargetTopic target) {
		return state(target.name()).description() == null && !this.topics.sideTopics().isRead(target.name())
				&& target.sources().stream().allMatch(this.topics::isLikelyOfNeighbour);
	}

	private boolean hasDeadLetters() {
		return this.targets.stream().anyMatch((target) -> target.kind() == Destination.Kind.DEAD_LETTER);
	}

	/** The sources of a target that exist, and that the application may describe. */
	private List<TopicState> visibleSources(TargetTopic target) {
		return target.sources().stream().map(this::state).filter((source) -> source.description() != null).toList();
	}

	/**
	 * Checks that an existing target is usable, or creates a missing target that is
	 * needed in advance and has a visible source. Then tells the queue whether it may use
	 * the target.
	 */
	private void prepare(TargetTopic target) {
		TopicState state = state(target.name());
		try {
			target.requireLegalName();
			if (!state.isDenied() && (state.exists()
					|| (this.topics.isNeededInAdvance(target) && !visibleSources(target).isEmpty()))) {
				state = target.ensure(state, this.cluster,
						this.topics.createsTargets() ? this.cluster.writtenTopics().withDenialBackoff() : null);
				this.states.put(target.name(), state);
			}
		}
		catch (QueueException ex) {
			if (ex.getCause() instanceof ClusterException cause && cause.isDenied()) {
				this.grants.needed(state, AclOperation.CREATE, target.consequence());
			}
			else {
				this.findings.add(Finding.of(Finding.Kind.TOPIC_UNUSABLE, target.name(), this.cluster.time().now(),
						target.consequence() + ": " + ex.getMessage()));
			}
		}
		this.topics.found(target, state);
	}

	/**
	 * Makes the queue read the side and schedule topics that hold records, because the
	 * instance that wrote them may have stopped. Topics with commits are read too,
	 * because only their reader keeps these commits from expiring.
	 */
	private void findWaitingRecords(Set<TopicPartition> committed) {
		List<TopicPartition> partitions = this.targets.stream()
			.filter((target) -> target.kind().isRead() && !this.topics.sideTopics().isRead(target.name()))
			.map((target) -> state(target.name()))
			.filter((topic) -> topic.allows(AclOperation.READ))
			.flatMap((topic) -> topic.partitions().stream())
			.toList();
		if (partitions.isEmpty()) {
			return;
		}

		Map<TopicPartition, LogSpan> spans = this.cluster.topics()
			.knownSpans(partitions, IsolationLevel.READ_UNCOMMITTED);
		Set<String> unknown = new TreeSet<>();
		for (TopicPartition partition : partitions) {
			LogSpan span = spans.get(partition);
			if (committed.contains(partition) || (span != null && span.size() > 0)) {
				this.topics.sideTopics().markForReading(partition.topic());
			}
			else if (span == null) {
				unknown.add(partition.topic());
			}
		}
		unknown.forEach(
				(topic) -> this.findings.add(Finding.of(Finding.Kind.STATE_UNKNOWN, topic, this.cluster.time().now(),
						"records may wait in this topic, but its leader does not answer; the queue keeps trying")));
	}

	/**
	 * Adds a finding for each dead-letter topic whose list of resolved letters is
	 * unreadable.
	 */
	private void checkResolved(Map<TopicPartition, OffsetAndMetadata> commits) {
		List<TopicState> letters = this.targets.stream()
			.filter((target) -> target.kind() == Destination.Kind.DEAD_LETTER)
			.map((target) -> state(target.name()))
			.toList();
		UnreadableCommits.find(letters, commits)
			.forEach((found) -> this.findings.add(Finding.of(Finding.Kind.STATE_UNREADABLE, found.topic(),
					this.cluster.time().now(), found.text(this.group, this.cluster.scripts()))));
	}

	/**
	 * Reads the commits of a group. If that is denied, notes the missing permission and
	 * returns nothing.
	 */
	private Optional<Map<TopicPartition, OffsetAndMetadata>> commitsOf(String name, String consequence) {
		try {
			return Optional.of(this.cluster.groups().withDenialBackoff().commits(name));
		}
		catch (ClusterException ex) {
			if (!ex.isDenied()) {
				throw ex;
			}
			this.grants.needed(ResourceType.GROUP, name, AclOperation.READ, consequence);
			return Optional.empty();
		}
	}

	private void checkSource(TopicState source) {
		if (!source.isAbsent()) {
			this.grants.needed(source, AclOperation.READ, NOT_PROCESSED);
			this.grants.optional(source, AclOperation.DESCRIBE_CONFIGS, NOT_CHECKED);
			if (hasDeadLetters()) {
				this.grants.optional(source, AclOperation.WRITE, "dead letters cannot be merged to their source topic");
			}
		}
	}

	private void checkPermissions(TargetTopic target) {
		TopicState topic = state(target.name());
		if (topic.isAbsent()) {
			return;
		}
		this.grants.needed(topic, AclOperation.WRITE, target.consequence());
		// The broker does not say whether a denied topic exists, so it may have to be
		// created too.
		if (topic.isDenied() && this.topics.createsTargets()) {
			this.grants.needed(topic, AclOperation.CREATE, target.consequence());
		}
		if (target.kind().isRead()) {
			this.grants.needed(topic, AclOperation.READ,
					"records that already wait in a side or schedule topic are not processed");
		}
		if (target.kind() == Destination.Kind.DEAD_LETTER) {
			this.grants.needed(topic, AclOperation.READ, NOT_BROWSED);
			this.grants.optional(topic, AclOperation.DELETE,
					"resolved dead letters are not deleted, neither with time nor by a purge");
		}
		this.grants.optional(topic, AclOperation.DESCRIBE_CONFIGS, NOT_CHECKED);
	}

	private void compareWithSources() {
		Map<String, Config> configs = this.cluster.topics().configs(this.states.values());
		for (TargetTopic target : this.targets) {
			TopicState topic = state(target.name());
			Config config = configs.get(target.name());
			if (config != null && TopicRetention.of(config).isCompacted()) {
				this.findings.add(Finding.of(Finding.Kind.TOPIC_UNUSABLE, target.name(), this.cluster.time().now(),
						target.consequence() + ": " + target.describeCompaction(this.cluster.scripts())));
			}
			String weakness = (topic.description() != null)
					? target.safety(visibleSources(target), configs).weakness(topic, config, this.cluster.scripts())
					: null;
			String text = Stream
				.of((weakness != null) ? target + " can lose or refuse records: " + weakness : null,
						(topic.description() != null) ? describeTooFewPartitions(target, topic) : null)
				.filter(Objects::nonNull)
				.collect(Collectors.joining("\n"));
			if (!text.isEmpty()) {
				this.findings.add(Finding.of(Finding.Kind.TOPIC_WEAK, target.name(), this.cluster.time().now(), text));
			}
		}
	}

	private @Nullable String describeTooFewPartitions(TargetTopic target, TopicState topic) {
		String cost = (target.kind() == Destination.Kind.SIDE) ? this.topics.costOfFewSidePartitions() : null;
		int wanted = visibleSources(target).stream().mapToInt((source) -> source.partitions().size()).max().orElse(0);
		return (cost != null && topic.partitions().size() < wanted)
				? target + " has fewer partitions than its source, so " + cost + ". Add some:\n"
						+ this.cluster.scripts().addPartitions(target.name(), wanted)
				: null;
	}

}
