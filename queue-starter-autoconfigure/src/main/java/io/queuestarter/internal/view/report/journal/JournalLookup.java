package io.queuestarter.internal.view.report.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.transport.ReportKey;
import io.queuestarter.internal.view.report.transport.ReportText;

/**
 * Finds out what has happened to some records, such as processed, skipped or merged. Each
 * instance notes such events in a journal, and writes it in "pages" to the report topic
 * (ADR 12). This class searches the pages of all instances, past and present.
 * <p>
 * Pages with actions of operators are rare, and are all read. The other pages are read
 * from the timestamp of the oldest record on, until each record's outcome is known.
 * Earlier pages are read only if an outcome is still missing, because a producer's clock
 * may have been ahead. <em>Not thread-safe.</em>
 */
public final class JournalLookup {

	/**
	 * The search starts this long before the timestamp of the oldest record, in case the
	 * clock of its producer was ahead.
	 */
	private static final Duration PRODUCER_CLOCK_MARGIN = Duration.ofMinutes(1);

	/**
	 * For this long, only a success of every record ends the search, because a record
	 * that was delivered twice may have succeeded after another outcome. Afterwards, any
	 * outcome is enough.
	 */
	private static final Duration SUCCESS_SEARCH_TIME = Duration.ofSeconds(1);

	/**
	 * Pages are parsed after this many records. A page is written again whenever it
	 * grows, so only its last version among them needs parsing.
	 */
	private static final int RECORDS_PER_PARSE = 500;

	/** Pages are also parsed as soon as this many different pages are buffered. */
	private static final int MAX_UNPARSED = 50;

	private static final Set<RecordEvent.Kind> SUCCESSES = Set.of(RecordEvent.Kind.PROCESSED,
			RecordEvent.Kind.ACKNOWLEDGED);

	/** Events that are not the outcome of a record. */
	private static final Set<RecordEvent.Kind> INTERMEDIATE_EVENTS = Set.of(RecordEvent.Kind.ATTEMPTED,
			RecordEvent.Kind.BATCH_FAILED, RecordEvent.Kind.PARTLY_COMMITTED, RecordEvent.Kind.MERGE_RESERVED,
			RecordEvent.Kind.MERGE_BEGUN, RecordEvent.Kind.MERGE_WITHDRAWN, RecordEvent.Kind.LATE,
			RecordEvent.Kind.MAY_HAVE_RUN);

	private final Queue queue;

	private final Supplier<List<JournalPage>> pagesInMemory;

	private final Supplier<@Nullable String> topicProblem;

	private final Map<Origin, Set<RecordEvent>> events = new HashMap<>();

	/** The last version of each page that was read but not parsed, by its key. */
	private final Map<ByteBuffer, byte[]> unparsed = new HashMap<>();

	/**
	 * The offsets that each partition had at the last read. The next read starts at their
	 * end.
	 */
	private Map<TopicPartition, LogSpan> readSpans = Map.of();

	/** The entries that say which records have had an attempt; null unless asked for. */
	private @Nullable Set<JournalPage.Entry> attempts;

	/** The timestamp from which those entries are read. */
	private long attemptsFrom = Long.MAX_VALUE;

	private long scanned;

	/** Whether pages were left unread that may hold a success. */
	private boolean isCutShort;

	private @Nullable String problem;

	public JournalLookup(Queue queue, Supplier<List<JournalPage>> pagesInMemory,
			Supplier<@Nullable String> topicProblem, Collection<Origin> records) {
		this.queue = queue;
		this.pagesInMemory = pagesInMemory;
		this.topicProblem = topicProblem;
		records.forEach((record) -> this.events.put(record, new HashSet<>()));
	}

	public Set<RecordEvent> eventsOf(Origin record) {
		return this.events.getOrDefault(record, Set.of());
	}

	/** Whether the report topic can be used now. Never blocks. */
	public boolean hasTopic() {
		return this.topicProblem.get() == null;
	}

	/** Why events may be missing, or null. */
	public @Nullable String problem() {
		return (this.problem == null && this.isCutShort) ? "Only a part of the journal was read." : this.problem;
	}

	/** Reads what is new since the last call. Waits for the broker. */
	public void read(LetterScanner scanner, Duration timeout) {
		this.pagesInMemory.get().forEach(this::add);
		String topic = this.queue.settings().reportTopicOf(this.queue.group());
		this.problem = (this.problem != null) ? this.problem : this.topicProblem.get();
		if (topic == null || this.problem != null) {
			return;
		}
		try {
			read(scanner, topic, deadline(timeout));
		}
		catch (BrowseException ex) {
			this.problem = ex.getMessage();
		}
	}

	/**
	 * Like {@link #read}, but only for the events of merged letters and of operators,
	 * which are few.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public void readMerged(LetterScanner scanner, Duration timeout) {
		this.pagesInMemory.get().forEach(this::add);
		String topic = this.queue.settings().reportTopicOf(this.queue.group());
		if (topic != null) {
			TopicPartition pages = new TopicPartition(topic, ReportKey.Kind.JOB.partition);
			Map<TopicPartition, LogSpan> before = this.readSpans;
			this.readSpans = scanner.spans(List.of(pages), timeout);
			scan(scanner, pages, unread(pages, before), deadline(timeout), () -> false);
		}
	}

	/**
	 * Reads which records have had an attempt, for all records that are no older than
	 * this one.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public void readAttempts(LetterScanner scanner, Origin record, Duration timeout) {
		this.attempts = Objects.requireNonNullElseGet(this.attempts, HashSet::new);
		this.pagesInMemory.get().forEach(this::add);
		String topic = this.queue.settings().reportTopicOf(this.queue.group());
		// Right after a start, the topic may be usable although it is not checked yet.
		if (topic == null || (this.topicProblem.get() != null
				&& this.queue.cluster().topics().withDenialBackoff().state(topic).description() == null)) {
			this.problem = this.topicProblem.get();
			return;
		}
		Deadline deadline = deadline(timeout);
		long from = Math.max(0, record.timestamp() - PRODUCER_CLOCK_MARGIN.toMillis());
		// Merged records have their events among those of the jobs.
		List<TopicPartition> partitions = List.of(new TopicPartition(topic, ReportKey.Kind.SAMPLE.partition),
				new TopicPartition(topic, ReportKey.Kind.JOB.partition));
		Map<TopicPartition, LogSpan> spans = scanner.spans(partitions, deadline.remaining());
		Map<TopicPartition, Long> starts = scanner.offsetsFrom(partitions, Instant.ofEpochMilli(from),
				deadline.remaining());
		for (TopicPartition partition : partitions) {
			long end = Objects.requireNonNull(spans.get(partition)).end();
			long start = hasReadAttemptsOf(record) ? Objects.requireNonNull(this.readSpans.get(partition)).end()
					: starts.getOrDefault(partition, end);
			scan(scanner, partition, new LogSpan(Math.min(start, end), end), deadline, () -> false);
		}
		this.readSpans = spans;
		this.attemptsFrom = Math.min(this.attemptsFrom, from);
	}

	public boolean hasReadAttemptsOf(Origin record) {
		return Math.max(0, record.timestamp()) >= this.attemptsFrom;
	}

	public boolean wasAttempted(Origin record) {
		return this.attempts != null && this.attempts.stream().anyMatch((entry) -> entry.covers(record));
	}

	/**
	 * Reads in three steps: all pages with actions of operators, the other pages from the
	 * time of the oldest record on, and then the earlier pages if an outcome is still
	 * missing. The two kinds of pages share the partitions of the job reports and of the
	 * samples.
	 */
	private void read(LetterScanner scanner, String topic, Deadline deadline) {
		TopicPartition operatorPages = new TopicPartition(topic, ReportKey.Kind.JOB.partition);
		TopicPartition ordinaryPages = new TopicPartition(topic, ReportKey.Kind.SAMPLE.partition);
		Map<TopicPartition, LogSpan> before = this.readSpans;
		this.readSpans = scanner.spans(List.of(operatorPages, ordinaryPages), deadline.remaining());
		scan(scanner, operatorPages, unread(operatorPages, before), deadline, () -> false);
		LogSpan span = unread(ordinaryPages, before);
		Instant oldest = Instant
			.ofEpochMilli(Math.max(0, this.events.keySet().stream().mapToLong(Origin::timestamp).min().orElse(0)
					- PRODUCER_CLOCK_MARGIN.toMillis()));
		long likelyStart = Math.max(span.start(),
				Math.min(span.end(), scanner.offsetsFrom(List.of(ordinaryPages), oldest, deadline.remaining())
					.getOrDefault(ordinaryPages, span.end())));
		Deadline successSearch = deadline(SUCCESS_SEARCH_TIME);
		boolean isRead = scan(scanner, ordinaryPages, new LogSpan(likelyStart, span.end()), deadline, () -> eachHas(
				(event) -> SUCCESSES.contains(event.kind()) || (successSearch.isOver() && isOutcome(event))));
		this.isCutShort |= !isRead && !eachHas((event) -> SUCCESSES.contains(event.kind()));
		scan(scanner, ordinaryPages, new LogSpan(span.start(), likelyStart), deadline,
				() -> eachHas(JournalLookup::isOutcome));
	}

	private LogSpan unread(TopicPartition partition, Map<TopicPartition, LogSpan> before) {
		LogSpan span = Objects.requireNonNull(this.readSpans.get(partition));
		LogSpan earlier = before.get(partition);
		return (earlier != null) ? new LogSpan(earlier.end(), span.end()) : span;
	}

	private Deadline deadline(Duration time) {
		return new Deadline(time, this.queue.time()::nanoTime);
	}

	private boolean eachHas(Predicate<RecordEvent> wanted) {
		return this.events.values().stream().allMatch((found) -> found.stream().anyMatch(wanted));
	}

	private static boolean isOutcome(RecordEvent event) {
		return !INTERMEDIATE_EVENTS.contains(event.kind());
	}

	/**
	 * Reads the pages in a span until {@code isEnough} is true. Returns whether it has
	 * read the whole span.
	 */
	private boolean scan(LetterScanner scanner, TopicPartition partition, LogSpan span, Deadline deadline,
			BooleanSupplier isEnough) {
		if (isEnough.getAsBoolean()) {
			return span.start() >= span.end();
		}
		Predicate<byte[]> isPage = ReportKey.pagesOf(this.queue.group());
		Scan scan = scanner.scan(Map.of(partition, span), deadline.remaining(), (found) -> {
			ConsumerRecord<byte[], byte[]> record = found.record();
			if (record.key() != null && record.value() != null && isPage.test(record.key())) {
				this.unparsed.put(ByteBuffer.wrap(record.key()), record.value());
			}
			if (++this.scanned % RECORDS_PER_PARSE != 0 && this.unparsed.size() < MAX_UNPARSED) {
				return true;
			}
			parse();
			return !isEnough.getAsBoolean();
		});
		parse();
		if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
			this.problem = "Topic '" + partition.topic() + "' could not be read within kafka-queue.dlq.search.timeout.";
		}
		return scan.stoppedBy() == StoppedBy.END;
	}

	/**
	 * Parses the buffered pages that name a topic of the records. Pages of the group's
	 * other queues count too, because the id of a queue may change.
	 */
	private void parse() {
		Set<String> topics = this.events.keySet().stream().map(Origin::topic).collect(Collectors.toSet());
		for (byte[] value : this.unparsed.values()) {
			try {
				String text = new String(value, StandardCharsets.UTF_8);
				if (topics.stream().anyMatch(text::contains)
						|| (this.attempts != null && text.contains(RecordEvent.Kind.ATTEMPTED.name()))) {
					add(ReportText.read(value, JournalPage.class));
				}
			}
			catch (IllegalArgumentException ex) {
				this.problem = "A page of the journal is damaged.";
			}
		}
		this.unparsed.clear();
	}

	private void add(JournalPage page) {
		if (this.attempts != null) {
			page.entries()
				.stream()
				.filter((entry) -> entry.event().kind() == RecordEvent.Kind.ATTEMPTED)
				.forEach(this.attempts::add);
		}
		this.events.forEach((record, found) -> page.entries()
			.stream()
			.filter((entry) -> entry.covers(record))
			.forEach((entry) -> found.add(entry.event())));
	}

}
