package io.queuestarter.internal.control.browse.count;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;

/**
 * Counts one queue's unresolved dead letters in one partition, and reuses the previous
 * count where it can. The count is kept in blocks of 4,096 offsets. A block is read again
 * only if one of its letters was resolved or deleted.
 * <p>
 * For example, offsets 0 to 9,999 are counted. Then letter 5,000 is merged, and ten
 * letters arrive. The counts of 0 to 4,095 and 8,192 to 9,999 are reused, and only 4,096
 * to 8,191 and the ten new letters are counted. <em>Not thread-safe.</em>
 */
final class PartitionCount {

	private static final int BLOCK_SIZE = 4096;

	private final LetterSource source;

	private final LetterLog log;

	private final LetterStatistics.Names names;

	/**
	 * By their first offset.
	 */
	private final Map<Long, Block> blocks = new HashMap<>();

	/**
	 * The offsets to read next. They cover the first consecutive blocks that are not
	 * fully counted.
	 */
	private final LogSpan toRead;

	/** Reuses the blocks of an earlier count that are still valid. */
	PartitionCount(LetterSource source, LetterLog log, @Nullable PartitionCount earlier, LetterStatistics.Names names) {
		this.names = names;
		this.source = source;
		this.log = log;
		if (earlier != null && earlier.log.topicId().equals(log.topicId())) {
			earlier.blocks.forEach((start, block) -> {
				// A block is dropped if it lies below the first unresolved letter,
				// reaches beyond the end of the log, or has had a letter resolved or
				// deleted.
				if (start + BLOCK_SIZE > log.firstUnresolved() && block.next <= log.span().end()
						&& block.fingerprint == log.fingerprint(start, block.next)) {
					this.blocks.put(start, block);
					block.statistics.registerNames(names);
				}
			});
		}
		List<LogSpan> run = uncountedSpans().dropWhile((span) -> span.size() == 0)
			.takeWhile((span) -> span.size() > 0)
			.toList();
		this.toRead = run.isEmpty() ? new LogSpan(0, 0) : new LogSpan(run.get(0).start(), run.getLast().end());
	}

	/**
	 * For each block, the offsets that are left to read.
	 */
	private Stream<LogSpan> uncountedSpans() {
		long end = this.log.span().end();
		return LongStream
			.iterate(startOf(this.log.firstUnresolved()), (start) -> start < end, (start) -> start + BLOCK_SIZE)
			.mapToObj((start) -> {
				Block block = this.blocks.get(start);
				long next = Math.max((block != null) ? block.next : start, this.log.span().start());
				return new LogSpan(this.log.resolved().nextUnresolved(next), Math.min(start + BLOCK_SIZE, end));
			});
	}

	private static long startOf(long offset) {
		return offset - offset % BLOCK_SIZE;
	}

	LogSpan toRead() {
		return this.toRead;
	}

	/**
	 * Counts a record, unless it is resolved, already counted or outside
	 * {@link #toRead()}. The scan must have begun at or before the start of that span.
	 */
	void add(DeadLetter letter) {
		long offset = letter.offset();
		if (this.toRead.contains(offset) && !this.log.resolved().contains(offset)) {
			Block block = this.blocks.computeIfAbsent(startOf(offset), Block::new);
			if (offset >= block.next) {
				block.statistics.add(letter, this.source, this.names);
				block.next = offset + 1;
				block.fingerprint = -1;
			}
		}
	}

	/**
	 * Notes where the scan has ended, which makes its blocks valid. If the scan fails
	 * before this call, its blocks are read again.
	 */
	void reached(long position) {
		long end = Math.min(position, this.toRead.end());
		for (long start = startOf(this.toRead.start()); start < end; start += BLOCK_SIZE) {
			Block block = this.blocks.computeIfAbsent(start, Block::new);
			block.next = Math.max(block.next, Math.min(start + BLOCK_SIZE, end));
			block.fingerprint = this.log.fingerprint(start, block.next);
		}
	}

	PartitionOverview overview() {
		LetterStatistics all = new LetterStatistics();
		this.blocks.values().forEach((block) -> all.add(block.statistics));
		return new PartitionOverview(this.log, all.bytesFromOldest(this.log.span().end()));
	}

	static TopicOverview overview(String topic, List<PartitionCount> partitions) {
		LetterStatistics all = new LetterStatistics();
		long toScan = 0;
		long left = 0;
		for (PartitionCount partition : partitions) {
			partition.blocks.values().forEach((block) -> all.add(block.statistics));
			toScan += new LogSpan(partition.log.firstUnresolved(), partition.log.span().end()).size();
			left += partition.uncountedSpans().mapToLong(LogSpan::size).sum();
		}
		return all.overview(topic, partitions.size(), toScan - left, toScan);
	}

	private static final class Block {

		private final LetterStatistics statistics = new LetterStatistics();

		/** The offsets of the block below this one are counted. */
		private long next;

		/**
		 * Hash of the unresolved offsets at the time they were counted; -1 while a scan
		 * is adding to the block.
		 */
		private long fingerprint;

		Block(long start) {
			this.next = start;
		}

	}

}
