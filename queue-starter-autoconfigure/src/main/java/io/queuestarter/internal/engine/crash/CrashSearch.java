package io.queuestarter.internal.engine.crash;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.handover.KeptCalls;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OwnerMark;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Searches the partitions of one consumer for a record that kills the process. Such a
 * record would otherwise crash one owner after the other, because attempts are counted
 * only in memory.
 * <p>
 * A crash leaves nothing but the last commit. So each owner commits a {@link CrashMark}
 * that says what it is about to do, and an owner that finds a mark is one step more
 * careful:
 * <ul>
 * <li>After up to two crashes, records run as usual, but frequent commits narrow down the
 * <em>suspects</em>, the records that may be the cause ({@link MarkedRunPhase}). The
 * first crash may leave no mark.</li>
 * <li>After three, the suspects run one at a time, and the mark names each before it
 * starts ({@link OneAtATimePhase}).</li>
 * <li>After four or five, the named record runs while no other suspect of the process
 * does.</li>
 * <li>After six, that record is dead-lettered ({@link DeadLetterPhase}).</li>
 * </ul>
 * <p>
 * If an owner completes its step without a crash, the count of crashes starts again.
 * <em>Consumer thread only.</em>
 */
public final class CrashSearch implements PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(CrashSearch.class);

	/**
	 * Crashes after which a record is dead-lettered. At least five of them are real,
	 * because only the first is assumed.
	 */
	private static final int CRASHES_TO_DEAD_LETTER = 6;

	/**
	 * Each check visits all watched partitions, so checks are one millisecond apart for
	 * every 50 partitions.
	 */
	private static final int WATCHES_PER_MILLI = 50;

	/** Null if the search is off. */
	private final @Nullable CrashHost host;

	private final Map<PartitionRanges, Watch> watches = new LinkedHashMap<>();

	private long checkedNanos;

	/**
	 * Whether the last check was skipped because it came too early. No phase has changed
	 * then.
	 */
	private boolean isPostponed;

	/**
	 * Creates a search.
	 * @param host the queue, or {@code null} to watch nothing
	 */
	public CrashSearch(@Nullable CrashHost host) {
		this.host = host;
	}

	/**
	 * Starts to watch a partition that was just assigned. Call it before the first record
	 * runs.
	 */
	public void begin(SearchedPartition partition, long nowNanos) {
		if (this.host != null) {
			this.checkedNanos = nowNanos;
			CrashMark found = this.host.evictions()
				.withoutEviction(partition.id(), partition.suspects().mark().crash());
			CrashSearchPhase phase = firstPhase(this.host, partition, found.next(), nowNanos);
			this.watches.put(partition.ranges(), new Watch(partition, phase, this.host.endedSearches().getAsInt()));
		}
		else {
			partition.suspects().mark(CrashMark.NONE);
		}
	}

	/**
	 * Chooses the phase for the step that this owner must take.
	 * @param plan the mark that follows the previous owner's mark
	 */
	private static CrashSearchPhase firstPhase(CrashHost host, SearchedPartition partition, CrashMark plan,
			long nowNanos) {
		return switch (plan.step()) {
			case NONE, START, REPEAT -> new MarkedRunPhase(host, partition, plan, nowNanos);
			case SINGLE -> {
				LOGGER.warn("Queue '{}': the owners of '{}' crashed repeatedly at the same records; "
						+ "these now run one at a time at first. The cause may be one of them, or may lie elsewhere",
						host.queue(), partition.id());
				yield new OneAtATimePhase(host, partition, plan, nowNanos);
			}
			case ALONE -> {
				// The commit that has settled the record may still name it.
				if (!partition.ranges().backlogs().mayHold(plan.offset()) && partition.ranges()
					.all()
					.stream()
					.anyMatch((range) -> range.progress().above().settled().contains(plan.offset()))) {
					yield MarkedRunPhase.withCountReset(host, partition, nowNanos);
				}
				if (plan.crashes() >= CRASHES_TO_DEAD_LETTER) {
					yield new DeadLetterPhase(host, partition, plan, nowNanos);
				}
				LOGGER.warn("Queue '{}': {}@{} was running in the last crash; it now runs alone", host.queue(),
						partition.id(), plan.offset());
				yield new OneAtATimePhase(host, partition, plan, nowNanos);
			}
		};
	}

	/**
	 * Lets the phase of each watched partition take its next step. Call it between two
	 * polls.
	 */
	@Override
	public void run(long nowNanos) {
		this.isPostponed = nowNanos - this.checkedNanos < TimeUnit.MILLISECONDS
			.toNanos(this.watches.size() / WATCHES_PER_MILLI) && !this.watches.isEmpty();
		if (!this.isPostponed) {
			this.checkedNanos = nowNanos;
			advance(nowNanos);
		}
	}

	private void advance(long nowNanos) {
		CrashHost queue = this.host;
		// A record that ran out of memory has ended, but must not count as harmless.
		if (queue == null || this.watches.isEmpty() || queue.isOutOfMemory().getAsBoolean()) {
			return;
		}
		this.watches.values().removeIf((watch) -> {
			OwnerMark mark = watch.partition.suspects().mark();
			CrashSearchPhase next = (watch.partition.isClosed()
					|| watch.endedSearches != queue.endedSearches().getAsInt()) ? null : watch.phase.advance(nowNanos);
			if (queue.isOutOfMemory().getAsBoolean()) {
				// Memory ran out during this step, so restore the earlier mark.
				watch.partition.suspects().mark(mark);
				return false;
			}
			if (next != null) {
				watch.phase = next;
			}
			else {
				finish(queue, watch.partition);
			}
			return next == null;
		});
		markTogether(nowNanos);
	}

	/**
	 * While records wait for a mark, all partitions with a backlog get theirs in the same
	 * commit. Otherwise each would wait for a commit of its own, and the consumer would
	 * fill its memory with their records meanwhile. After a crash, partitions are marked
	 * only as their records arrive, because they may have to wait for a suspect.
	 */
	private void markTogether(long nowNanos) {
		List<MarkedRunPhase> phases = new ArrayList<>();
		for (Watch watch : this.watches.values()) {
			if (!(watch.phase instanceof MarkedRunPhase phase) || phase.isRepeat()) {
				return;
			}
			phases.add(phase);
		}
		if (phases.stream().anyMatch(MarkedRunPhase::awaitsMark)) {
			phases.forEach((phase) -> phase.markAhead(nowNanos));
		}
	}

	/**
	 * Returns a partition to normal operation: no mark, no suspects and no limit on its
	 * records.
	 */
	private static void finish(CrashHost host, SearchedPartition partition) {
		host.suspectLock().leave(partition);
		partition.suspects().mark(CrashMark.NONE);
		partition.suspects().suspect(null);
		partition.limitIntake(Long.MAX_VALUE);
	}

	/**
	 * Ends the watch of a partition, and sets the mark of its last commit. If the process
	 * is dying, the mark stays as a crash would leave it.
	 * @param partition a partition whose records in flight have ended, or are about to be
	 * cancelled
	 */
	public void end(PartitionRanges partition) {
		Watch watch = this.watches.remove(partition);
		if (watch != null && this.host != null) {
			this.host.suspectLock().leave(watch.partition);
			if (!this.host.isOutOfMemory().getAsBoolean() && !watch.partition.hasAny(CrashSearch::isExiting)) {
				partition.suspects().mark(watch.phase.markOnRevocation());
			}
		}
	}

	/**
	 * The group has removed this consumer after a short silence, which is no crash. Call
	 * it after {@link #end}.
	 */
	public void evicted(PartitionRanges partition) {
		if (this.host != null) {
			this.host.evictions()
				.add(partition.last().partition(), partition.watermark(), partition.suspects().mark().crash());
		}
	}

	/**
	 * Whether the partition may be handed over while its calls continue. It may not if
	 * the process is dying, or if the search needs to see how the calls end.
	 */
	public boolean allowsHandover(PartitionRanges partition) {
		Watch watch = this.watches.get(partition);
		List<Delivery> unsettled = new ArrayList<>();
		partition.forEachOutstanding(unsettled::add);
		return (this.host == null || !this.host.isOutOfMemory().getAsBoolean())
				&& unsettled.stream().noneMatch(CrashSearch::isExiting) && (watch == null
						|| (!partition.suspects().exist() && watch.phase.markOnRevocation().equals(CrashMark.NONE)));
	}

	/**
	 * Keeps suspects from starting to run alone while calls of revoked partitions
	 * continue. Such a call may kill the process, and the crash would count against the
	 * suspect.
	 */
	public void keepSuspectsFrom(KeptCalls calls) {
		if (this.host != null) {
			SuspectLock lock = this.host.suspectLock();
			lock.addRunning(calls);
			// A call that takes an hour must not stop the partition of the suspect.
			calls.onEndOrAfterAMinute(() -> lock.leave(calls));
		}
	}

	/** Ends all watches. */
	@Override
	public void close() {
		this.watches.keySet().stream().toList().forEach(this::end);
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		return needsShortPoll() ? SOON_NANOS : NO_DEADLINE;
	}

	/**
	 * Whether the record's handler has called {@code System.exit}, and waits for the
	 * shutdown.
	 */
	private static boolean isExiting(Delivery delivery) {
		Attempt attempt = delivery.attempt();
		return attempt != null && attempt.cancellation().stack().stream().anyMatch(CrashSearch::isExit);
	}

	private static boolean isExit(StackTraceElement frame) {
		return frame.getClassName().equals(Runtime.class.getName()) && frame.getMethodName().equals("exit");
	}

	/**
	 * The commit interval that the search needs now, or {@link Long#MAX_VALUE} if the
	 * usual interval will do.
	 */
	public long commitIntervalNanos(long nowNanos) {
		if (this.isPostponed) {
			return Long.MAX_VALUE;
		}
		long shortest = Long.MAX_VALUE;
		for (Watch watch : this.watches.values()) {
			shortest = Math.min(shortest, watch.phase.commitIntervalNanos(nowNanos));
		}
		return shortest;
	}

	/**
	 * Whether records wait for the next step of the search, so that the next poll must be
	 * short.
	 */
	public boolean needsShortPoll() {
		return !this.watches.isEmpty() && (this.isPostponed
				|| this.watches.values().stream().anyMatch((watch) -> watch.phase.needsShortPoll()));
	}

	/** Whether a suspect must run alone, so that other watched partitions wait for it. */
	public boolean hasSuspectToRunAlone() {
		return this.host != null && !this.watches.isEmpty() && this.host.suspectLock().isExclusiveRequested();
	}

	/** The search in one partition. */
	private static final class Watch {

		private final SearchedPartition partition;

		/**
		 * How often operators had ended the searches when this search began. A change
		 * ends it.
		 */
		private final int endedSearches;

		private CrashSearchPhase phase;

		Watch(SearchedPartition partition, CrashSearchPhase phase, int endedSearches) {
			this.endedSearches = endedSearches;
			this.partition = partition;
			this.phase = phase;
		}

	}

}
