package io.queuestarter.internal.control.browse.search;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.apache.kafka.common.TopicPartition;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Finds one page of dead letters, the newest first. Kafka reads only forward, so the
 * search reads chunks from the end of each partition, and merges their matches by
 * timestamp. The chunks grow fourfold in each round. For a page of 50 and one partition
 * that ends at 1,000, it reads the offsets 900 to 999, then 500 to 899, and so on until
 * the page is full. <em>Not thread-safe.</em>
 */
public final class BackwardSearch<T> {

	/** Maximum number of offsets in the first round, over all partitions. */
	private static final int FIRST_ROUND = 1_000;

	/** Maximum number of offsets in any round, over all partitions. */
	private static final int LARGEST_ROUND = 20_000;

	/**
	 * A match is normally converted only when it enters the page, because most are never
	 * shown. A letter above this size is converted at once, so that it does not stay in
	 * memory.
	 */
	private static final int MAX_BUFFERED_LETTER_BYTES = 4 * 1024;

	private final LetterSource source;

	private final LetterSearch search;

	private final LetterView<T> view;

	private final ScanPlan plan;

	private final Map<TopicPartition, Tail> tails = new HashMap<>();

	private final List<T> found = new ArrayList<>();

	private long scanned;

	private long compared;

	public BackwardSearch(LetterSource source, LetterSearch search, LetterView<T> view, ScanPlan plan) {
		this.source = source;
		this.search = search;
		this.view = view;
		this.plan = plan;
		Map<TopicPartition, Long> cursor = (search.cursor() != null && !search.cursor().equals(BackwardCursor.NEWEST))
				? BackwardCursor.read(search.cursor(), source.topics()) : plan.ends();
		plan.positions().forEach((partition, start) -> {
			long end = Math.min(plan.ends().getOrDefault(partition, 0L), cursor.getOrDefault(partition, 0L));
			OffsetRanges resolved = search.resolvedToo() ? OffsetRanges.EMPTY
					: Objects.requireNonNull(plan.logs().get(partition)).resolved().above();
			this.tails.put(partition, new Tail(resolved.missing(start, end)));
		});
	}

	public LetterPage<T> run(LetterScanner scanner, int maxScan, Deadline deadline) {
		long chunkSize = Math.max(2, Math.min(2L * this.search.limit(), FIRST_ROUND / Math.max(1, this.tails.size())));
		while (!isFull() && !remaining().isEmpty() && this.compared < maxScan && !deadline.isOver()) {
			read(scanner, chunkSize, deadline);
			take(false);
			chunkSize = Math.min(4 * chunkSize, LARGEST_ROUND);
		}
		take(true);
		Map<TopicPartition, Long> remaining = remaining();
		if (remaining.isEmpty()) {
			return new LetterPage<>(this.found, this.scanned, true, null, StoppedBy.END);
		}
		return new LetterPage<>(this.found, this.scanned, false, BackwardCursor.write(remaining),
				isFull() ? StoppedBy.LIMIT : (this.compared >= maxScan) ? StoppedBy.MAX_SCAN : StoppedBy.TIMEOUT);
	}

	private boolean isFull() {
		return this.found.size() >= this.search.limit();
	}

	/** For each unfinished partition, the offset below which the next page continues. */
	private Map<TopicPartition, Long> remaining() {
		Map<TopicPartition, Long> ends = new HashMap<>();
		this.tails.forEach((partition, tail) -> ends.put(partition,
				tail.matches.isEmpty() ? tail.unread.end() : tail.matches.getLast().offset() + 1));
		ends.values().removeIf((end) -> end == 0);
		return ends;
	}

	/** Reads the next chunk of each partition that has no buffered match. */
	private void read(LetterScanner scanner, long chunkSize, Deadline deadline) {
		Map<TopicPartition, LogSpan> chunks = new HashMap<>();
		long size = Math.max(2, Math.min(chunkSize,
				LARGEST_ROUND / Math.max(1, this.tails.values().stream().filter(Tail::mustBeRead).count())));
		this.tails.forEach((partition, tail) -> {
			if (tail.mustBeRead()) {
				long end = tail.unread.end();
				chunks.put(partition, new LogSpan(Math.max(tail.unread.first(0), end - size), end));
			}
		});
		Scan scan = scanner.read(chunks, deadline.remaining(), this::visit);
		this.scanned += scan.scanned();
		chunks.forEach((partition, chunk) -> {
			Tail tail = Objects.requireNonNull(this.tails.get(partition));
			// After a timeout, the newest letters of the chunk are missing, so it must
			// be read again.
			if (scan.next().getOrDefault(partition, chunk.start()) < chunk.end()) {
				tail.matches.clear();
			}
			else {
				// If the buffer is full, older matches of this chunk may have been
				// dropped. So the offsets below the oldest buffered match stay unread.
				tail.unread = tail.unread.below(
						(tail.matches.size() < this.search.limit()) ? chunk.start() : tail.matches.getFirst().offset());
			}
		});
	}

	private void visit(DeadLetter letter) {
		Tail tail = Objects.requireNonNull(this.tails.get(letter.partition()));
		tail.earliest = Math.min(tail.earliest, letter.record().timestamp());
		if (tail.unread.contains(letter.offset()) && this.source.owns(letter)) {
			this.compared++;
			if (this.search.filter().matches(letter)) {
				Supplier<T> result = () -> this.view.of(letter, this.plan.isResolved(letter));
				tail.matches.add(new Match<>(letter.offset(), letter.record().timestamp(),
						(RangeMemory.sizeOf(letter.record()) > MAX_BUFFERED_LETTER_BYTES)
								? SingletonSupplier.of(result.get())::obtain : result));
			}
		}
		// One page needs no more matches than this, so the oldest is dropped.
		if (tail.matches.size() > this.search.limit()) {
			tail.matches.remove();
		}
	}

	/**
	 * Moves the newest matches to the page, as long as no unread letter can be newer.
	 * @param isLast whether nothing more will be read, so that unread letters do not
	 * matter
	 */
	private void take(boolean isLast) {
		while (!isFull()) {
			Tail newest = this.tails.values()
				.stream()
				.filter((tail) -> !tail.matches.isEmpty() || (!isLast && tail.mustBeRead()))
				.max(Comparator.comparingLong(Tail::time))
				.orElse(null);
			if (newest == null || newest.matches.isEmpty()) {
				return;
			}
			this.found.add(newest.matches.removeLast().result().get());
		}
	}

	/** The part of one partition that is not on a page yet. */
	private final class Tail {

		/** In the order of their offsets. */
		private final Deque<Match<T>> matches = new ArrayDeque<>();

		/** Offsets below the buffered matches that must still be searched. */
		private OffsetRanges unread;

		/** The lowest timestamp that was read. */
		private long earliest = Long.MAX_VALUE;

		Tail(OffsetRanges unread) {
			this.unread = unread;
		}

		boolean mustBeRead() {
			return this.matches.isEmpty() && !this.unread.isEmpty();
		}

		/**
		 * The timestamp of the newest buffered match, or else the latest that an unread
		 * letter is expected to have.
		 */
		long time() {
			return this.matches.isEmpty() ? this.earliest : this.matches.getLast().timestamp();
		}

	}

	private record Match<T>(long offset, long timestamp, Supplier<T> result) {

	}

}
