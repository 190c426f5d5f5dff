package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.engine.consumer.host.ResetPartitions;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * One search for the merged copies that would run after a reset, in the side and source
 * partitions. Its result is the commits that skip those whose originals are sure to run
 * again. <em>Not thread-safe.</em>
 */
final class MergedCopySearch {

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	/** Limits the memory. Further copies run. */
	private static final int MAX_COPIES = 200_000;

	/** Further ranges in the commit of a source would take the room of its window. */
	private static final int MAX_SOURCE_RANGES = 300;

	private final Queue queue;

	private final ResetPartitions reset;

	/** The sources that are known to be reset. The others may continue as usual. */
	private final Set<TopicPartition> known;

	private final Deadline deadline;

	/** The copies that may be skipped if their originals are found. */
	private final List<MergedCopy> candidates = new ArrayList<>();

	/** For each side partition, the group's copies that would run, merged or not. */
	private final Map<TopicPartition, OffsetRanges.Builder> unsettled = new HashMap<>();

	private final Map<TopicPartition, OffsetAndMetadata> sideCommits = new HashMap<>();

	/** The highest leader epoch of each source partition that was read. */
	private final Map<TopicPartition, Integer> epochs = new HashMap<>();

	private long found;

	private long skipped;

	private boolean isComplete = true;

	MergedCopySearch(Queue queue, ResetPartitions reset, Set<TopicPartition> known, Duration limit) {
		this.queue = queue;
		this.reset = reset;
		this.known = known;
		this.deadline = new Deadline(limit, queue.time()::nanoTime);
	}

	/**
	 * Waits for the broker. It reads nothing unless there has been a copy or a letter.
	 */
	Map<TopicPartition, OffsetAndMetadata> commits() {
		SideTopics sideTopics = this.queue.topics().sideTopics();
		usedTopics(sideTopics.areConfigured()
				? this.reset.sources().stream().map((source) -> sideTopics.nameFor(source.topic())).distinct().toList()
				: List.of())
			.forEach(this::readSide);
		boolean mayBeInSource = !usedTopics(this.queue.topics().deadLetters()).isEmpty();
		if (this.candidates.isEmpty() && !mayBeInSource) {
			return Map.of();
		}
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(this.queue), this.queue.time()::nanoTime)) {
			Map<TopicPartition, LogSpan> reruns = new HashMap<>(scanner.spans(this.reset.sources(), REQUEST_TIMEOUT));
			reruns.replaceAll((source, log) -> log.from(this.reset.startOf(source)));
			// The side topic goes first, because reading a whole source may take all
			// time.
			List<MergedCopy> confirmed = confirm(scanner, reruns);
			if (mayBeInSource) {
				readSources(scanner, reruns);
				confirmed.addAll(confirm(scanner, reruns));
			}
			Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
			confirmed.stream()
				.sorted(Comparator.comparingLong(MergedCopy::offset))
				.collect(Collectors.groupingBy(MergedCopy::partition))
				.forEach((partition, copies) -> commits.put(partition, skip(partition, copies, reruns)));
			return commits;
		}
	}

	/** The topics that have ever had a record, and may be read. */
	private List<TopicState> usedTopics(Collection<String> names) {
		List<TopicState> topics = this.queue.cluster().topics().withDenialBackoff().readable(names);
		if (topics.isEmpty()) {
			return topics;
		}
		Map<TopicPartition, LogSpan> logs = this.queue.cluster()
			.topics()
			.knownSpans(topics.stream().flatMap((topic) -> topic.partitions().stream()).toList(),
					IsolationLevel.READ_UNCOMMITTED);
		// At a first start, a topic is unknown because it is just being created.
		return topics.stream()
			.filter((topic) -> topic.partitions()
				.stream()
				.map(logs::get)
				.anyMatch((log) -> (log != null) ? log.end() > 0 : this.reset.hasCommits()))
			.toList();
	}

	private void readSide(TopicState topic) {
		String source = this.queue.topics().sideTopics().role(topic.name()).source();
		int count = topic.partitions().size();
		List<TopicPartition> partitions = this.reset.sources()
			.stream()
			.filter((partition) -> partition.topic().equals(source))
			.map((partition) -> new TopicPartition(topic.name(), partition.partition() % count))
			.distinct()
			.toList();
		try (CopyScanner scanner = new CopyScanner(this.queue.cluster(), this.deadline.remaining().dividedBy(2))) {
			Map<TopicPartition, OffsetAndMetadata> commits = this.queue.cluster().groups().commits(this.queue.group());
			scanner.read(partitions, this.queue.group(), commits, (copy) -> noteInSide(copy, source));
			partitions.stream()
				.filter(commits::containsKey)
				.forEach((side) -> this.sideCommits.put(side, commits.get(side)));
			this.isComplete &= scanner.isComplete();
		}
	}

	private void noteInSide(ConsumerRecord<byte[], byte[]> copy, String source) {
		TopicPartition side = new TopicPartition(copy.topic(), copy.partition());
		this.unsettled.computeIfAbsent(side, (same) -> new OffsetRanges.Builder()).add(copy.offset(), copy.offset());
		Origin original = Origin.ofCopy(copy);
		if (HeaderHistory.number(copy, HeaderHistory.MERGES) > 0
				&& this.reset.sources().contains(new TopicPartition(source, original.partition()))) {
			// Only its reader may commit a side partition, which a narrow topic gives to
			// another owner.
			note(new TopicPartition(source, original.partition()), copy, original,
					CopyFormat.isReadable(copy) && !this.reset.isStarted().test(side)
							&& this.reset.sources().contains(new TopicPartition(source, side.partition())));
		}
	}

	/** A merge with {@code target: source} has appended its letters there. */
	private void readSources(LetterScanner scanner, Map<TopicPartition, LogSpan> reruns) {
		scanner.read(reruns, this.deadline.remaining().dividedBy(2), (read) -> {
			ConsumerRecord<byte[], byte[]> record = read.record();
			record.leaderEpoch().ifPresent((epoch) -> this.epochs.merge(read.partition(), epoch, Math::max));
			Provenance provenance = Provenance.of(record, false);
			Origin original = provenance.origin();
			if (provenance.merges() > 0 && original.topic().equals(record.topic())) {
				note(read.partition(), record, original,
						original.partition() == record.partition() && original.offset() < record.offset());
			}
		});
	}

	private void note(TopicPartition source, ConsumerRecord<byte[], byte[]> copy, Origin original,
			boolean canBeSkipped) {
		if (!this.known.contains(source) && original.offset() < this.reset.startOf(source)) {
			// Nothing shows that this is more than a merge that has not run yet.
			return;
		}
		this.found++;
		if (canBeSkipped && copy.headers().lastHeader(Edit.EDITED_FROM) == null && reachesHandler(copy, original)
				&& this.candidates.size() < MAX_COPIES) {
			this.candidates.add(MergedCopy.of(copy, original));
		}
	}

	/**
	 * Whether the original gets to the handler if it is read again. Unlike its copy, it
	 * is subject to {@code max-age}. And an inbox skips a record from an outbox once the
	 * dead-letter listener has seen it. An adopted listener may also seek past the
	 * original.
	 */
	private boolean reachesHandler(ConsumerRecord<byte[], byte[]> copy, Origin original) {
		long ageMillis = this.queue.time().brokerNow().toEpochMilli() - original.timestamp();
		boolean mayExpire = this.queue.engines()
			.stream()
			.map((lane) -> lane.settings().properties().maxAge())
			.anyMatch((maxAge) -> !maxAge.isZero() && ageMillis > maxAge.toMillis() / 2);
		return !mayExpire && !this.queue.consumers().maySeek()
				&& !(this.queue.settings().inbox() != null && IdentityRule.isFromOutbox(copy));
	}

	private List<MergedCopy> confirm(LetterScanner scanner, Map<TopicPartition, LogSpan> reruns) {
		RerunOriginals originals = new RerunOriginals(reruns);
		this.candidates.forEach(originals::add);
		this.candidates.clear();
		return originals.confirm(scanner, this.deadline);
	}

	/**
	 * Makes the commit of a partition. That of a source has the highest leader epoch,
	 * because a consumer forgets the settled offsets at a record with a higher one.
	 * @param copies by ascending offsets
	 */
	private OffsetAndMetadata skip(TopicPartition partition, List<MergedCopy> copies,
			Map<TopicPartition, LogSpan> reruns) {
		OffsetRanges.Builder offsets = new OffsetRanges.Builder();
		copies.forEach((copy) -> offsets.add(copy.offset(), copy.offset()));
		OffsetRanges settled = offsets.build();
		LogSpan rerun = reruns.get(partition);
		long first;
		if (rerun != null) {
			first = rerun.start();
			settled = (settled.size() > MAX_SOURCE_RANGES) ? settled.below(settled.first(MAX_SOURCE_RANGES)) : settled;
		}
		else {
			OffsetRanges open = this.unsettled.getOrDefault(partition, offsets).build();
			settled = OffsetRanges
				.union(List.of(settled, open.missing(open.first(0), open.end()), settledIn(partition)));
			first = settled.nextMissing(open.first(0));
		}
		String metadata = new AckedSetCodec().encode(first, new AckedSet(settled.between(first, Long.MAX_VALUE), first))
			.text();
		OffsetRanges stored = AckedSetCodec.decode(first, metadata).orElseThrow().settled();
		this.skipped += copies.stream()
			.filter((copy) -> copy.offset() < first || stored.contains(copy.offset()))
			.count();
		return new OffsetAndMetadata(first, Optional.ofNullable(this.epochs.get(partition)), metadata);
	}

	/**
	 * The offsets that the present commit of a side partition lists as settled. With
	 * deferred tenants, that list also has unfinished records.
	 */
	private OffsetRanges settledIn(TopicPartition side) {
		return Optional.ofNullable(this.sideCommits.get(side))
			.flatMap((commit) -> AckedSetCodec.decode(commit.offset(), commit.metadata()))
			.filter((set) -> !set.hasBacklogs())
			.map(AckedSet::settled)
			.orElse(OffsetRanges.EMPTY);
	}

	/** Number of merged copies that would run without the commits. */
	long found() {
		return this.found;
	}

	/** Number of those that the commits skip. */
	long skipped() {
		return this.skipped;
	}

	/** Whether the side partitions were read to their ends. */
	boolean isComplete() {
		return this.isComplete;
	}

}
