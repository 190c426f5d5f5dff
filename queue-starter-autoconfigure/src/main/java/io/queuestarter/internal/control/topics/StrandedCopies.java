package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Counts the copies that a change has left behind in side and schedule topics, and
 * reports them. The writer of a copy decides the finding:
 * <ul>
 * <li>{@code GROUP_STOPPED}: another group, which has no member, as after a renaming. Its
 * copies do not run, because they may belong to another service.</li>
 * <li>{@code SOURCE_REMOVED}: this group, for a source that it no longer reads. They do
 * not run, because the handler may no longer understand them.</li>
 * <li>{@code SOURCE_RESET}: this group, before somebody reset the source's offsets past
 * their originals. They still run.</li>
 * </ul>
 * <em>Confined to the survey</em>, the task that checks the queue's topics, except
 * {@link #startsFrom}.
 */
final class StrandedCopies {

	private static final String CHECK = "stranded copies";

	private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(5);

	/** Checks that take over a second may use about a fifth of the time. */
	private static final int INTERVAL_FACTOR = 5;

	/** For this long after startup, instances of the former deployment may still run. */
	private static final long DEPLOYMENT_MILLIS = TimeUnit.MINUTES.toMillis(5);

	private static final int MAX_RECORDS = 100_000;

	private final Queue queue;

	private final TopicCatalog catalog;

	private final long startMillis;

	/** The topics and groups to check, each until none of its copies is left. */
	private final Set<Writer> suspects = new LinkedHashSet<>();

	/**
	 * Source offsets that may come from a reset, while copies of earlier records wait.
	 */
	private final Map<TopicPartition, Long> resets = new ConcurrentHashMap<>();

	private final Set<String> seenSources = new HashSet<>();

	private List<Finding> findings = List.of();

	private long nextNanos;

	private boolean hasFailed;

	StrandedCopies(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.catalog = catalog;
		this.startMillis = queue.time().now().toEpochMilli();
		this.nextNanos = queue.time().nanoTime();
	}

	/**
	 * Notes the commits of newly assigned partitions, and returns whether any may come
	 * from a reset. After one by Kafka's tools, the queue's own commits lack a leader
	 * epoch until it has read a record, so the next owner reports it, too.
	 * @param known the partitions whose offsets are known to be reset or lost
	 */
	boolean startsFrom(Map<TopicPartition, OffsetAndMetadata> commits, Set<TopicPartition> known) {
		commits.forEach((partition, commit) -> {
			if (commit != null && commit.offset() > 0 && this.queue.topics().isSource(partition.topic())
					&& (known.contains(partition) || hasReadNothing(commit))) {
				this.resets.put(partition, commit.offset());
			}
		});
		return !Collections.disjoint(this.resets.keySet(), commits.keySet());
	}

	private static boolean hasReadNothing(OffsetAndMetadata commit) {
		return commit.leaderEpoch().isEmpty() && AckedSetCodec.decode(commit.offset(), commit.metadata())
			.filter((set) -> set.settled().isEmpty())
			.isPresent();
	}

	boolean hasFailed() {
		return this.hasFailed;
	}

	/** Whether the next check should follow soon. */
	boolean isUrgent() {
		return this.hasFailed || this.suspects.stream().anyMatch(this::isOwn);
	}

	/**
	 * Runs the check if it is due. Waits for the broker.
	 * @param commits those of the queue's group
	 * @param listed the cluster's topics if this survey has listed them, otherwise none
	 */
	void check(Map<TopicPartition, OffsetAndMetadata> commits, Set<String> listed) {
		long start = this.queue.time().nanoTime();
		try {
			suspectOtherGroups();
			suspectRemovedSources(commits.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()),
					listed);
			if (start - this.nextNanos < 0) {
				return;
			}
			List<Finding> found = findResets();
			List.copyOf(this.suspects)
				.forEach((writer) -> (isOwn(writer) ? findRemoved(writer) : findStopped(writer)).ifPresent(found::add));
			this.findings = found;
			this.queue.findings().report(CHECK, found);
			this.nextNanos = start
					+ INTERVAL_FACTOR * (this.queue.time().nanoTime() - start - TimeUnit.SECONDS.toNanos(1));
			this.hasFailed = false;
		}
		catch (QueueException ex) {
			// One failure is normal for a topic that was just created.
			if (this.hasFailed) {
				this.queue.findings()
					.reportFailedCheck(CHECK,
							"side and schedule topics could not be checked for records that were left behind", ex);
			}
			this.hasFailed = true;
		}
	}

	/** Only a topic that has records at its first check can be inherited. */
	private void suspectOtherGroups() {
		SideTopics side = this.queue.topics().sideTopics();
		for (String source : this.queue.topics().sources()) {
			if (!this.seenSources.contains(source)) {
				side.allFor(source)
					.filter(side::isRead)
					.flatMap(this::writersOf)
					.filter((writer) -> !isOwn(writer))
					.forEach(this.suspects::add);
				this.seenSources.add(source);
			}
		}
	}

	/**
	 * Samples unused topics that are named like side topics, if the group has commits in
	 * them or their source. Commits expire, and vanish with their topic, so it also
	 * samples those with the queue's own names. These may be many, and so wait for the
	 * end of the deployment unless their source is gone.
	 */
	private void suspectRemovedSources(Set<String> committed, Set<String> listed) {
		Predicate<String> isUsed = this.catalog.usedBy(this.queue.cluster(), this.queue.group());
		boolean isDeployed = this.queue.time().now().toEpochMilli() > this.startMillis + DEPLOYMENT_MILLIS;
		SideTopics ownNames = new SideTopics(this.queue.settings().retry().sideTopic(), (source) -> true);
		for (String topic : listed) {
			String named = ownNames.role(topic).source();
			Predicate<String> isSource = (source) -> !source.equals(topic)
					&& (source.equals(named) || (topic.startsWith(source)
							&& WriterLabel.SIDE_SUFFIX.matcher(topic.substring(source.length())).matches()));
			boolean mayBeOwn = committed.contains(topic)
					|| (!named.equals(topic) && (isDeployed || !listed.contains(named)))
					|| committed.stream().anyMatch(isSource.and(isUsed.negate()));
			if (mayBeOwn && !isUsed.test(topic)
					&& (!named.equals(topic) || WriterLabel.SIDE_SUFFIX.matcher(topic).find())) {
				// In a shared topic, the sample may have missed the copies of this group.
				writersOf(topic)
					.filter((writer) -> isSource.test(writer.source()) && (isOwn(writer) || committed.contains(topic)))
					.forEach((writer) -> this.suspects.add(new Writer(topic, this.queue.group(), writer.source())));
			}
		}
	}

	private Optional<Finding> findRemoved(Writer writer) {
		KafkaCluster cluster = this.queue.cluster();
		boolean isDeleted = !this.catalog.names(cluster).contains(writer.source());
		if (this.catalog.isRead(cluster, writer.group(), writer.topic())
				|| (!isDeleted && this.catalog.usedBy(cluster, writer.group()).test(writer.source()))) {
			this.suspects.remove(writer);
			return Optional.empty();
		}
		List<String> assigned = cluster.groups().assigned(writer.group()).stream().map(TopicPartition::topic).toList();
		// In a rebalance, it is unknown what the group reads.
		if (assigned.isEmpty()) {
			return this.findings.stream().filter((earlier) -> writer.topic().equals(earlier.topic())).findAny();
		}
		// Other members may have other settings or queues. The next search asks again.
		if (assigned.contains(writer.source()) || assigned.contains(writer.topic())) {
			this.suspects.remove(writer);
			return Optional.empty();
		}
		Optional<String> waiting = count(writer, true, (copy) -> true);
		if (waiting.isEmpty() && this.suspects.contains(writer)) {
			throw new QueueException("'" + writer.topic() + "' could not be read in time", null);
		}
		return waiting.map((count) -> finding(Finding.Kind.SOURCE_REMOVED, writer, count
				+ " records wait in this topic and do not run, because the group no longer reads their source. "
				+ (isDeleted ? "If it is deleted, create it again. " : "") + "Add '" + writer.source()
				+ "' to a queue of the group until they have run. To drop them, unless another group uses the topic:\n"
				+ cluster.scripts().delete(writer.topic())));
	}

	private Optional<Finding> findStopped(Writer writer) {
		GroupAdmin groups = this.queue.cluster().groups().withDenialBackoff();
		// The list has only groups that this application may see. Checking it first
		// avoids a denied request, which the broker would log.
		boolean isVisible = groups.names().contains(writer.group());
		if (isVisible && !groups.members(writer.group()).isEmpty()) {
			return Optional.empty();
		}
		String group = Text.printable(writer.group());
		return (isVisible ? count(writer, true, (copy) -> true) : countNotDue(writer))
			.map((count) -> finding(Finding.Kind.GROUP_STOPPED, writer, count + " records wait for group '" + group
					+ "', which " + (isVisible ? "has no member" : "is deleted or hidden from this application")
					+ ". Group '" + this.queue.group()
					+ "' runs them only if it has read them from the source itself. If the group was renamed, run a queue with the old name until they are done; it also runs new records a second time."
					+ (isVisible ? " To drop them:\n" + this.queue.cluster().scripts().resetToEnd(group, writer.topic())
							: "")));
	}

	/**
	 * Without the commits of a group, only the due time shows that a record waits. A
	 * group that still writes has not stopped.
	 */
	private Optional<String> countNotDue(Writer writer) {
		Set<Origin> records = new HashSet<>();
		return count(writer, false, (copy) -> {
			if (copy.timestamp() > this.startMillis + DEPLOYMENT_MILLIS) {
				this.suspects.remove(writer);
			}
			return records.size() < MAX_RECORDS && Schedule.dueMillis(copy, this.queue.time()) > this.startMillis
					&& records.add(Origin.ofCopy(copy));
		}).filter((count) -> this.suspects.contains(writer));
	}

	private List<Finding> findResets() {
		Map<TopicPartition, Long> known = new HashMap<>(this.resets);
		known.keySet()
			.retainAll(this.queue.partitions().stream().map(PartitionView::partition).collect(Collectors.toSet()));
		List<Finding> found = new ArrayList<>();
		boolean isOpen = false;
		for (TopicState topic : CopyScanner.filledTopics(this.queue,
				known.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()))) {
			Writer writer = new Writer(topic.name(), this.queue.group(),
					this.queue.topics().role(topic.name()).source());
			String sourceId = Origin.shortId(state(writer.source()).identity());
			this.suspects.add(writer);
			count(writer, true, (copy) -> {
				Origin origin = Origin.ofCopy(copy);
				if (this.queue.settings().properties().isOrdered()
						&& HeaderHistory.number(copy, HeaderHistory.MERGES) > 0) {
					// RepeatedMerges reports these.
					return false;
				}
				// Commits also look like resets on a mirror, or without leader epochs.
				return copy.leaderEpoch().isPresent() && !origin.isFromOtherTopicThan(sourceId)
						&& origin.offset() < known.getOrDefault(origin.topicPartition(), 0L);
			}).ifPresent((count) -> found.add(finding(Finding.Kind.SOURCE_RESET, writer, count
					+ " moved records still run, although the offsets of their source were reset. "
					+ "Each instance counts those of its own partitions. Act only if you meant to drop them: stop all instances, and run this command, which also drops newer records in this topic.\n"
					+ this.queue.cluster().scripts().resetToEnd(writer.group(), writer.topic()))));
			isOpen |= this.suspects.remove(writer);
		}
		if (!isOpen) {
			known.forEach(this.resets::remove);
		}
		return found;
	}

	/**
	 * Counts the unsettled copies of a writer that pass a test. If there is certainly
	 * none, the writer is no longer a suspect.
	 */
	private Optional<String> count(Writer writer, boolean hasCommits, Predicate<ConsumerRecord<byte[], byte[]>> test) {
		KafkaCluster cluster = this.queue.cluster();
		TopicState topic = state(writer.topic());
		LongAdder count = new LongAdder();
		try (CopyScanner scanner = CopyScanner.recurring(cluster, SCAN_TIMEOUT)) {
			if (topic.allows(AclOperation.READ)) {
				scanner.read(topic.partitions(), writer.group(),
						hasCommits ? cluster.groups().commits(writer.group()) : Map.of(),
						(copy) -> count.add(test.test(copy) ? 1 : 0));
			}
			if (count.sum() == 0 && scanner.isComplete()) {
				this.suspects.remove(writer);
			}
			return (count.sum() > 0) ? Optional.of(scanner.describe(count.sum())) : Optional.empty();
		}
	}

	private Stream<Writer> writersOf(String topic) {
		return Stream.of(state(topic))
			.filter((state) -> state.allows(AclOperation.READ))
			.flatMap((state) -> this.catalog.sample(this.queue.cluster(), state).stream())
			.flatMap((sample) -> sample.copies().stream())
			.map((copy) -> new Writer(topic, copy.group(), copy.source()))
			.sorted(Comparator.comparing(Writer::toString));
	}

	private TopicState state(String topic) {
		return this.queue.cluster().topics().withDenialBackoff().state(topic);
	}

	private boolean isOwn(Writer writer) {
		return writer.group().equals(this.queue.group());
	}

	private Finding finding(Finding.Kind kind, Writer writer, String text) {
		return Finding.of(kind, writer.topic(), this.queue.time().now(), text);
	}

	/** A group that has copied records of a source to a topic. */
	private record Writer(String topic, String group, String source) {
	}

}
