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
import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * One search for topics in which an earlier version, id or configuration of a queue has
 * left waiting records. {@link FormerTopics} then drains them.
 * <p>
 * A topic is a candidate if its name starts with that of a source, or if the group has
 * offsets in it. That proves nothing, so the headers of its records decide whether it
 * belongs to the queue. <em>Not thread-safe.</em>
 */
final class FormerTopicSearch {

	private final Queue queue;

	private final KafkaCluster cluster;

	private final TopicCatalog catalog;

	private final Map<TopicPartition, OffsetAndMetadata> commits;

	/** Topics in which the group has offsets. */
	private final Set<String> committed;

	/** Topics that have the default name of a side topic for any queue id. */
	private final Set<String> named = new HashSet<>();

	/**
	 * Topics whose name alone marks them as former topics of this queue, each with its
	 * source. They are the numbered retry topics and the park topic that an earlier
	 * version wrote for this queue id.
	 */
	private final Map<String, String> retired = new HashMap<>();

	FormerTopicSearch(Queue queue, TopicCatalog catalog, Map<TopicPartition, OffsetAndMetadata> commits) {
		this.queue = queue;
		this.cluster = queue.cluster();
		this.catalog = catalog;
		this.commits = commits;
		this.committed = commits.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
	}

	/**
	 * The topics that may be former topics of the given sources, and are not in use now.
	 */
	Set<String> candidates(Collection<String> sources) {
		Set<String> candidates = new HashSet<>(this.committed);
		NavigableSet<String> names = this.catalog.names(this.cluster);
		for (String source : sources) {
			for (String prefix : List.of(source + "-", source + ".", source + "_")) {
				for (String name : names.subSet(prefix, prefix + Character.MAX_VALUE)) {
					candidates.add(name);
					classifyName(source, name);
				}
			}
		}
		candidates.removeIf(this.catalog.usedBy(this.cluster, this.queue.group()));
		candidates.removeIf((name) -> isCurrent(name, names));
		// Empty topics are dropped if only their records could show that they belong to
		// the queue.
		this.catalog.emptyAmong(this.cluster, candidates.stream().filter((name) -> !isLikelyOwn(name)).toList())
			.forEach(candidates::remove);
		if (!this.named.containsAll(candidates)) {
			// Another listener of the group must keep its topic, whatever that holds.
			this.cluster.groups()
				.assigned(this.queue.group())
				.stream()
				.map(TopicPartition::topic)
				.filter((topic) -> !this.named.contains(topic))
				.forEach(candidates::remove);
		}
		return candidates;
	}

	/**
	 * Whether a topic is a current side or schedule topic of the queue. This goes by
	 * name, because a queue with a pattern lists the topics that it writes to only after
	 * its first assignment.
	 */
	private boolean isCurrent(String topic, Set<String> existing) {
		String source = this.queue.topics().role(topic).source();
		return existing.contains(source) && this.queue.topics().sideTopics().allFor(source).anyMatch(topic::equals);
	}

	private void classifyName(String source, String name) {
		Matcher defaultName = WriterLabel.SIDE_SUFFIX.matcher(name.substring(source.length()));
		if (defaultName.matches()) {
			this.named.add(name);
			if (defaultName.group(1).equals(QueueSettings.topicName("{id}", this.queue.id()))
					&& defaultName.group(2).matches("retry-[0-9]+|park")) {
				this.retired.put(name, source);
			}
		}
	}

	/** Whether name and commits alone suggest that a candidate belongs to the queue. */
	boolean isLikelyOwn(String topic) {
		return this.retired.containsKey(topic) || (this.named.contains(topic) && this.committed.contains(topic));
	}

	/**
	 * Reads some records of a candidate, and returns whether it is a side or a schedule
	 * topic, or nothing if it does not belong to the queue. Waits for the broker.
	 */
	Optional<TopicRole> roleOf(TopicState topic) {
		TopicSample sample = this.catalog.sample(this.cluster, topic).orElse(null);
		// The topic is empty, so only its name can decide.
		if (sample == null) {
			return Optional.ofNullable(this.retired.get(topic.name())).map(TopicRole::side);
		}
		boolean isNamed = this.named.contains(topic.name());
		boolean isCommitted = this.committed.contains(topic.name());
		// A topic that is not named like a side topic may hold dead letters or an
		// application's records, which must not run.
		if (!isNamed && !sample.isOnlyWaiting(isCommitted)) {
			return Optional.empty();
		}
		Predicate<TopicSample.Copy> isOwn = (copy) -> this.queue.topics().consumes(copy.source())
				&& copy.group().equals(this.queue.group());
		Optional<TopicSample.Copy> own = sample.copies().stream().filter(isOwn).findAny();
		// Groups may share a topic, and the sample may have missed the records of this
		// group.
		if (own.isEmpty() && (isCommitted || isLikelyOwn(topic.name()))
				&& sample.copies().stream().anyMatch((copy) -> this.queue.topics().consumes(copy.source()))) {
			own = TopicSample.findUncommitted(this.cluster, topic, this.commits, isOwn);
		}
		return own.map(TopicSample.Copy::role);
	}

}
