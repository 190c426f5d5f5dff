package io.queuestarter.internal.control.topics;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.CommandStore;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueTopics;

/**
 * Tells operators which nested topics can be deleted. If the topic pattern of the queue
 * {@code billing} matches {@code trips-audit-retry}, the side topic of another service (a
 * "neighbour"), then versions up to commit 3520198 create the nested topic {@code
 * trips-audit-retry-billing-retry} for it. Records that wait there run as usual, so a
 * topic is listed only once it is drained. <em>Confined to the survey</em>, the task that
 * checks the queue's topics.
 */
final class NestedTopics {

	private static final Logger LOGGER = LoggerFactory.getLogger(NestedTopics.class);

	/** The finding lists the rest once these are deleted. */
	private static final int MAX_LISTED = 100;

	private final Queue queue;

	private final TopicCatalog catalog;

	NestedTopics(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.catalog = catalog;
	}

	/**
	 * Returns a finding with the nested topics that can be deleted, if there are any.
	 * Waits for the broker.
	 */
	Optional<Finding> findDeletable() {
		if (!this.queue.topics().hasPattern() || !this.queue.topics().createsTargets()) {
			return Optional.empty();
		}
		try {
			List<String> drained = drained();
			return drained.isEmpty() ? Optional.empty() : Optional.of(Finding.of(Finding.Kind.TOPIC_DRAINED, null,
					this.queue.time().now(),
					"these topics belong to sources that look like topics of other queues, and no record waits in them: "
							+ String.join(", ", drained)
							+ ". Delete them once all services whose pattern matches them have this version:\n"
							+ this.queue.cluster().scripts().delete(String.join("|", drained))));
		}
		catch (QueueException ex) {
			LOGGER.debug("Queue '{}' does not know which nested topics are drained, and lists none", this.queue.id(),
					ex);
			return Optional.empty();
		}
	}

	/**
	 * The drained nested topics. Their sources are also derived from the names of this
	 * queue's side topics, because the neighbour's topic may be deleted already.
	 */
	private List<String> drained() {
		QueueTopics topics = this.queue.topics();
		Set<String> names = this.catalog.names(this.queue.cluster());
		Supplier<Map<String, Map<TopicPartition, OffsetAndMetadata>>> commits = SingletonSupplier
			.of(this::commitsByGroup)::obtain;
		return names.stream()
			.map((name) -> topics.role(name).source())
			.distinct()
			.filter(topics::consumes)
			.filter(topics::mayBeOfNeighbour)
			.flatMap((source) -> drainedOf(source, names, (name) -> isDrained(name, commits)))
			.limit(MAX_LISTED)
			.sorted()
			.toList();
	}

	/**
	 * The topics of one source that can be deleted. There are none while a record waits
	 * in its side or schedule topic, because that record may still move to any of the
	 * others.
	 */
	private Stream<String> drainedOf(String source, Set<String> names, Predicate<String> isDrained) {
		// A dead-letter topic with a fixed name serves all sources.
		List<String> shared = this.queue.lanes().deadLetterTopics("").toList();
		List<String> dead = this.queue.lanes()
			.deadLetterTopics(source)
			.filter((name) -> names.contains(name) && !shared.contains(name))
			.toList();
		List<String> waiting = this.queue.topics().sideTopics().allFor(source).filter(names::contains).toList();
		boolean isFinished = !(dead.isEmpty() && waiting.isEmpty()) && isOfNeighbour(source)
				&& waiting.stream().allMatch(isDrained);
		return isFinished ? Stream.concat(waiting.stream(), dead.stream().filter(isDrained)) : Stream.empty();
	}

	/**
	 * Whether a source is a neighbour's topic, which holds only copies that this queue
	 * skips. For an empty or deleted source, the name decides. A wrong guess does no
	 * harm, because the first record would create the queue's topics again.
	 */
	private boolean isOfNeighbour(String source) {
		TopicState topic = this.queue.cluster().topics().withDenialBackoff().state(source);
		if (topic.isDenied()) {
			return false;
		}
		return (topic.exists() ? sample(topic) : Optional.<TopicSample>empty())
			.map((sample) -> !sample.hasOthers() && sample.copies().stream().allMatch(this::isSkipped))
			.orElseGet(() -> this.queue.topics().isLikelyOfNeighbour(source));
	}

	private Optional<TopicSample> sample(TopicState topic) {
		return this.catalog.sample(this.queue.cluster(), topic);
	}

	/**
	 * Whether the queue skips a copy, because another group has made it of a record that
	 * the queue reads from its source anyway.
	 */
	private boolean isSkipped(TopicSample.Copy copy) {
		return !copy.group().equals(this.queue.group()) && this.queue.topics().isSubscribed(copy.source());
	}

	/**
	 * Whether every group that has written to the topic or reads it has committed its
	 * end. Writers commit nothing in a dead-letter topic, so such a topic must be empty.
	 */
	private boolean isDrained(String name, Supplier<Map<String, Map<TopicPartition, OffsetAndMetadata>>> commits) {
		TopicState topic = this.queue.cluster().topics().withDenialBackoff().state(name);
		if (!topic.allows(AclOperation.READ)) {
			return false;
		}
		Map<TopicPartition, Long> ends = TopicCatalog.ends(this.queue.cluster(), topic);
		if (ends.isEmpty()) {
			return true;
		}
		Set<String> groups = new HashSet<>(Set.of(this.queue.group()));
		sample(topic).ifPresent((sample) -> sample.copies().forEach((copy) -> groups.add(copy.group())));
		commits.get().forEach((group, offsets) -> {
			// A control group reads nothing; its commits only store commands.
			if (!group.endsWith(CommandStore.groupOf(""))
					&& !Collections.disjoint(offsets.keySet(), topic.partitions())) {
				groups.add(group);
			}
		});
		return groups.stream().allMatch((group) -> hasReached(commits.get().getOrDefault(group, Map.of()), ends));
	}

	private static boolean hasReached(Map<TopicPartition, OffsetAndMetadata> commits, Map<TopicPartition, Long> ends) {
		return ends.entrySet()
			.stream()
			.allMatch((end) -> commits.getOrDefault(end.getKey(), new OffsetAndMetadata(0)).offset() >= end.getValue());
	}

	private Map<String, Map<TopicPartition, OffsetAndMetadata>> commitsByGroup() {
		GroupAdmin groups = this.queue.cluster().groups().withDenialBackoff();
		Map<String, Supplier<Map<TopicPartition, OffsetAndMetadata>>> requests = groups.names()
			.stream()
			.collect(Collectors.toMap(Function.identity(), groups::requestCommits));
		Map<String, Map<TopicPartition, OffsetAndMetadata>> commits = new HashMap<>();
		requests.forEach((group, request) -> {
			try {
				commits.put(group, request.get());
			}
			catch (ClusterException ex) {
				// A denied group counts as having no commits, so the topics that it
				// wrote to do not count as drained.
				if (!ex.isDenied()) {
					throw ex;
				}
			}
		});
		return commits;
	}

}
