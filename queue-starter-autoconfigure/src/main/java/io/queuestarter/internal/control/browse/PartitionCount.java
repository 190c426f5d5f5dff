package io.queuestarter.internal.control.browse;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * The count of one queue's unresolved letters in one partition. It is kept in blocks of
 * offsets, so that only new letters are read, and blocks in which a letter was resolved
 * or deleted. <em>Not thread-safe.</em>
 */
final class PartitionCount {

	private static final int BLOCK = 4096;

	private final LetterSource source;

	private final LetterLog log;

	private final LetterStatistics.Names names;

	/**
	 * By their first offset.
	 */
	private final Map<Long, Block> blocks = new HashMap<>();

	/**
	 * The first run of offsets that are not counted.
	 */
	private final LogSpan wanted;

	/**
	 * Takes over what still holds of an earlier count.
	 */
	PartitionCount(LetterSource source, LetterLog log, @Nullable PartitionCount earlier, LetterStatistics.Names names) {
		this.names = names;
		this.source = source;
		this.log = log;
		if (earlier != null && earlier.log.topic().equals(log.topic())) {
			earlier.blocks.forEach((start, block) -> {
				if (start + BLOCK > log.first() && block.next <= log.span().end()
						&& block.fingerprint == log.fingerprint(start, block.next)) {
					this.blocks.put(start, block);
					block.tally.keepIn(names);
				}
			});
		}
		List<LogSpan> run = rests().dropWhile((rest) -> rest.size() == 0).takeWhile((rest) -> rest.size() > 0).toList();
		this.wanted = run.isEmpty() ? new LogSpan(0, 0)
				: new LogSpan(run.get(0).start(), run.get(run.size() - 1).end());
	}

	/**
	 * For each block, the offsets that are left to read.
	 */
	private Stream<LogSpan> rests() {
		long end = this.log.span().end();
		return LongStream.iterate(startOf(this.log.first()), (start) -> start < end, (start) -> start + BLOCK)
			.mapToObj((start) -> {
				Block block = this.blocks.get(start);
				long next = Math.max((block != null) ? block.next : start, this.log.span().start());
				return new LogSpan(this.log.resolved().next(next), Math.min(start + BLOCK, end));
			});
	}

	private static long startOf(long offset) {
		return offset - offset % BLOCK;
	}

	LogSpan wanted() {
		return this.wanted;
	}

	/**
	 * Takes a record of a scan that began no later than the wanted offsets.
	 */
	void add(DeadLetter letter) {
		long offset = letter.offset();
		if (offset >= this.wanted.start() && offset < this.wanted.end() && !this.log.resolved().contains(offset)) {
			Block block = this.blocks.computeIfAbsent(startOf(offset), Block::new);
			if (offset >= block.next) {
				block.tally.add(letter, this.source, this.names);
				block.next = offset + 1;
				block.fingerprint = -1;
			}
		}
	}

	/**
	 * That scan has ended. Without this call, its blocks are read again.
	 */
	void reached(long position) {
		long end = Math.min(position, this.wanted.end());
		for (long start = startOf(this.wanted.start()); start < end; start += BLOCK) {
			Block block = this.blocks.computeIfAbsent(start, Block::new);
			block.next = Math.max(block.next, Math.min(start + BLOCK, end));
			block.fingerprint = this.log.fingerprint(start, block.next);
		}
	}

	static TopicOverview overview(String topic, List<PartitionCount> partitions) {
		LetterStatistics all = new LetterStatistics();
		long toScan = 0;
		long left = 0;
		for (PartitionCount partition : partitions) {
			partition.blocks.values().forEach((block) -> all.add(block.tally));
			toScan += new LogSpan(partition.log.first(), partition.log.span().end()).size();
			left += partition.rests().mapToLong(LogSpan::size).sum();
		}
		return all.overview(topic, partitions.size(), toScan - left, toScan);
	}

	private static final class Block {

		private final LetterStatistics tally = new LetterStatistics();

		/**
		 * The offsets below are counted.
		 */
		private long next;

		/**
		 * Of these offsets, when they were counted.
		 */
		private long fingerprint;

		Block(long start) {
			this.next = start;
		}

	}

}
