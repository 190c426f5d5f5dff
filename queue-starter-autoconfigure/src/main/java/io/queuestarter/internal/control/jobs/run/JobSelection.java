package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.resolved.ResolvedLog;

/**
 * Knows which letters a running job selects, and tells a job without a plan how many it
 * has to move. For that count, it reads ahead of the job. It asks the filter only once
 * for each letter, because the filter decodes content and counts what it cannot compare.
 * <em>Job thread only.</em>
 */
final class JobSelection {

	private static final Logger LOGGER = LoggerFactory.getLogger(JobSelection.class);

	/**
	 * The count and the job take turns of this length. The job begins, so a short one
	 * reads nothing twice.
	 */
	private static final Duration TURN = Duration.ofSeconds(1);

	private static final int BLOCK_OFFSETS = 4_096;

	private final Job job;

	private final LetterSelector selector;

	private final ResolvedLog resolved;

	private final LetterFeed feed;

	private final LetterScanner scanner;

	private final Map<TopicPartition, Long> ends;

	/** By partition, and by offset divided by {@link #BLOCK_OFFSETS}. */
	private final Map<TopicPartition, NavigableMap<Long, Block>> blocks = new HashMap<>();

	/** The next offsets to count. */
	private final Map<TopicPartition, Long> positions = new HashMap<>();

	private long toMove;

	private boolean hasReadAll;

	private Deadline nextTurn;

	JobSelection(Job job, LetterSelector selector, ResolvedLog resolved, LetterFeed feed, LetterScanner scanner,
			Map<TopicPartition, Long> ends) {
		this.job = job;
		this.selector = selector;
		this.resolved = resolved;
		this.feed = feed;
		this.scanner = scanner;
		this.ends = ends;
		this.nextTurn = turn();
	}

	/** Whether a letter is unresolved, belongs to the queue and matches the filter. */
	boolean matches(DeadLetter letter) {
		if (this.resolved.of(letter.partition()).contains(letter.offset())) {
			return false;
		}
		Block block = blocksOf(letter).computeIfAbsent(letter.offset() / BLOCK_OFFSETS,
				(number) -> new Block(new BitSet(), new BitSet(), new BitSet()));
		int index = indexOf(letter);
		if (!block.judged().get(index)) {
			boolean matches = this.selector.selects(letter);
			boolean moves = matches && this.selector.skipReason(letter) == null
					&& this.selector.refusal(letter) == null;
			block.judged().set(index);
			block.matches().set(index, matches);
			block.moves().set(index, moves);
			this.toMove += moves ? 1 : 0;
		}
		return block.matches().get(index);
	}

	/** Whether a letter matches, and nothing is known that keeps it from moving. */
	boolean isToMove(DeadLetter letter) {
		return matches(letter) && isCounted(letter);
	}

	private boolean isCounted(DeadLetter letter) {
		Block block = blocksOf(letter).get(letter.offset() / BLOCK_OFFSETS);
		return block != null && block.moves().get(indexOf(letter));
	}

	/**
	 * Notes that the job has passed a letter.
	 * @param isLeftOut whether it has skipped or refused the letter
	 */
	void passed(DeadLetter letter, boolean isLeftOut) {
		this.toMove -= (isLeftOut && isCounted(letter)) ? 1 : 0;
		NavigableMap<Long, Block> known = blocksOf(letter);
		while (!known.isEmpty() && known.firstKey() < letter.offset() / BLOCK_OFFSETS) {
			known.pollFirstEntry();
		}
	}

	private NavigableMap<Long, Block> blocksOf(DeadLetter letter) {
		return this.blocks.computeIfAbsent(letter.partition(), (partition) -> new TreeMap<>());
	}

	private static int indexOf(DeadLetter letter) {
		return (int) (letter.offset() % BLOCK_OFFSETS);
	}

	/**
	 * Continues the count if it has its turn, and tells the job the result. Waits for the
	 * broker.
	 */
	void count() {
		if (this.job.request().plannedLetters() != null) {
			return;
		}
		if (!isComplete() && this.nextTurn.isOver()) {
			readAhead();
			this.nextTurn = turn();
		}
		if (isComplete()) {
			this.job.planned(Math.min(this.toMove, this.job.request().max()));
		}
	}

	private boolean isComplete() {
		return this.hasReadAll || this.feed.isLinedUp() || this.toMove >= this.job.request().max();
	}

	private void readAhead() {
		this.feed.positions().forEach((partition, next) -> this.positions.merge(partition, next, Math::max));
		Deadline turn = turn();
		try {
			Scan scan = this.scanner.scan(LogSpan.between(this.positions, this.ends), TURN, (letter) -> {
				matches(letter);
				return !turn.isOver() && !isComplete();
			});
			this.positions.putAll(scan.next());
			this.hasReadAll = scan.stoppedBy() == StoppedBy.END;
		}
		catch (QueueException ex) {
			LOGGER.debug("{} could not count its letters, and tries again", this.job, ex);
		}
	}

	private Deadline turn() {
		return new Deadline(TURN, this.job.time()::nanoTime);
	}

	/** What is known of neighbouring offsets, with one bit for each. */
	private record Block(BitSet judged, BitSet matches, BitSet moves) {

	}

}
