package io.queuestarter.internal.spring.letters;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds the earlier dead-letter topics of a queue in which its dead-letter listener has
 * unread letters. The listener's group has offsets there, but so it has in the topics of
 * other listeners that share it. So the first unread letter that is marked for the group
 * decides whose topic it is. <em>Consumer thread only.</em>
 */
final class FormerLetterTopics {

	private static final Logger LOGGER = LoggerFactory.getLogger(FormerLetterTopics.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	private static final Duration INTERVAL = Duration.ofSeconds(30);

	/** For this long, instances of the former deployment may still write letters. */
	private static final Duration DEPLOYMENT = Duration.ofMinutes(15);

	private final Queue sourceQueue;

	private final Predicate<DeadLetter> isForListener;

	private final long startNanos;

	private final Set<String> found = new HashSet<>();

	private final Set<String> ofOthers = new HashSet<>();

	/** Where the scans continue. */
	private final Map<TopicPartition, Long> next = new HashMap<>();

	private long dueNanos;

	private boolean isDone;

	FormerLetterTopics(Queue sourceQueue, Predicate<DeadLetter> isForListener) {
		this.sourceQueue = sourceQueue;
		this.isForListener = isForListener;
		this.startNanos = sourceQueue.time().nanoTime();
		this.dueNanos = this.startNanos;
	}

	boolean isDue() {
		return !this.isDone && this.sourceQueue.time().nanoTime() - this.dueNanos >= 0;
	}

	/**
	 * Returns the topics that are found so far. Waits for the broker.
	 * @param subscribed the topics that the listener reads already
	 */
	Set<String> search(Set<String> subscribed) {
		try {
			Map<TopicPartition, OffsetAndMetadata> commits = this.sourceQueue.cluster()
				.groups()
				.withDenialBackoff()
				.withTimeout(TIMEOUT)
				.commits(Objects.requireNonNull(this.sourceQueue.copyWriter().listenerGroup()));
			List<String> candidates = commits.keySet()
				.stream()
				.map(TopicPartition::topic)
				.filter((topic) -> !subscribed.contains(topic) && !this.ofOthers.contains(topic))
				.distinct()
				.toList();
			this.isDone = candidates.isEmpty() || (scan(candidates, commits)
					&& this.sourceQueue.time().nanoTime() - this.startNanos > DEPLOYMENT.toNanos());
		}
		catch (QueueException ex) {
			this.isDone = ex instanceof ClusterException cause && cause.isUnsupported();
			LOGGER.debug("The earlier dead-letter topics of queue '{}' are unknown", this.sourceQueue.id(), ex);
		}
		this.dueNanos = this.sourceQueue.time().nanoTime() + INTERVAL.toNanos();
		return this.found;
	}

	/** Returns whether it has seen all unread records. */
	private boolean scan(List<String> topics, Map<TopicPartition, OffsetAndMetadata> commits) {
		TopicAdmin admin = this.sourceQueue.cluster().topics().withDenialBackoff().withTimeout(TIMEOUT);
		List<TopicPartition> partitions = TopicState.visiblePartitionsOf(admin.readable(topics));
		Map<TopicPartition, Long> ends = new HashMap<>();
		admin.spans(partitions).forEach((partition, span) -> {
			OffsetAndMetadata commit = commits.get(partition);
			long from = Math.max(span.start(), (commit != null) ? commit.offset() : 0);
			if (this.next.merge(partition, from, Math::max) < span.end()) {
				ends.put(partition, span.end());
			}
		});
		if (ends.isEmpty()) {
			return true;
		}
		try (LetterScanner scanner = LetterScanner.openRecurring(this.sourceQueue.cluster())) {
			Scan scan = scanner.scan(LogSpan.between(this.next, ends), TIMEOUT, (letter) -> {
				classify(letter);
				return !ends.keySet().stream().allMatch(this::isDecided);
			});
			this.next.putAll(scan.next());
			return scan.stoppedBy() != StoppedBy.TIMEOUT;
		}
	}

	private void classify(DeadLetter letter) {
		if (!isDecided(letter.partition()) && FirstOffsets.isMarkedFor(this.sourceQueue, letter)) {
			(this.isForListener.test(letter) ? this.found : this.ofOthers).add(letter.partition().topic());
		}
	}

	private boolean isDecided(TopicPartition partition) {
		return this.found.contains(partition.topic()) || this.ofOthers.contains(partition.topic());
	}

}
