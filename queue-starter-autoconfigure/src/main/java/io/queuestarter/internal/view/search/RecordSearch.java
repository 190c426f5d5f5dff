package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.RecordStatus.State;

/**
 * One step of an operator's search for records in all topics of a queue. A step reads a
 * limited number of records for a limited time. It returns its hits with their status,
 * and a cursor with which the next request continues. <em>Not thread-safe.</em>
 */
/*
 * A settled record may have been processed, or copied to another topic. Its copy is
 * written before it settles. So each step first notes what is settled, then reads the
 * side, schedule and dead-letter topics to their ends, and only then the source topics,
 * from the latest records back. A settled record without a copy is shown as processed,
 * which includes skipped records.
 *
 * The scanner is that of the dead-letter browser, so it wraps the records of every topic
 * in a DeadLetter.
 */
public final class RecordSearch {

	private static final int MAX_RECORDS = 100_000;

	private static final int MAX_HITS = 50;

	private static final Duration SCAN_TIME = Duration.ofSeconds(2);

	private final Queue queue;

	private final Query query;

	private final SearchCursor cursor;

	private final RecordStatusResolver statuses;

	private final Function<ConsumerRecord<byte[], byte[]>, Hit.Excerpts> toExcerpts;

	/** The latest hits, or those that are due first, by {@link Hit#name()}. */
	private final Map<String, Hit> hits = new HashMap<>();

	private final Comparator<Hit> order;

	/** Descriptions of what could not be searched. */
	private final List<String> gaps = new ArrayList<>();

	/** Short ids of the topics, by name. */
	private final Map<String, String> topicIds = new HashMap<>();

	/** Names of all copies that this step has found; the cursor has room for few. */
	private final Set<String> copies = new HashSet<>();

	/** The offsets of each source partition that the search covers. */
	private final Map<TopicPartition, LogSpan> sources = new HashMap<>();

	/** Matches in each source partition. They count once its window is finished. */
	private final Map<TopicPartition, Long> originals = new HashMap<>();

	/** Where the originals are whose copies earlier steps have found and forgotten. */
	private final Map<TopicPartition, LogSpan> forgotten;

	private long matched;

	private RecordSearch(Queue queue, Query query, SearchCursor cursor, RecordStatusResolver statuses,
			Function<ConsumerRecord<byte[], byte[]>, Hit.Excerpts> toExcerpts) {
		this.toExcerpts = toExcerpts;
		this.queue = queue;
		this.query = query;
		this.cursor = cursor;
		this.forgotten = new HashMap<>(cursor.forgotten);
		this.statuses = statuses;
		this.order = query.isForWaiting()
				? Comparator.comparing((Hit hit) -> Objects.requireNonNullElse(hit.status().until(), Instant.MIN))
				: Comparator.comparing(Hit::timestamp).reversed();
	}

	/**
	 * Starts or continues a search. Waits for the broker.
	 * @param from the cursor of the last step, or {@code null} to start
	 * @param reports shows which records run or wait on the instances
	 * @param reader decodes content for the query and the excerpts; this method sets
	 * which records it must not decode
	 * @param toExcerpts shortens the content of a record
	 */
	public static Step step(Queue queue, Query query, @Nullable String from, Reports reports, DeadLetterBrowser browser,
			ContentReader reader, Function<ConsumerRecord<byte[], byte[]>, Hit.Excerpts> toExcerpts) {
		SearchCursor cursor = (from != null) ? SearchCursor.of(from, query) : new SearchCursor(query, MAX_RECORDS / 4);
		RecordStatusResolver statuses = new RecordStatusResolver(queue, reports.of(queue),
				queue.cluster().groups().commits(queue.group()));
		RecordSearch search = new RecordSearch(queue, query, cursor, statuses, toExcerpts);
		reader.leaveOut(search::isDangerous);
		return browser.lend(LetterSource.of(queue),
				(scanner, letters) -> search.run(scanner, letters, browser.settings().timeout()));
	}

	/**
	 * Runs the step. Side and schedule partitions are searched from their committed
	 * offset on, because the copies before it are settled. Source partitions are searched
	 * whole, unless the query is only for waiting records or names one position.
	 */
	private Step run(LetterScanner scanner, Supplier<Map<TopicPartition, LetterLog>> letters, Duration timeout) {
		Map<TopicPartition, LogSpan> ofCopies = new HashMap<>();
		List<TopicPartition> partitions = partitions();
		// The uncommitted ends are read first. If a readable end is lower afterwards, a
		// transaction is open.
		Map<TopicPartition, Long> written = this.queue.cluster()
			.topics()
			.withTimeout(SCAN_TIME)
			.knownOffsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
		Map<TopicPartition, LogSpan> readable = scanner.spans(partitions, timeout);
		readable.forEach((partition, log) -> {
			boolean isSource = this.queue.topics().consumes(partition.topic());
			long open = Math.min(log.end(), Math.max(log.start(), this.statuses.committed(partition)));
			// Only polled records of a source partition can have failed.
			long end = (isSource && this.query.isRetrying())
					? Math.max(open, Math.min(log.end(), this.statuses.polledTo(partition))) : log.end();
			LogSpan span = (isSource && !this.query.isForWaiting()) ? log : new LogSpan(open, end);
			(isSource ? this.sources : ofCopies).put(partition, isSource ? this.query.narrow(partition, span) : span);
		});
		if (this.query.isRetrying() && !this.statuses.areComplete()) {
			this.gaps.add(
					"Records that wait in memory may be missing: a partition has no report, or more of them than a report lists.");
		}
		Map<TopicPartition, LetterLog> letterLogs = deadLetters(letters);
		letterLogs.forEach((partition, log) -> ofCopies.put(partition, log.span()));
		long left = scanCopies(scanner, ofCopies, letterLogs);
		if (left == 0) {
			scanSources(scanner, unsearched());
		}
		left += unsearched().values().stream().mapToLong(LogSpan::size).sum();
		if (!this.query.isRetrying() && readable.entrySet()
			.stream()
			.anyMatch((log) -> log.getValue().end() < written.getOrDefault(log.getKey(), 0L))) {
			this.gaps.add("Records behind an open transaction are not searched. The queue has not read them either.");
		}
		return new Step(this.hits.values().stream().sorted(this.order).toList(), this.matched, this.cursor.scanned,
				this.cursor.scanned + left, (left > 0) ? this.cursor.text() : null, this.gaps);
	}

	private List<TopicPartition> partitions() {
		List<TopicPartition> partitions = new ArrayList<>();
		Set<String> names = new TreeSet<>(this.queue.topics().sideAndScheduleTopics());
		names.addAll(this.queue.topics().sources());
		for (TopicState topic : this.queue.cluster().topics().withDenialBackoff().states(names).values()) {
			if (topic.allows(AclOperation.READ)) {
				partitions.addAll(topic.partitions());
				this.topicIds.put(topic.name(), Origin.shortId(topic.identity()));
			}
			else if (topic.isDenied() || topic.exists()) {
				this.gaps.add("Topic '" + topic.name() + "' is not searched, because the permission READ is missing.");
			}
		}
		return partitions;
	}

	private Map<TopicPartition, LetterLog> deadLetters(Supplier<Map<TopicPartition, LetterLog>> letters) {
		try {
			return (this.query.isForWaiting() || !this.queue.topics().writesDeadLetters()) ? Map.of() : letters.get();
		}
		catch (QueueException ex) {
			this.gaps.add("Dead letters are not searched. " + ex.getMessage());
			return Map.of();
		}
	}

	/**
	 * Reads the side, schedule and dead-letter topics forwards, and returns the number of
	 * offsets that are left.
	 */
	private long scanCopies(LetterScanner scanner, Map<TopicPartition, LogSpan> spans,
			Map<TopicPartition, LetterLog> letterLogs) {
		Map<TopicPartition, Long> starts = new HashMap<>();
		Map<TopicPartition, Long> ends = new HashMap<>();
		spans.forEach((partition, span) -> {
			starts.put(partition,
					Math.min(span.end(), Math.max(span.start(), this.cursor.positions.getOrDefault(partition, 0L))));
			ends.put(partition, span.end());
		});
		LetterSource letters = LetterSource.of(this.queue);
		AtomicLong read = new AtomicLong();
		Scan scan = scanner.scan(LogSpan.between(starts, ends), SCAN_TIME, (record) -> {
			LetterLog log = letterLogs.get(record.partition());
			if (log == null) {
				visit(record);
			}
			else if (letters.owns(record) && !record.isNote()) {
				visitLetter(record, log.resolved().contains(record.offset()));
			}
			return read.incrementAndGet() < MAX_RECORDS;
		});
		this.cursor.positions.putAll(scan.next());
		this.cursor.scanned += sum(scan.next()) - sum(starts);
		return sum(ends) - sum(scan.next());
	}

	private static long sum(Map<TopicPartition, Long> offsets) {
		return offsets.values().stream().mapToLong(Long::longValue).sum();
	}

	/** The offsets of the source partitions that are not searched yet. */
	private Map<TopicPartition, LogSpan> unsearched() {
		Map<TopicPartition, LogSpan> spans = new HashMap<>(this.sources);
		spans.replaceAll((partition, span) -> new LogSpan(span.start(), Math.max(span.start(),
				Math.min(span.end(), this.cursor.positions.getOrDefault(partition, span.end())))));
		return spans;
	}

	/**
	 * Reads the next window of offsets in each source partition, going back from the
	 * latest records. A window that is not finished in time must be read again in smaller
	 * parts. So its size doubles only if half of the time was enough. It shrinks only if
	 * no partition has finished its window, because a remote tier serves few partitions
	 * in each step, however small their windows are.
	 */
	private void scanSources(LetterScanner scanner, Map<TopicPartition, LogSpan> unsearched) {
		long open = unsearched.values().stream().filter((span) -> span.size() > 0).count();
		long window = Math.max(1, Math.min(this.cursor.window, MAX_RECORDS) / Math.max(1, open));
		Map<TopicPartition, LogSpan> windows = new HashMap<>(unsearched);
		windows.replaceAll((partition, span) -> span.from(span.end() - window));
		Deadline half = new Deadline(SCAN_TIME.dividedBy(2), this.queue.time()::nanoTime);
		Scan scan = scanner.read(windows, SCAN_TIME, this::visit);
		long scannedBefore = this.cursor.scanned;
		long mostRead = 0;
		for (Map.Entry<TopicPartition, LogSpan> each : windows.entrySet()) {
			TopicPartition partition = each.getKey();
			long end = each.getValue().end();
			long start = each.getValue().start();
			long next = scan.next().getOrDefault(partition, start);
			long lowest = (next == end) ? start : end;
			this.cursor.positions.put(partition, lowest);
			this.cursor.scanned += end - lowest;
			long found = (next == end) ? this.originals.getOrDefault(partition, 0L) : 0;
			long countedAsCopies = Math.min(found, this.cursor.forgottenCopies);
			this.cursor.forgottenCopies -= countedAsCopies;
			this.matched += found - countedAsCopies;
			mostRead = Math.max(mostRead, next - start);
		}
		long size = (this.cursor.scanned > scannedBefore) ? (half.isOver() ? 1L : 2L) * this.cursor.window
				: mostRead * open / 2;
		this.cursor.window = (int) Math.max(1, Math.min(MAX_RECORDS, size));
	}

	/**
	 * Adds a hit for a matching record of a source, side or schedule topic. A null status
	 * means that the record is settled. Such a record is a hit only in its source topic,
	 * and only if no copy of it was found. It is shown as processed if no copy can have
	 * been missed, and otherwise only as settled.
	 */
	private void visit(DeadLetter record) {
		TopicRole role = this.queue.topics().role(record.partition().topic());
		if (!this.query.matches(record, role, this.queue) || this.queue.topics().isOfNeighbour(record.record())) {
			return;
		}
		RecordStatus status = this.statuses.of(record.partition(), record.record());
		boolean isSource = this.queue.topics().consumes(record.partition().topic());
		if (status != null && this.query.isRetrying() && !isRetrying(status, role.retryState(record.record()))) {
			return;
		}
		if (status != null) {
			add(hit(record, role, status), !isSource);
		}
		else if (isSource && !this.query.isForWaiting()
				&& !this.cursor.copies.contains(Origin.positionOf(record.record()).hashCode())) {
			boolean isSure = this.gaps.isEmpty() && this.cursor.copies.size() < SearchCursor.MAX_COPIES
					&& !this.cursor.copies.contains(possibleCopyHash(record.record()));
			add(hit(record, role, RecordStatus.of(isSure ? State.PROCESSED : State.SETTLED)), false);
		}
	}

	/**
	 * Whether a record waits for another attempt: its owner reports that, or it is a copy
	 * with a stored retry state that is not running now.
	 */
	private static boolean isRetrying(RecordStatus status, @Nullable RetryState stored) {
		return status.waitsFor() == WaitReason.RETRY || status.waitsFor() == WaitReason.RETRY_AFTER
				|| status.waitsFor() == WaitReason.OUTAGE || (stored != null && status.state() != State.RUNNING);
	}

	/**
	 * Adds a hit for a matching dead letter. Even a letter that does not match can show
	 * that its original must not be decoded, or must not be shown as processed.
	 */
	private void visitLetter(DeadLetter letter, boolean isResolved) {
		TopicRole role = TopicRole.merge(Objects.requireNonNullElse(letter.originTopic(), letter.partition().topic()));
		if (ContentReader.isDangerous(letter)) {
			this.cursor.addDangerous(Origin.positionOf(role.original(letter.record())),
					DeadLetterReason.CRASH.tag().equals(letter.reason()));
		}
		if (this.query.matches(letter, role, this.queue)) {
			add(hit(letter, role, new RecordStatus(isResolved ? State.RESOLVED : State.DEAD_LETTERED, null, null, null,
					letter.kind())), true);
		}
		else if (DeadLetterHeaders.isStub(letter.record()) && this.cursor.copies.size() < SearchCursor.MAX_COPIES) {
			this.cursor.copies.add(possibleCopyHash(role.original(letter.record())));
		}
	}

	/**
	 * The cursor's entry for a source record that may have a copy which is not among the
	 * hits for its position. Such a record is shown as settled instead of processed. For
	 * example, a stub (a dead letter without its payload) may fail a query that its
	 * original matches. The hash is inverted to differ from the entry of a found copy.
	 */
	private static int possibleCopyHash(ConsumerRecord<?, ?> original) {
		return ~Origin.positionOf(original).hashCode();
	}

	/**
	 * Whether a record must not be decoded, because it may have crashed the process or
	 * blocked its deserializer.
	 */
	private boolean isDangerous(ConsumerRecord<byte[], byte[]> record) {
		if (this.cursor.dangerous.contains(Origin.positionOf(record).hashCode())) {
			return true;
		}
		RecordStatus status = this.topicIds.containsKey(record.topic())
				? this.statuses.of(new TopicPartition(record.topic(), record.partition()), record) : null;
		return status != null && status.waitsFor() == WaitReason.SUSPECT;
	}

	private Hit hit(DeadLetter found, TopicRole role, RecordStatus status) {
		ConsumerRecord<byte[], byte[]> record = found.record();
		Hit hit = Hit.of(record, role, this.topicIds.getOrDefault(role.source(), ""), this.queue, status,
				this.toExcerpts);
		// If the source topic is a mirror, it may have this copy's original at the same
		// position.
		if (hit.isFromOtherTopic() && this.cursor.copies.size() < SearchCursor.MAX_COPIES) {
			this.cursor.copies.add(possibleCopyHash(role.original(record)));
		}
		return hit;
	}

	/**
	 * Adds a hit, and keeps only the first 50 in the order of the result. The cursor
	 * remembers a copy, so that its original is not shown as well.
	 */
	private void add(Hit hit, boolean isCopy) {
		String name = hit.name();
		boolean isRemembered = this.cursor.copies.contains(name.hashCode());
		if (isCopy && this.copies.add(name) && !isRemembered) {
			countCopy(hit);
		}
		if (!isCopy) {
			boolean hasCopy = this.copies.contains(name);
			// No original is expected for a waiting copy, because it is usually settled.
			if (!isRemembered && !(hasCopy && this.query.isForWaiting())) {
				this.originals.merge(hit.origin().topicPartition(), 1L, Long::sum);
			}
			if (isRemembered || hasCopy || mayHaveForgottenCopy(hit)) {
				return;
			}
		}
		// A resolved letter never replaces another hit, because a merged record that is
		// not finished has a later copy.
		this.hits.merge(name, hit, (first, later) -> (later.status().state() == State.RESOLVED) ? first : later);
		if (this.hits.size() > MAX_HITS) {
			this.hits.remove(Collections.max(this.hits.values(), this.order).name());
		}
	}

	/** Such an original is not listed, because its copy may still wait. */
	private boolean mayHaveForgottenCopy(Hit original) {
		LogSpan span = this.forgotten.get(original.origin().topicPartition());
		return span != null && span.contains(original.origin().offset()) && original.status().state().isSettled();
	}

	/** Counts a copy, and notes that its original must not count again. */
	private void countCopy(Hit hit) {
		this.matched++;
		if (this.query.isForWaiting()) {
			return;
		}
		LogSpan source = this.sources.get(hit.origin().topicPartition());
		if (this.cursor.copies.size() < SearchCursor.MAX_COPIES) {
			this.cursor.copies.add(hit.name().hashCode());
		}
		else if (source != null && source.contains(hit.origin().offset()) && !hit.isFromOtherTopic()) {
			this.cursor.forget(hit.origin().topicPartition(), hit.origin().offset());
		}
	}

	/**
	 * Result of a step.
	 *
	 * @param hits at most 50 records of this step: the latest, or those that are due
	 * first
	 * @param matched number of records that this step has added to the count of the
	 * search
	 * @param scanned offsets searched since the start
	 * @param toScan offsets to search in total
	 * @param cursor continues the search; {@code null} if nothing is left
	 * @param gaps what cannot be searched, and why
	 */
	public record Step(List<Hit> hits, long matched, long scanned, long toScan, @Nullable String cursor,
			List<String> gaps) {
	}

}
