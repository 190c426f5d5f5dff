package io.queuestarter.internal.control.topics;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.deadletter.WriterLabel;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * One search for {@link FormerTopics}. Names and commits suggest topics; their records
 * decide. <em>Not thread-safe.</em>
 */
final class FormerTopicSearch {

	private final Queue queue;

	private final KafkaCluster cluster;

	private final TopicCatalog catalog;

	private final Map<TopicPartition, OffsetAndMetadata> commits;

	/** Topics in which the group has offsets. */
	private final Set<String> committed;

	/** Topics with a default or configured name. */
	private final Set<String> named = new HashSet<>();

	/**
	 * Those of them that no current version writes for this queue id, with their source.
	 */
	private final Map<String, String> retired = new HashMap<>();

	FormerTopicSearch(Queue queue, TopicCatalog catalog, Map<TopicPartition, OffsetAndMetadata> commits) {
		this.queue = queue;
		this.cluster = queue.cluster();
		this.catalog = catalog;
		this.commits = commits;
		this.committed = commits.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
	}

	/** Topics that are worth a look. */
	Set<String> candidates(Collection<String> sources) {
		Set<String> candidates = new HashSet<>(this.committed);
		NavigableSet<String> names = this.catalog.names(this.cluster);
		for (String source : sources) {
			for (String start : List.of(source + "-", source + ".", source + "_")) {
				for (String name : names.subSet(start, start + Character.MAX_VALUE)) {
					candidates.add(name);
					note(source, name);
				}
			}
			this.queue.settings()
				.retry()
				.formerTopics()
				.forEach((name) -> this.retired.put(name.replace("{topic}", source), source));
		}
		this.named.addAll(this.retired.keySet());
		candidates.addAll(this.named);
		candidates.removeIf(this.catalog.usedBy(this.cluster, this.queue.group()));
		candidates.removeIf((name) -> isCurrent(name, names));
		// Only its records could show that such a topic is the queue's.
		this.catalog.emptyAmong(this.cluster, candidates.stream().filter((name) -> !isLikely(name)).toList())
			.forEach(candidates::remove);
		if (!this.named.containsAll(candidates)) {
			// Another listener of the group must keep its topic, whatever that holds.
			this.cluster.groups()
				.members(this.queue.group())
				.stream()
				.flatMap((member) -> member.assignment().topicPartitions().stream())
				.map(TopicPartition::topic)
				.filter((topic) -> !this.named.contains(topic))
				.forEach(candidates::remove);
		}
		return candidates;
	}

	/** A queue with a pattern knows its targets only after its first assignment. */
	private boolean isCurrent(String topic, Set<String> existing) {
		String source = this.queue.topics().role(topic).source();
		return existing.contains(source) && this.queue.topics().sideTopics().allFor(source).anyMatch(topic::equals);
	}

	private void note(String source, String name) {
		Matcher usual = WriterLabel.SIDE_SUFFIX.matcher(name.substring(source.length()));
		if (usual.matches()) {
			this.named.add(name);
			if (usual.group(1).equals(QueueSettings.topicName("{id}", this.queue.id()))
					&& usual.group(2).matches("retry-[0-9]+|park")) {
				this.retired.put(name, source);
			}
		}
	}

	/** Whether a candidate is probably the queue's, although it cannot be read. */
	boolean isLikely(String topic) {
		return this.retired.containsKey(topic) || (this.named.contains(topic) && this.committed.contains(topic));
	}

	/** The role of a candidate, or nothing if it is not the queue's. Blocks. */
	Optional<TopicRole> roleOf(TopicState topic) {
		TopicSample sample = this.catalog.sample(this.cluster, topic).orElse(null);
		if (sample == null) {
			return Optional.ofNullable(this.retired.get(topic.name())).map(TopicRole::side);
		}
		boolean isNamed = this.named.contains(topic.name());
		boolean isCommitted = this.committed.contains(topic.name());
		if (!isNamed && !sample.isOnlyWaiting(isCommitted)) {
			return Optional.empty();
		}
		Predicate<TopicSample.Copy> isOwn = (copy) -> this.queue.topics().consumes(copy.source())
				&& copy.group().equals(this.queue.group());
		Optional<TopicSample.Copy> own = sample.copies().stream().filter(isOwn).findAny();
		// Groups may share a topic, and the sample may have missed this one's records.
		if (own.isEmpty() && isLikely(topic.name())
				&& sample.copies().stream().anyMatch((copy) -> this.queue.topics().consumes(copy.source()))) {
			own = TopicSample.findUncommitted(this.cluster, topic, this.commits, isOwn);
		}
		return own.map(TopicSample.Copy::role);
	}

}
