package io.queuestarter.internal.engine.deferred;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Groups the unfinished records of a range, for example by key, and estimates how long
 * each group needs. It measures that while it is asked regularly, so a queue with enough
 * room pays nothing. <em>Consumer thread only.</em>
 */
public final class BacklogWatch {

	/** Records count as large if they hold one in this many bytes of a limit. */
	public static final int LARGE_SHARE = 8;

	/** A backlog that ends sooner frees its memory by itself. */
	private static final Duration SOON = Duration.ofSeconds(1);

	/**
	 * In a shorter time, a cold start or a garbage collection would make every group seem
	 * slow.
	 */
	private static final long MIN_OBSERVED_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * After a longer time without a look, as in a pause, the measurements start again.
	 */
	private static final long MAX_GAP_NANOS = TimeUnit.SECONDS.toNanos(2);

	/** A smaller group frees too little to be worth a look. */
	private static final int MIN_RECORDS = 2;

	private final Function<Delivery, @Nullable Object> groupOf;

	/**
	 * Forgotten with their ranges. Refers to no record, because that would keep its range
	 * alive.
	 */
	private final Map<PartitionRange, Look> lastLooks = new WeakHashMap<>();

	/**
	 * Creates a watch.
	 * @param groupOf returns the group of a record, or null to leave it out
	 */
	public BacklogWatch(Function<Delivery, @Nullable Object> groupOf) {
		this.groupOf = groupOf;
	}

	/** The backlogs in a range's ledger, the oldest first. */
	public List<Backlog> backlogsOf(PartitionRange range, long nowNanos) {
		Map<Object, List<Delivery>> groups = new LinkedHashMap<>();
		range.ledger().forEachOutstanding((delivery) -> {
			Object group = delivery.context().isServed() ? this.groupOf.apply(delivery) : null;
			if (group != null) {
				groups.computeIfAbsent(group, (same) -> new ArrayList<>(2)).add(delivery);
			}
		});
		Look last = this.lastLooks.get(range);
		Map<Object, Start> before = (last != null && nowNanos - last.nanos() <= MAX_GAP_NANOS) ? last.starts()
				: Map.of();
		Map<Object, Start> starts = new HashMap<>();
		List<Backlog> backlogs = new ArrayList<>();
		groups.forEach((group, records) -> {
			if (records.size() >= MIN_RECORDS) {
				Start start = before.get(group);
				if (start == null || records.get(0).offset() > start.lastOffset()) {
					start = new Start(nowNanos, records.size(), records.getLast().offset());
				}
				starts.put(group, start);
				backlogs.add(new Backlog(records, start.nanosNeeded(records, nowNanos)));
			}
		});
		this.lastLooks.put(range, new Look(nowNanos, starts));
		return backlogs;
	}

	/** Selects among a range's unfinished records, also those of deferred keys. */
	public static List<Delivery> recordsOf(PartitionRange range, Predicate<Delivery> selects) {
		List<Delivery> records = new ArrayList<>();
		range.ranges().forEachOutstanding((delivery) -> {
			if (selects.test(delivery)) {
				records.add(delivery);
			}
		});
		return records;
	}

	/** Bytes of the content that is in memory. */
	public static long bytesOf(Collection<Delivery> records) {
		return records.stream()
			.filter((delivery) -> delivery.record() != null)
			.mapToLong((each) -> each.polled().size())
			.sum();
	}

	/**
	 * The unfinished records of one group.
	 *
	 * @param records by offset
	 * @param nanosNeeded time for all of them at the pace so far, or 0 while that is
	 * unknown
	 */
	public record Backlog(List<Delivery> records, long nanosNeeded) {

		public Delivery first() {
			return this.records.get(0);
		}

		/**
		 * Whether its first record has failed, or waits for an outage, a stuck call, a
		 * hold of its tenant or a record in the log.
		 */
		public boolean isFailing() {
			Delivery first = first();
			return first.hasFailed() || first.waits().isHeld() || first.waits().isParkedFor(WaitReason.OUTAGE)
					|| first.waits().isOutOfTurn() || first.waits().isParkedFor(WaitReason.CALL)
					|| first.waits().isParkedFor(WaitReason.RETRY_AFTER);
		}

		/** Whether it takes a large part of its partition's memory for some time. */
		public boolean isLarge() {
			return needsOver(SOON) && bytes() >= first().range().memory().bytes().limit() / LARGE_SHARE;
		}

		/** Whether it needs over ten seconds. */
		public boolean isBusy() {
			return needsOver(Duration.ofSeconds(10));
		}

		private boolean needsOver(Duration time) {
			return this.nanosNeeded > time.toNanos();
		}

		public long bytes() {
			return bytesOf(this.records);
		}

	}

	private record Look(long nanos, Map<Object, Start> starts) {

	}

	/** A group when it was first seen. */
	private record Start(long nanos, int records, long lastOffset) {

		long nanosNeeded(List<Delivery> now, long nowNanos) {
			long elapsed = nowNanos - this.nanos;
			if (elapsed < MIN_OBSERVED_NANOS) {
				return 0;
			}
			long finished = this.records
					- now.stream().takeWhile((delivery) -> delivery.offset() <= this.lastOffset).count();
			return (long) ((double) elapsed * now.size() / Math.max(1, finished));
		}

	}

}
