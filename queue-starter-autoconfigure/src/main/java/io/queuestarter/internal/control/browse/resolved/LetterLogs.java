package io.queuestarter.internal.control.browse.resolved;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * Reads the current state of the dead-letter partitions of several queues: their start
 * and end offsets, and which letters are resolved. The queues share the requests to the
 * brokers, but a problem with one queue's topics or commits fails only that queue.
 * <em>Not thread-safe.</em>
 */
public final class LetterLogs {

	/**
	 * These requests get at least this long, so that a search with a short timeout
	 * returns a partial result instead of failing.
	 */
	private static final Duration MIN_TIMEOUT = Duration.ofSeconds(4);

	private final TopicAdmin admin;

	private final Duration timeout;

	private final Map<String, TopicState> topics;

	private final Map<TopicPartition, LogSpan> spans;

	/**
	 * Requests for the commits that store the resolved letters, by the consumer group of
	 * the queue.
	 */
	private final Map<String, Supplier<Map<TopicPartition, OffsetAndMetadata>>> commits = new HashMap<>();

	/**
	 * Asks the brokers.
	 * @param isQuiet whether this is a background count, which leaves out requests that
	 * were denied recently, and reads no commits for a queue whose topics are empty
	 */
	public LetterLogs(ReadAccess access, Collection<LetterSource> sources, Duration requestedTimeout, boolean isQuiet) {
		KafkaCluster cluster = access.cluster();
		Duration timeout = Collections.max(List.of(requestedTimeout, MIN_TIMEOUT));
		this.timeout = timeout;
		this.admin = (isQuiet ? cluster.topics().withDenialBackoff() : cluster.topics()).withTimeout(timeout);
		// Topic ids are read first. If a topic is created again meanwhile, its new id
		// must not be paired with the old offsets.
		this.topics = this.admin.states(sources.stream().flatMap((source) -> source.topics().stream()).toList());
		List<TopicPartition> partitions = TopicState.visiblePartitionsOf(this.topics.values());
		// Only half of the timeout, so that a partition without a leader leaves time for
		// the others.
		this.spans = this.admin.withTimeout(timeout.dividedBy(2)).knownSpans(partitions, access.isolation());
		Set<String> filled = this.spans.entrySet()
			.stream()
			.filter((span) -> span.getValue().size() > 0)
			.map((span) -> span.getKey().topic())
			.collect(Collectors.toSet());
		// Commits are read last, so that letters which are merged meanwhile do not count
		// as unresolved.
		GroupAdmin groups = (isQuiet ? cluster.groups().withDenialBackoff() : cluster.groups()).withTimeout(timeout);
		for (LetterSource source : sources) {
			if (!source.topics().isEmpty() && isReadable(source)
					&& (!isQuiet || !Collections.disjoint(filled, source.topics()))) {
				this.commits.computeIfAbsent(source.group(), (group) -> groups.requestCommits(Resolved.group(group)));
			}
		}
	}

	/**
	 * The partitions of one queue.
	 * @throws QueueException if anything about them is unknown
	 */
	public Map<TopicPartition, LetterLog> of(LetterSource source, Supplier<LetterScanner> scanner) {
		List<TopicState> own = source.topics()
			.stream()
			.map((topic) -> Objects.requireNonNull(this.topics.get(topic)))
			.toList();
		own.forEach((topic) -> topic.require(AclOperation.READ));
		Map<TopicPartition, OffsetAndMetadata> stored = this.commits.getOrDefault(source.group(), HashMap::new).get();
		stored.keySet()
			.removeIf(
					(partition) -> !source.topics().contains(partition.topic()) || !this.spans.containsKey(partition));
		UnreadableCommits.requireReadable(source, own, stored);
		Map<TopicPartition, OffsetRanges> noted = ResolvedNotes.read(source, stored, scanner, this.timeout);
		Map<TopicPartition, LetterLog> logs = new HashMap<>();
		Deadline deadline = new Deadline(this.timeout, source.cluster().time()::nanoTime);
		for (TopicState topic : own) {
			for (TopicPartition partition : topic.partitions()) {
				LogSpan span = span(partition);
				OffsetAndMetadata commit = stored.get(partition);
				// A job may have resolved letters that came after the end was read.
				long end = (commit != null && commit.offset() > span.end())
						? this.admin.offsets(List.of(partition), OffsetSpec.latest()).getOrDefault(partition, 0L)
						: span.end();
				Resolved resolved = Resolved.counts(commit, end) ? Resolved.of(commit, noted.get(partition), end)
						: ResolvedBackup.of(source)
							.restore(source, partition, PartitionStamp.of(topic.identity(), partition.partition()),
									span, deadline.remaining());
				logs.put(partition, new LetterLog(Objects.requireNonNull(topic.id()), span, resolved));
			}
		}
		return logs;
	}

	/**
	 * Whether the topics of a queue may be read. If not, its commits are not requested.
	 * Nobody would read the answer, so a denial would go unnoticed and be repeated at
	 * each count.
	 */
	private boolean isReadable(LetterSource source) {
		return source.topics()
			.stream()
			.map((topic) -> Objects.requireNonNull(this.topics.get(topic)))
			.allMatch((topic) -> !topic.isDenied() && (!topic.exists() || topic.allows(AclOperation.READ)));
	}

	private LogSpan span(TopicPartition partition) {
		LogSpan span = this.spans.get(partition);
		if (span == null) {
			throw new BrowseException("Could not read the offsets of '" + partition + "': its leader did not answer",
					null);
		}
		return span;
	}

}
