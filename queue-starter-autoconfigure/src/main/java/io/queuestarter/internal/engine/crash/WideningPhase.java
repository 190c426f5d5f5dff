package io.queuestarter.internal.engine.crash;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * Each suspect that passes lets one more run at a time, so that crashes with another
 * cause slow a queue only briefly. A crash names no record and is not counted. The next
 * owner starts with a {@link OneAtATimePhase} again, closer to the record. <em>Consumer
 * thread only.</em>
 */
final class WideningPhase implements CrashSearchPhase {

	private final CrashHost host;

	private final SearchedPartition partition;

	private final CrashMark plan;

	private final long startNanos;

	/** By offset. Workers read it. */
	private final Map<Long, Delivery> running = new ConcurrentHashMap<>();

	private long passed;

	private int width = 2;

	/** Last time at which a suspect was waiting or running. */
	private long busyNanos;

	WideningPhase(CrashHost host, SearchedPartition partition, CrashMark plan, int passed, long startNanos) {
		this.host = host;
		this.partition = partition;
		this.plan = plan;
		this.passed = passed;
		this.startNanos = startNanos;
		this.busyNanos = startNanos;
	}

	@Override
	public @Nullable CrashSearchPhase look(long nowNanos) {
		this.host.limitSuspects(this.partition);
		int before = this.running.size();
		this.running.values().removeIf((delivery) -> !OneAtATimePhase.isRunning(delivery));
		this.passed += before - this.running.size();
		this.width = Math.min(this.host.slots(), this.width + before - this.running.size());
		if (this.partition.isCaughtUp()) {
			return null;
		}
		Suspects suspects = this.partition.suspects();
		this.busyNanos = (before > 0 || suspects.first((offset) -> true) != null) ? nowNanos : this.busyNanos;
		boolean isOver = this.host.isSearched(this.partition, this.passed, nowNanos - this.startNanos,
				nowNanos - this.busyNanos);
		if (isOver || this.running.isEmpty()) {
			this.host.suspectLock().leave(this.partition);
		}
		if (isOver) {
			return MarkedRunPhase.wary(this.host, this.partition, nowNanos);
		}
		List<Delivery> next = this.partition.isStored(suspects.mark())
				? suspects.oldest(this.width - this.running.size()) : List.of();
		if (!next.isEmpty() && this.host.suspectLock().enter(this.partition)) {
			next.forEach((delivery) -> this.running.put(delivery.offset(), delivery));
			suspects.suspect((offset) -> !this.running.containsKey(offset));
		}
		return this;
	}

	@Override
	public CrashMark revoker() {
		return this.plan;
	}

	/** The next owner must not go through the records that have passed. */
	@Override
	public long commitNanos(long nowNanos) {
		return 0;
	}

	@Override
	public boolean isWaitedFor() {
		return true;
	}

}
