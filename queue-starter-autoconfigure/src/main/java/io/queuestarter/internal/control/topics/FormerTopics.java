package io.queuestarter.internal.control.topics;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds and drains topics that a queue no longer writes to, so that the records waiting
 * there still run. These are the retry and park topics of format version 1, and the side
 * and schedule topics of an earlier id or name. A finding tells operators when such a
 * topic can be deleted. <em>Confined to the survey</em>, the task that checks the queue's
 * topics, except {@link #searchSoon()}.
 */
final class FormerTopics {

	private static final Logger LOGGER = LoggerFactory.getLogger(FormerTopics.class);

	/**
	 * For this long after startup or {@link #searchSoon()}, every check searches. An
	 * instance that left the group may have left a topic behind, which the brokers list
	 * only a little later.
	 */
	private static final long EAGER_SEARCH_NANOS = TimeUnit.MINUTES.toNanos(1);

	/**
	 * Time between searches otherwise. It is long, because a search lists all topics of
	 * the cluster.
	 */
	private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

	private static final String NOT_READ = "records that wait in topics of an earlier version or id are not processed";

	private final Queue queue;

	private final TopicCatalog catalog;

	private final Map<String, TopicRole> found = new HashMap<>();

	/** Former topics with unprocessed records. */
	private final Set<String> draining = new HashSet<>();

	/**
	 * Former topics without records. If records appear later, the topic is examined
	 * again, because somebody else may have written them.
	 */
	private final Set<String> empty = new HashSet<>();

	private Set<String> listed = Set.of();

	/** Volatile; when a search was last requested. */
	private volatile long searchRequestedNanos;

	private long searchedNanos;

	FormerTopics(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.catalog = catalog;
		this.searchRequestedNanos = queue.time().nanoTime();
		this.searchedNanos = queue.time().nanoTime() - SEARCH_INTERVAL_NANOS;
	}

	/** Makes the checks of the next minute search for more former topics. */
	void searchSoon() {
		this.searchRequestedNanos = this.queue.time().nanoTime();
	}

	boolean isDraining() {
		return !this.draining.isEmpty();
	}

	/**
	 * Searches for former topics if that is due, and makes the queue read those that hold
	 * records.
	 * @param commits commits of the queue's group
	 * @param grants receives missing permissions
	 * @return findings on topics that can be deleted, or could not be checked
	 */
	List<Finding> check(Map<TopicPartition, OffsetAndMetadata> commits, MissingGrants grants) {
		long now = this.queue.time().nanoTime();
		FormerTopicSearch search = new FormerTopicSearch(this.queue, this.catalog, commits);
		Set<String> names = new HashSet<>(this.found.keySet());
		boolean searches = now - this.searchRequestedNanos < EAGER_SEARCH_NANOS
				|| now - this.searchedNanos >= SEARCH_INTERVAL_NANOS;
		this.listed = searches ? this.catalog.names(this.queue.cluster()) : Set.of();
		if (searches) {
			names.addAll(search.candidates(this.queue.topics().sources()));
		}
		List<Finding> findings = new ArrayList<>();
		for (TopicState topic : new TreeMap<>(this.queue.cluster().topics().withDenialBackoff().states(names))
			.values()) {
			try {
				if (checkReadable(topic, search, grants)) {
					Optional.ofNullable(this.found.get(topic.name()))
						.or(() -> search.roleOf(topic))
						.flatMap((role) -> drain(topic, role, commits))
						.ifPresent(findings::add);
				}
			}
			catch (QueueException ex) {
				searchSoon();
				findings.add(Finding.of(Finding.Kind.STATE_UNKNOWN, topic.name(), this.queue.time().now(),
						"records may wait in this topic; the queue keeps trying. " + ex.getMessage()));
			}
		}

		this.searchedNanos = searches ? now : this.searchedNanos;
		return findings;
	}

	/** The cluster's topics if the last check has listed them, otherwise none. */
	Set<String> listed() {
		return this.listed;
	}

	/**
	 * Whether a topic may be read. If not, the queue stops reading it. The missing
	 * permission is reported if records probably wait there; otherwise the topic is
	 * forgotten.
	 */
	private boolean checkReadable(TopicState topic, FormerTopicSearch search, MissingGrants grants) {
		String name = topic.name();
		if (topic.allows(AclOperation.READ)) {
			return true;
		}
		TopicRole role = this.found.get(name);
		if (role != null) {
			this.queue.topics().sideTopics().registerFormer(name, role, false);
		}
		if (!topic.isAbsent() && (this.draining.contains(name) || search.isLikelyOwn(name))) {
			grants.needed(topic, AclOperation.READ, NOT_READ);
			searchSoon();
		}
		else {
			this.found.remove(name);
			this.draining.remove(name);
		}
		return false;
	}

	/**
	 * Makes the queue read a former topic, and returns a finding once all its records are
	 * processed. Even then, the topic is read for as long as it holds records. Otherwise
	 * its commits would expire, and the records would run again.
	 */
	private Optional<Finding> drain(TopicState topic, TopicRole role, Map<TopicPartition, OffsetAndMetadata> commits) {
		String name = topic.name();
		Map<TopicPartition, Long> ends = TopicCatalog.ends(this.queue.cluster(), topic);
		if (ends.isEmpty()) {
			this.empty.add(name);
		}
		else if (this.empty.remove(name)) {
			this.found.remove(name);
			searchSoon();
			return Optional.empty();
		}
		this.found.put(name, role);
		this.queue.topics().sideTopics().deny(name, false);
		this.queue.topics().sideTopics().registerFormer(name, role, !ends.isEmpty());
		commits.forEach((partition, commit) -> ends.remove(partition, commit.offset()));
		if (!ends.isEmpty()) {
			if (this.draining.add(name)) {
				LOGGER.info(
						"Queue '{}' processes the records that an earlier version or id left in '{}'; "
								+ "the finding TOPIC_DRAINED will say when the topic can be deleted",
						this.queue.id(), name);
			}
			return Optional.empty();
		}
		this.draining.remove(name);
		return Optional.of(Finding.of(Finding.Kind.TOPIC_DRAINED, name, this.queue.time().now(),
				"this instance does not write to this topic, and none of the queue's records waits there. "
						+ "Delete it once all instances have this version and queue id, unless another group uses it:\n"
						+ this.queue.cluster().scripts().delete(name)));
	}

}
