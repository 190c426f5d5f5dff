package io.queuestarter.internal.control.topics;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.TopicSafety;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.internal.engine.consumer.host.SkippedCopies;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Decides which copies in the side and schedule topics of one source are skipped when the
 * group has lost its commits. Reading all copies would run old records again, and
 * skipping all would lose the records that still wait. The result is a commit for each
 * partition, in which everything is settled except the copies to keep. <em>Not
 * thread-safe.</em>
 */
/*
 * A "wait" is one period in which a record waits for a due time: for its schedule, or for
 * one retry. During a wait, the record moves through schedule partitions and then to the
 * side topic, and leaves a copy in each partition. At most the latest copy of a wait is
 * kept, so that the record runs once. For example, a record has copies from 9:00 and
 * 10:00, and is due at 12:00. A start at 10:30 skips the first copy and keeps the second.
 *
 * If the latest copy is in the side topic, it is kept only if it was not due yet when the
 * queue last ran. Records run from that topic, so nothing shows whether a copy that was
 * due, or has no due time, has run. It is skipped like the old records of the source.
 *
 * If the latest copy is in the schedule topic, it is kept even if it is overdue, because
 * a record that had run would have a later copy in the side topic. LATE_MILLIS describes
 * the exception.
 *
 * Unless the application has asked to skip old records, all copies in the side topic run,
 * as the records of the source do. Only the schedule topic gets commits then. A copy
 * there counts as finished without a later copy only if retention can have deleted that
 * one.
 *
 * Copies that cannot be examined within the limits of time and memory are kept.
 */
public final class OldCopies {

	private static final Logger LOGGER = LoggerFactory.getLogger(OldCopies.class);

	/**
	 * A copy in the schedule topic counts as finished if it was due at least this long
	 * before its group's last write to that topic. The queue was still running after the
	 * due time, and retention may have deleted the record's next copy. For example, if
	 * the last write was at 12:00, a copy that was due at 10:50 is skipped, and a copy
	 * that was due at 11:10 is kept.
	 */
	private static final long LATE_MILLIS = TimeUnit.HOURS.toMillis(1);

	/** Maximum number of waits that are tracked in memory. */
	private static final int MAX_RECORDS = 100_000;

	/**
	 * Orders the copies of one wait. With equal timestamps, the copy in the partition
	 * with the longer delay is the earlier, because a record moves to ever shorter
	 * delays.
	 */
	private static final Comparator<Copy> EARLIEST_FIRST = Comparator.comparingLong(Copy::timestamp)
		.thenComparing(Copy::partitionDelayMillis, Comparator.reverseOrder())
		.thenComparingLong(Copy::offset);

	private final Queue queue;

	/** Whether copies in the side topic are skipped, too. */
	private final boolean skipsBacklog;

	private final long nowMillis;

	private final Optional<Instant> lastReport;

	/**
	 * The latest copy of each wait. A wait is tracked from its first copy that may still
	 * have to run.
	 */
	private final Map<Wait, Copy> latest = new HashMap<>();

	/** For each partition, the offset from which all copies are kept. */
	private final Map<TopicPartition, Long> ends = new HashMap<>();

	/** Number of copies that were examined. */
	private long count;

	private boolean isComplete = true;

	private OldCopies(Queue queue, boolean skipsBacklog) {
		this.queue = queue;
		this.skipsBacklog = skipsBacklog;
		this.nowMillis = Math.min(queue.time().now().toEpochMilli(), queue.time().brokerNow().toEpochMilli());
		this.lastReport = skipsBacklog ? lastReport(queue) : Optional.empty();
	}

	/**
	 * When a broker stored the last report that shows the group at work. Once the group
	 * has a commit, it is at work again, so the report may be from after the stop.
	 */
	private static Optional<Instant> lastReport(Queue queue) {
		return Optional.ofNullable(queue.settings().reportTopicOf(queue.group()))
			.map((topic) -> new TopicPartition(topic, ReportPartitions.SAMPLES))
			.filter((samples) -> queue.cluster()
				.topics()
				.withDenialBackoff()
				.state(samples.topic())
				.partitions()
				.contains(samples))
			.flatMap((samples) -> queue.cluster().topics().latestTimestamp(List.of(samples)))
			.filter(Instant.EPOCH::isBefore)
			.filter((time) -> queue.cluster().groups().commits(queue.group()).isEmpty());
	}

	/**
	 * Returns the copies to skip for each source that has such copies and no commit.
	 * Waits for the broker.
	 * @param skipsBacklog whether the application has asked to skip old records
	 */
	public static List<SkippedCopies> find(Queue queue, Set<String> sources, boolean skipsBacklog) {
		SideTopics sideTopics = queue.topics().sideTopics();
		List<TopicState> topics = new ArrayList<>(CopyScanner.filledTopics(queue, withoutCommits(queue, sources)));
		if (topics.stream().noneMatch((topic) -> skipsBacklog || sideTopics.isScheduleTopic(topic.name()))) {
			return List.of();
		}
		// Schedule topics are read first, because a finished copy in the side topic is
		// noted only if an earlier copy of its record is known.
		topics.sort(Comparator.comparing((topic) -> !sideTopics.isScheduleTopic(topic.name())));
		Map<String, OldCopies> bySource = new TreeMap<>();
		try (CopyScanner scanner = new CopyScanner(queue.cluster(), CopyScanner.limitForConsumer(queue))) {
			topics.forEach((topic) -> bySource
				.computeIfAbsent(sideTopics.role(topic.name()).source(), (source) -> new OldCopies(queue, skipsBacklog))
				.read(scanner, topic));
		}
		// Another member may have begun meanwhile, and written new copies.
		bySource.keySet().retainAll(withoutCommits(queue, sources));
		return bySource.entrySet()
			.stream()
			.map((found) -> found.getValue().result(found.getKey()))
			.filter((found) -> found.skipped() > 0)
			.toList();
	}

	private static Set<String> withoutCommits(Queue queue, Set<String> sources) {
		Set<String> left = new TreeSet<>(sources);
		queue.cluster()
			.groups()
			.commits(queue.group())
			.keySet()
			.forEach((partition) -> left.remove(queue.topics().sideTopics().role(partition.topic()).source()));
		return left;
	}

	private void read(CopyScanner scanner, TopicState topic) {
		boolean isScheduleTopic = this.queue.topics().sideTopics().isScheduleTopic(topic.name());
		if (isScheduleTopic || this.skipsBacklog) {
			long finishedUntil = finishedUntil(scanner, topic, isScheduleTopic);
			scanner
				.read(topic.partitions(), this.queue.group(), Map.of(),
						(record) -> note(record, isScheduleTopic, finishedUntil))
				.forEach(this.ends::putIfAbsent);
		}
		else if (!this.latest.isEmpty()) {
			scanner.read(topic.partitions(), this.queue.group(), Map.of(), this::noteSuccessor);
		}
		this.isComplete &= scanner.isComplete();
	}

	/** Copies that were due up to this time, in epoch milliseconds, count as finished. */
	private long finishedUntil(CopyScanner scanner, TopicState topic, boolean isScheduleTopic) {
		if (!isScheduleTopic) {
			return Math.min(this.nowMillis, lastRunMillis(scanner, topic));
		}
		long overdue = Math.min(this.nowMillis, lastWriteMillis(scanner, topic)) - LATE_MILLIS;
		return this.skipsBacklog ? overdue : Math.min(overdue, this.nowMillis - TopicSafety.MIN_RETENTION_MS);
	}

	/** A copy in the side topic that runs replaces the earlier copies of its wait. */
	private void noteSuccessor(ConsumerRecord<byte[], byte[]> record) {
		this.latest.computeIfPresent(Wait.of(record),
				(wait, copy) -> (isKnown(record) && copy.timestamp() <= record.timestamp()) ? null : copy);
	}

	/**
	 * A time at which the queue still ran: that of the group's last report, or else that
	 * of the last copy. A copy that was due later may not have run.
	 */
	private long lastRunMillis(CopyScanner scanner, TopicState side) {
		return this.lastReport.map(Instant::toEpochMilli).orElseGet(() -> lastWriteMillis(scanner, side));
	}

	/**
	 * The time of the group's last copy before its stop, or 0. Other groups can share the
	 * topic, and may have run for longer. Usually the last records of the partitions
	 * tell.
	 */
	private long lastWriteMillis(CopyScanner scanner, TopicState topic) {
		Map<TopicPartition, OffsetAndMetadata> lasts = new HashMap<>();
		TopicCatalog.ends(this.queue.cluster(), topic)
			.forEach((partition, end) -> lasts.put(partition, new OffsetAndMetadata(end - 1)));
		// Unless old records are skipped, other members write before their first commit.
		long until = this.skipsBacklog ? Long.MAX_VALUE : this.nowMillis - LATE_MILLIS;
		LongSummaryStatistics times = new LongSummaryStatistics();
		Consumer<ConsumerRecord<byte[], byte[]>> visitor = (copy) -> {
			if (copy.timestamp() <= until) {
				times.accept(copy.timestamp());
			}
		};
		scanner.read(topic.partitions(), this.queue.group(), lasts, visitor);
		if (times.getCount() < lasts.size()) {
			scanner.read(topic.partitions(), this.queue.group(), Map.of(), visitor);
		}
		return Math.max(0, times.getMax());
	}

	/**
	 * Notes a copy, if it is the latest of its wait so far.
	 * @param finishedUntil copies that were due up to this time, in epoch milliseconds,
	 * count as finished
	 */
	private void note(ConsumerRecord<byte[], byte[]> record, boolean isScheduleTopic, long finishedUntil) {
		TopicPartition partition = new TopicPartition(record.topic(), record.partition());
		Wait wait = Wait.of(record);
		boolean mayRun = Schedule.dueMillis(record, this.queue.time()) > finishedUntil || !isKnown(record);
		if (mayRun && this.latest.size() >= MAX_RECORDS && !this.latest.containsKey(wait)) {
			this.ends.putIfAbsent(partition, record.offset());
			this.isComplete = false;
		}
		if (this.ends.containsKey(partition)) {
			return;
		}
		this.count++;
		if (mayRun || this.latest.containsKey(wait)) {
			this.latest.merge(wait,
					new Copy(partition, record.offset(), record.timestamp(),
							isScheduleTopic ? Schedule.waitTimeOf(record.partition()).toMillis() : -1, mayRun),
					BinaryOperator.maxBy(EARLIEST_FIRST));
		}
	}

	/**
	 * Whether a copy names its group and has a known format. Other copies never count as
	 * finished.
	 */
	private static boolean isKnown(ConsumerRecord<?, ?> record) {
		return CopyFormat.isReadable(record)
				&& record.headers().lastHeader(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP) != null;
	}

	private SkippedCopies result(String source) {
		if (!this.isComplete) {
			LOGGER.warn(
					"Queue '{}' could examine only {} copies of '{}'; the others are not skipped, so records may run again",
					this.queue.id(), this.count, source);
		}
		List<Copy> kept = this.latest.values()
			.stream()
			.filter(Copy::mayRun)
			.sorted(Comparator.comparingLong(Copy::offset))
			.toList();
		Map<TopicPartition, List<Copy>> byPartition = kept.stream().collect(Collectors.groupingBy(Copy::partition));
		Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
		this.ends.forEach((partition, end) -> commits.put(partition, allSettledBut(partition,
				byPartition.getOrDefault(partition, List.of()).stream().map(Copy::offset).toList(), end)));
		return new SkippedCopies(source, commits, this.count - kept.size(), kept.size());
	}

	/**
	 * Makes the commit of a partition. If it has no room for all settled offsets, the
	 * later ones stay unsettled.
	 * @param kept ascending offsets
	 */
	static OffsetAndMetadata allSettledBut(TopicPartition partition, List<Long> kept, long end) {
		if (kept.isEmpty()) {
			return new OffsetAndMetadata(end);
		}
		OffsetRanges.Builder open = new OffsetRanges.Builder();
		kept.forEach((offset) -> open.add(offset, offset));
		long first = kept.get(0);
		AckedSetCodec.Encoded settled = new AckedSetCodec().encode(first,
				new AckedSet(open.build().missing(first, end), first));
		if (settled.truncated()) {
			LOGGER.warn(
					"The commit of '{}' has no room to list all old copies; the later ones are not skipped, so records may run again",
					partition);
		}
		return new OffsetAndMetadata(first, settled.text());
	}

	/**
	 * Identifies a wait. Each attempt or merge of the original record begins a new wait.
	 */
	private record Wait(Origin origin, int merges, int attempts) {

		static Wait of(ConsumerRecord<byte[], byte[]> copy) {
			return new Wait(Origin.ofCopy(copy), HeaderHistory.number(copy, HeaderHistory.MERGES),
					HeaderHistory.number(copy, HeaderHistory.ATTEMPTS));
		}

	}

	/**
	 * A copy. {@code partitionDelayMillis} is how long its schedule partition holds
	 * records, or -1 in the side topic. {@code mayRun} is false if the copy counts as
	 * finished.
	 */
	private record Copy(TopicPartition partition, long offset, long timestamp, long partitionDelayMillis,
			boolean mayRun) {
	}

}
