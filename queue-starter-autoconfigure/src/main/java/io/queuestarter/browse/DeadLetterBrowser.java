package io.queuestarter.browse;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.QueueException;
import io.queuestarter.cluster.ClusterException;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.cluster.TopicAdmin;
import io.queuestarter.cluster.TopicState;
import io.queuestarter.cluster.UnreadableException;

/**
 * Searches dead letters. Read-only: it commits no offsets and joins no consumer group. At
 * most four calls read at once, each with its own consumer; the others wait. One idle
 * consumer per cluster is kept for reuse. The configured timeout applies to the wait and
 * to the search. <em>Thread-safe.</em>
 */
public final class DeadLetterBrowser implements AutoCloseable {

	/** Offsets to read per partition end, because the last ones may hold no record. */
	private static final int TAIL = 10;

	private static final int MOST_AT_ONCE = 4;

	private final Function<KafkaCluster, LetterScanner> scanners;

	private final SearchSettings settings;

	private final LongSupplier nanoTime;

	/** Each call holds up to one fetch of records in memory. */
	private final Semaphore free = new Semaphore(MOST_AT_ONCE);

	/** Kept for the next call. */
	private final Map<KafkaCluster, LetterScanner> idle = new ConcurrentHashMap<>();

	private volatile boolean closed;

	/**
	 * Creates a browser.
	 * @param scanners opens a scanner
	 * @param settings limits of a search
	 * @param nanoTime clock for the timeout
	 */
	public DeadLetterBrowser(Function<KafkaCluster, LetterScanner> scanners, SearchSettings settings,
			LongSupplier nanoTime) {
		this.scanners = scanners;
		this.settings = settings;
		this.nanoTime = nanoTime;
	}

	/**
	 * Limits of a search.
	 * @return the settings
	 */
	public SearchSettings settings() {
		return this.settings;
	}

	/**
	 * Searches dead letters, in offset order within a partition.
	 * @param <T> type of the results
	 * @param source topics to search
	 * @param search search conditions
	 * @param view converts each match
	 * @return the matches
	 * @throws InvalidParameterException if the cursor does not belong to these topics
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public <T> LetterPage<T> search(LetterSource source, LetterSearch search, LetterView<T> view) {
		Map<TopicPartition, Long> cursor = (search.cursor() != null)
				? LetterCursor.read(search.cursor(), source.topics()) : Map.of();
		return read(source.cluster(), (scanner, deadline) -> {
			Map<TopicPartition, LetterLog> logs = logs(scanner, source, deadline);
			logs.keySet().removeIf((partition) -> !search.filter().admits(partition));
			ScanPlan plan = new ScanPlan(logs, search, cursor);
			Instant from = search.filter().from();
			if (from != null && !logs.isEmpty()) {
				plan.beginAt(scanner.offsetsFrom(logs.keySet(), from, deadline.remaining()));
			}
			List<T> found = new ArrayList<>();
			Scan scan = scanner.scan(plan.positions(), plan.ends(), this.settings.maxScan(), deadline.remaining(),
					(letter) -> {
						boolean resolved = isResolved(logs, letter);
						if ((!resolved || search.resolvedToo()) && search.filter().matches(letter)) {
							found.add(view.of(letter, resolved));
						}
						return (found.size() < search.limit()) ? Verdict.NEXT : Verdict.STOP;
					});
			boolean complete = scan.stoppedBy() == StoppedBy.END;
			return new LetterPage<>(found, scan.scanned(), complete, complete ? null : LetterCursor.write(scan.next()),
					scan.stoppedBy());
		});
	}

	private static boolean isResolved(Map<TopicPartition, LetterLog> logs, DeadLetter letter) {
		LetterLog log = logs.get(letter.partition());
		return log != null && log.resolved().contains(letter.offset());
	}

	/**
	 * Reads one dead letter.
	 * @param <T> type of the result
	 * @param source dead-letter topics of the queue
	 * @param partition partition of one of these topics
	 * @param offset offset in the partition
	 * @param view converts the dead letter
	 * @return the dead letter, or empty if the offset holds no record
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public <T> Optional<T> find(LetterSource source, TopicPartition partition, long offset, LetterView<T> view) {
		return read(source.cluster(), (scanner, deadline) -> {
			Map<TopicPartition, LetterLog> logs = logs(scanner,
					new LetterSource(source.cluster(), Set.of(partition.topic()), source.group()), deadline);
			LetterLog log = logs.get(partition);
			if (log == null || offset < log.span().start() || offset >= log.span().end()) {
				return Optional.empty();
			}
			AtomicReference<T> found = new AtomicReference<>();
			Scan scan = scanner.scan(Map.of(partition, offset), Map.of(partition, offset + 1), 1, deadline.remaining(),
					(letter) -> {
						found.set(view.of(letter, log.resolved().contains(offset)));
						return Verdict.STOP;
					});
			if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
				throw new BrowseException(partition + "@" + offset + " could not be read before the timeout", null);
			}
			return Optional.ofNullable(found.get());
		});
	}

	/**
	 * Summarizes the dead-letter topics of several queues. The timeout applies to all
	 * queues of a cluster together. If a source cannot be read, its overview contains the
	 * error.
	 * @param sources dead-letter topics by queue
	 * @return one overview per source, in the same order
	 */
	public List<SourceOverview> overview(List<LetterSource> sources) {
		Map<LetterSource, SourceOverview> found = new HashMap<>();
		sources.stream()
			.collect(Collectors.groupingBy(LetterSource::cluster))
			.forEach((cluster, own) -> found.putAll(read(cluster, (scanner, deadline) -> own.stream()
				.distinct()
				.collect(Collectors.toMap(Function.identity(), (source) -> overview(scanner, source, deadline))))));
		return sources.stream().map((source) -> Objects.requireNonNull(found.get(source))).toList();
	}

	private SourceOverview overview(LetterScanner scanner, LetterSource source, Deadline deadline) {
		List<TopicOverview> topics = new ArrayList<>();
		try {
			Map<TopicPartition, LetterLog> logs = logs(scanner, source, deadline);
			for (String topic : new TreeSet<>(source.topics())) {
				LetterSample sample = new LetterSample(topic, logs);
				readOldest(scanner, sample, deadline);
				scanner.scan(sample.positions(), sample.ends(), this.settings.maxScan(), deadline.remaining(),
						sample::add);
				scanner.scan(sample.tails(TAIL), sample.ends(), Long.MAX_VALUE, deadline.remaining(), sample::addLast);
				topics.add(sample.overview());
			}
			return new SourceOverview(topics, null);
		}
		catch (BrowseException | ClusterException | UnreadableException ex) {
			return new SourceOverview(topics, ex.getMessage());
		}
	}

	/**
	 * Counts the unresolved dead letters.
	 * @param source topics to read
	 * @return the count and the oldest timestamp
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public LetterDepth depth(LetterSource source) {
		if (isEmpty(source)) {
			return new LetterDepth(0, null);
		}
		return read(source.cluster(), (scanner, deadline) -> {
			Map<TopicPartition, LetterLog> logs = logs(scanner, source, deadline);
			long count = 0;
			Instant oldest = null;
			for (String topic : source.topics()) {
				LetterSample sample = new LetterSample(topic, logs);
				readOldest(scanner, sample, deadline);
				count += sample.depth();
				Instant first = sample.oldest();
				oldest = (oldest == null || (first != null && first.isBefore(oldest))) ? first : oldest;
			}
			return new LetterDepth(count, oldest);
		});
	}

	/**
	 * Most queues have no dead letters, and so need no consumer that looks for them.
	 * Neither do those that may not read them; this method throws then.
	 */
	private boolean isEmpty(LetterSource source) {
		TopicAdmin topics = source.cluster().topics().quietly().within(this.settings.timeout());
		Collection<TopicState> states = topics.states(source.topics()).values();
		List<TopicPartition> partitions = states.stream().flatMap((topic) -> topic.partitions().stream()).toList();
		if (topics.offsets(partitions, OffsetSpec.earliest()).equals(topics.offsets(partitions, OffsetSpec.latest()))) {
			return true;
		}
		states.forEach((topic) -> topic.require(AclOperation.READ));
		source.cluster().groups().quietly().commits(Resolved.group(source.group()));
		return false;
	}

	/**
	 * Reuses the idle consumer, because Kafka's client logs dozens of lines per new
	 * consumer. A consumer is closed after an error.
	 */
	private <T> T read(KafkaCluster cluster, BiFunction<LetterScanner, Deadline, T> question) {
		if (!isFreeBefore(new Deadline(this.settings.timeout(), this.nanoTime))) {
			throw new BrowseException("Waited " + this.settings.timeout().toSeconds()
					+ " s for other searches; at most " + MOST_AT_ONCE + " run at once", null);
		}
		try {
			return readNow(cluster, question);
		}
		finally {
			this.free.release();
		}
	}

	private boolean isFreeBefore(Deadline deadline) {
		try {
			return this.free.tryAcquire(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new BrowseException("Interrupted while waiting for other searches", ex);
		}
	}

	private <T> T readNow(KafkaCluster cluster, BiFunction<LetterScanner, Deadline, T> question) {
		LetterScanner scanner = this.idle.remove(cluster);
		if (scanner == null) {
			scanner = this.scanners.apply(cluster);
		}
		try {
			T answer = question.apply(scanner, new Deadline(this.settings.timeout(), this.nanoTime));
			if (this.idle.putIfAbsent(cluster, scanner) == null) {
				scanner = null;
			}
			return answer;
		}
		finally {
			if (scanner != null) {
				scanner.close();
			}
			if (this.closed) {
				close();
			}
		}
	}

	@Override
	public void close() {
		this.closed = true;
		this.idle.keySet().stream().map(this.idle::remove).filter(Objects::nonNull).forEach(LetterScanner::close);
	}

	private static void readOldest(LetterScanner scanner, LetterSample sample, Deadline deadline) {
		scanner.scan(sample.positions(), sample.ends(), Long.MAX_VALUE, deadline.remaining(), sample::addFirst);
	}

	private Map<TopicPartition, LetterLog> logs(LetterScanner scanner, LetterSource source, Deadline deadline) {
		// Asks the broker, because a consumer may have cached a deleted topic.
		Collection<TopicState> topics = source.cluster()
			.topics()
			.within(deadline.remaining())
			.states(source.topics())
			.values();
		List<TopicPartition> partitions = topics.stream().flatMap((topic) -> topic.partitions().stream()).toList();
		Map<TopicPartition, LogSpan> spans = scanner.spans(partitions, deadline.remaining());
		// Read after the end offsets: records merged in between must not count as
		// unresolved.
		Map<TopicPartition, OffsetAndMetadata> commits = spans.isEmpty() ? Map.of()
				: source.cluster().groups().within(deadline.remaining()).commits(Resolved.group(source.group()));
		UnreadableCommits.refuse(source, topics, commits);
		Map<TopicPartition, LogSpan> now = isAnyBeyond(commits, spans)
				? scanner.spans(spans.keySet(), deadline.remaining()) : spans;
		Map<TopicPartition, LetterLog> logs = new HashMap<>();
		spans.forEach((partition, span) -> logs.put(partition,
				new LetterLog(span, Resolved.of(commits.get(partition), now.getOrDefault(partition, span).end()))));
		return logs;
	}

	/** Whether a job has resolved records beyond the end offsets read before. */
	private static boolean isAnyBeyond(Map<TopicPartition, OffsetAndMetadata> commits,
			Map<TopicPartition, LogSpan> spans) {
		return spans.entrySet().stream().anyMatch((entry) -> {
			OffsetAndMetadata commit = commits.get(entry.getKey());
			return commit != null && commit.offset() > entry.getValue().end();
		});
	}

}
