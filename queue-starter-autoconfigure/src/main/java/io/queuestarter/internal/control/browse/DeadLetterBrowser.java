package io.queuestarter.internal.control.browse;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.count.DeadLetterCounter;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.RecordLookup;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.Scanners;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.browse.search.BackwardCursor;
import io.queuestarter.internal.control.browse.search.BackwardSearch;
import io.queuestarter.internal.control.browse.search.LetterCursor;
import io.queuestarter.internal.control.browse.search.LetterPage;
import io.queuestarter.internal.control.browse.search.LetterPass;
import io.queuestarter.internal.control.browse.search.LetterSearch;
import io.queuestarter.internal.control.browse.search.LetterView;
import io.queuestarter.internal.control.browse.search.ScanPlan;
import io.queuestarter.internal.control.browse.search.SearchSettings;

/**
 * Searches and counts dead letters. Read-only: it commits no offsets and joins no
 * consumer group. The configured timeout applies to the wait for other calls, and to the
 * search. <em>Thread-safe.</em>
 */
public final class DeadLetterBrowser implements AutoCloseable {

	private final Scanners scanners;

	private final Map<ReadAccess, DeadLetterCounter> counters = new ConcurrentHashMap<>();

	private final SearchSettings settings;

	private final RecordLookup records;

	public DeadLetterBrowser(Function<ReadAccess, LetterScanner> scanners, SearchSettings settings,
			LongSupplier nanoTime) {
		this.scanners = new Scanners(scanners, settings.timeout(), nanoTime);
		this.settings = settings;
		this.records = new RecordLookup(scanners, nanoTime);
	}

	/** Reads single records of any topic. */
	public RecordLookup records() {
		return this.records;
	}

	public SearchSettings settings() {
		return this.settings;
	}

	/**
	 * Returns one page of matching dead letters, in offset order within a partition. With
	 * the cursor {@code newest}, the newest come first.
	 * @param view converts each match
	 * @throws InvalidParameterException if the cursor does not belong to these topics
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public <T> LetterPage<T> search(LetterSource source, LetterSearch search, LetterView<T> view) {
		boolean isBackward = BackwardCursor.isBackward(search.cursor());
		ToLongFunction<TopicPartition> cursor = (search.cursor() != null && !isBackward)
				? LetterCursor.starts(search.cursor(), source.topics()) : (partition) -> 0;
		return this.scanners.lend(source.access(), (scanner) -> {
			ScanPlan plan = ScanPlan.of(logs(source, scanner), search, cursor, scanner.get(), this.scanners.deadline());
			if (isBackward) {
				return new BackwardSearch<>(source, search, view, plan).run(scanner.get(), this.settings.maxScan(),
						this.scanners.deadline());
			}
			Deadline deadline = this.scanners.deadline();
			List<T> found = new ArrayList<>();
			AtomicInteger compared = new AtomicInteger();
			long scanned = 0;
			while (plan.left() > 0) {
				Scan scan = scanner.get()
					.scan(LogSpan.between(LetterCursor.window(plan), plan.ends()), deadline.remaining(), (letter) -> {
						boolean resolved = plan.isResolved(letter);
						if ((!resolved || search.resolvedToo()) && source.owns(letter)) {
							compared.incrementAndGet();
							if (search.filter().matches(letter)) {
								found.add(view.of(letter, resolved));
							}
						}
						return found.size() < search.limit() && compared.get() < this.settings.maxScan();
					});
				plan.positions().putAll(scan.next());
				scanned += scan.scanned();
				StoppedBy reason = (found.size() == search.limit()) ? StoppedBy.LIMIT
						: (compared.get() == this.settings.maxScan()) ? StoppedBy.MAX_SCAN : scan.stoppedBy();
				if (reason != StoppedBy.END && plan.left() > 0) {
					return new LetterPage<>(found, scanned, false, LetterCursor.of(plan), reason);
				}
			}
			return new LetterPage<>(found, scanned, true, null, StoppedBy.END);
		});
	}

	/**
	 * Continues a pass over all dead letters, until it is complete or the timeout is
	 * over.
	 * @return {@code false} if the pass cannot continue, because letters were resolved or
	 * a topic was created again since it began
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public boolean advance(LetterSource source, LetterPass pass) {
		return this.scanners.lend(source.access(),
				(scanner) -> pass.advance(logs(source, scanner), scanner.get(), this.scanners.deadline()));
	}

	/**
	 * Lends a scanner to another kind of search, which then counts toward the limit of
	 * concurrent searches.
	 * @param task gets the scanner, and a supplier that reads the state of the
	 * dead-letter partitions
	 */
	public <T> T lend(LetterSource source,
			BiFunction<LetterScanner, Supplier<Map<TopicPartition, LetterLog>>, T> task) {
		return this.scanners.lend(source.access(), (scanner) -> task.apply(scanner.get(), () -> logs(source, scanner)));
	}

	/** Like the other {@code lend}, for a search outside of dead-letter topics. */
	public <T> T lend(ReadAccess access, Function<LetterScanner, T> task) {
		return this.scanners.lend(access, (scanner) -> task.apply(scanner.get()));
	}

	/**
	 * Reads one dead letter.
	 * @return the converted letter, or empty if the offset holds no letter of the queue
	 * @throws QueueException if the broker timed out or returned an error
	 */
	public <T> Optional<T> find(LetterSource source, TopicPartition partition, long offset, LetterView<T> view) {
		return this.scanners.lend(source.access(), (scanner) -> {
			LetterLog log = logs(source.only(Set.of(partition.topic())), scanner).get(partition);
			if (log == null || !log.span().contains(offset)) {
				return Optional.empty();
			}
			return Optional.ofNullable(scanner.get().recordInLog(partition, offset, this.settings.timeout()))
				.map(DeadLetter::of)
				.filter(source::owns)
				.map((letter) -> view.of(letter, log.resolved().contains(offset)));
		});
	}

	/**
	 * Counts the dead letters of several queues. If the timeout is too short, the counts
	 * are partial, and the next call continues them. If a source cannot be read, its
	 * overview contains the error.
	 * @param isQuiet whether to leave out requests that were denied recently
	 * @return one overview per source, in the same order
	 */
	public List<SourceOverview> overview(List<LetterSource> sources, boolean isQuiet) {
		Map<LetterSource, SourceOverview> found = new HashMap<>();
		sources.stream()
			.collect(Collectors.groupingBy(LetterSource::access))
			.forEach((access, own) -> found
				.putAll(this.counters.computeIfAbsent(access, (key) -> new DeadLetterCounter(access, this.scanners))
					.count(own, isQuiet)));
		return sources.stream().map((source) -> Objects.requireNonNull(found.get(source))).toList();
	}

	/** Drops the counts that are kept for the queues with some ids. */
	public void forgetCounts(Predicate<String> ids) {
		this.counters.values().forEach((counter) -> counter.forget(ids));
	}

	@Override
	public void close() {
		this.scanners.close();
		this.records.close();
	}

	private Map<TopicPartition, LetterLog> logs(LetterSource source, Supplier<LetterScanner> scanner) {
		return new LetterLogs(source.access(), List.of(source), this.settings.timeout(), false).of(source, scanner);
	}

}
