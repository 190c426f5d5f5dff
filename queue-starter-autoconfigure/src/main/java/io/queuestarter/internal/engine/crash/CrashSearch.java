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

/**
 * Searches the partitions of one consumer for a record that kills the process.
 * <em>Consumer thread only.</em>
 */
/*
 * A crash leaves nothing but the last commit, so each owner commits what it is about to
 * do. The next owner is one step more careful.
 *
 * The first crash may leave no mark. The second has a known place, and the third happens
 * there again (MarkedRunPhase). The fourth names a record, and in two more that record
 * runs alone (OneAtATimePhase). After these, the record is dead-lettered
 * (DeadLetterPhase). An owner that gets through its step starts the count again.
 */
public final class CrashSearch {

	private static final Logger LOGGER = LoggerFactory.getLogger(CrashSearch.class);

	/** At least five real ones: the first is only assumed. */
	private static final int MOST_CRASHES = 6;

	/** A look visits all watches, so looks are a millisecond apart for every so many. */
	private static final int WATCHES_PER_MILLI = 50;

	/** Null if the consumer belongs to no queue, or the search is off. */
	private final @Nullable CrashHost host;

	private final Map<PartitionRanges, Watch> watches = new LinkedHashMap<>();

	private long lookedNanos;

	/** Whether the last look came too early, so that each phase has stayed as it was. */
	private boolean isPostponed;

	/**
	 * Creates a search.
	 * @param host the queue, or {@code null} to watch nothing
	 */
	public CrashSearch(@Nullable CrashHost host) {
		this.host = host;
	}

	/**
	 * Starts to watch a partition, before its first record.
	 * @param partition a partition that was just assigned
	 * @param nowNanos current time
	 */
	public void begin(SearchedPartition partition, long nowNanos) {
		if (this.host != null) {
			this.lookedNanos = nowNanos;
			CrashSearchPhase phase = phase(this.host, partition, partition.suspects().mark().next(), nowNanos);
			this.watches.put(partition.ranges(), new Watch(partition, phase, this.host.ends().getAsInt()));
		}
		else {
			partition.suspects().mark(CrashMark.NONE);
		}
	}

	private static CrashSearchPhase phase(CrashHost host, SearchedPartition partition, CrashMark plan, long nowNanos) {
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
				if (partition.ranges()
					.all()
					.stream()
					.anyMatch((range) -> range.progress().above().settled().contains(plan.offset()))) {
					yield MarkedRunPhase.cleared(host, partition, nowNanos);
				}
				if (plan.crashes() >= MOST_CRASHES) {
					yield new DeadLetterPhase(host, partition, plan, nowNanos);
				}
				LOGGER.warn("Queue '{}': {}@{} was running in the last crash; it now runs alone", host.queue(),
						partition.id(), plan.offset());
				yield new OneAtATimePhase(host, partition, plan, nowNanos);
			}
		};
	}

	/**
	 * Moves the search on. Call it between two polls.
	 * @param nowNanos current time
	 */
	public void look(long nowNanos) {
		this.isPostponed = nowNanos - this.lookedNanos < TimeUnit.MILLISECONDS
			.toNanos(this.watches.size() / WATCHES_PER_MILLI) && !this.watches.isEmpty();
		if (!this.isPostponed) {
			this.lookedNanos = nowNanos;
			advance(nowNanos);
		}
	}

	private void advance(long nowNanos) {
		CrashHost queue = this.host;
		// A record that was out of memory has ended, but it has not passed.
		if (queue == null || this.watches.isEmpty() || queue.isOutOfMemory().getAsBoolean()) {
			return;
		}
		this.watches.values().removeIf((watch) -> {
			CrashMark mark = watch.partition.suspects().mark();
			CrashSearchPhase next = (watch.partition.isClosed() || watch.ends != queue.ends().getAsInt()) ? null
					: watch.phase.look(nowNanos);
			if (queue.isOutOfMemory().getAsBoolean()) {
				// It happened during this look.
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
	}

	private static void finish(CrashHost host, SearchedPartition partition) {
		host.suspectLock().leave(partition);
		partition.suspects().mark(CrashMark.NONE);
		partition.suspects().suspect(null);
		partition.admit(Long.MAX_VALUE);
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
				partition.suspects().mark(watch.phase.revoker());
			}
		}
	}

	/** Whether no call of a partition must be watched until its end. */
	public boolean mayEndEarly(PartitionRanges partition) {
		Watch watch = this.watches.get(partition);
		List<Delivery> open = new ArrayList<>();
		partition.forEachOutstanding(open::add);
		return (this.host == null || !this.host.isOutOfMemory().getAsBoolean())
				&& open.stream().noneMatch(CrashSearch::isExiting)
				&& (watch == null || (!partition.suspects().exist() && watch.phase.revoker().equals(CrashMark.NONE)));
	}

	/**
	 * Calls of revoked partitions may still kill the process, so no suspect starts to run
	 * alone beside them.
	 */
	public void keepSuspectsFrom(KeptCalls calls) {
		if (this.host != null) {
			SuspectLock lock = this.host.suspectLock();
			lock.addRunning(calls);
			// A job of an hour must not stop the partition of the suspect.
			calls.onEndOrAfterAMinute(() -> lock.leave(calls));
		}
	}

	/** Ends all watches. */
	public void close() {
		this.watches.keySet().stream().toList().forEach(this::end);
	}

	/** Whether its handler has called {@code System.exit}, and waits for the shutdown. */
	private static boolean isExiting(Delivery delivery) {
		Attempt attempt = delivery.attempt();
		return attempt != null && attempt.stack().stream().anyMatch(CrashSearch::isExit);
	}

	private static boolean isExit(StackTraceElement frame) {
		return frame.getClassName().equals(Runtime.class.getName()) && frame.getMethodName().equals("exit");
	}

	/**
	 * Longest time between two commits.
	 * @param nowNanos current time
	 * @return {@link Long#MAX_VALUE} if the usual interval will do
	 */
	public long commitNanos(long nowNanos) {
		if (this.isPostponed) {
			return Long.MAX_VALUE;
		}
		long least = Long.MAX_VALUE;
		for (Watch watch : this.watches.values()) {
			least = Math.min(least, watch.phase.commitNanos(nowNanos));
		}
		return least;
	}

	/**
	 * Whether records wait for the next look.
	 * @return {@code true} if the next poll must be short
	 */
	public boolean isWaitedFor() {
		return !this.watches.isEmpty()
				&& (this.isPostponed || this.watches.values().stream().anyMatch((watch) -> watch.phase.isWaitedFor()));
	}

	/** Whether a suspect must run alone, so that other watched partitions wait for it. */
	public boolean hasSuspectToRunAlone() {
		return this.host != null && !this.watches.isEmpty() && this.host.suspectLock().isWanted();
	}

	private static final class Watch {

		private final SearchedPartition partition;

		private final int ends;

		private CrashSearchPhase phase;

		Watch(SearchedPartition partition, CrashSearchPhase phase, int ends) {
			this.ends = ends;
			this.partition = partition;
			this.phase = phase;
		}

	}

}
