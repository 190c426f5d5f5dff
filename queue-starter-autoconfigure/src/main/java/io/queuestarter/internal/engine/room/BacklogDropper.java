package io.queuestarter.internal.engine.room;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.queuestarter.internal.engine.deferred.BacklogWatch;
import io.queuestarter.internal.engine.deferred.BacklogWatch.Backlog;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Frees the memory of ranges that have spent a budget, where deferring has not done that.
 * Records lose their content, and are fetched again in turn. That is slower than running
 * them from memory, so an evenly spread backlog is left alone. <em>Consumer thread
 * only.</em>
 *
 * @param limit that of the budget
 */
record BacklogDropper(Refetcher refetcher, List<PartitionRange> ranges, long limit) {

	/**
	 * In a pause, only reading on can find the healthy record that ends it. Beyond so
	 * many keys, all are probably down, and their records would be read twice in vain.
	 */
	private static final int MAX_KEYS_IN_PAUSE = 1_000;

	/** Returns whether any record was dropped. */
	boolean drop(List<Backlog> byKey, Supplier<List<Backlog>> byTenant) {
		boolean hasDropped = dropBacklogs(byKey, this.refetcher::dropFollower)
				|| dropBacklogs(byTenant.get(), (delivery) -> this.refetcher.drop(delivery, false));
		return dropFirstRecords() || hasDropped;
	}

	/**
	 * Drops the newest records if failing backlogs hold an eighth of the limit, or with
	 * the large ones half of the bytes. Together, they then keep an eighth.
	 */
	private boolean dropBacklogs(List<Backlog> backlogs, Predicate<Delivery> drop) {
		List<Backlog> blocking = backlogs.stream()
			.filter((backlog) -> backlog.isFailing() || backlog.isLarge())
			.toList();
		long held = this.ranges.stream().mapToLong((range) -> range.memory().bytes().held()).sum();
		if (blocking.stream().mapToLong(Backlog::bytes).sum() < held / 2
				&& blocking.stream().filter(Backlog::isFailing).mapToLong(Backlog::bytes).sum() < this.limit
						/ BacklogWatch.LARGE_SHARE) {
			return false;
		}
		boolean hasDropped = false;
		for (Backlog backlog : blocking) {
			hasDropped |= dropNewest(backlog, this.limit / BacklogWatch.LARGE_SHARE / blocking.size(), drop);
		}
		return hasDropped;
	}

	private static boolean dropNewest(Backlog backlog, long keptBytes, Predicate<Delivery> drop) {
		long before = backlog.bytes();
		long left = before;
		for (int index = backlog.records().size() - 1; index > 0 && left > keptBytes; index--) {
			Delivery delivery = backlog.records().get(index);
			boolean mayDrop = delivery.waits().isQueued() && RefetchSelector.mayDropUntried(delivery);
			left -= (mayDrop && drop.test(delivery)) ? delivery.polled().size() : 0;
		}
		return left < before;
	}

	/**
	 * Drops the first records of failing keys if they hold a quarter of the limit. Side
	 * partitions drop their retries by themselves.
	 */
	private boolean dropFirstRecords() {
		List<Delivery> firsts = this.ranges.stream()
			.filter((range) -> range.role().buffer() == TopicRole.Buffer.COMMON)
			.flatMap((range) -> BacklogWatch.recordsOf(range, (each) -> each.waits().isHeldUp()).stream())
			.toList();
		List<Delivery> chosen = (firsts.size() <= MAX_KEYS_IN_PAUSE) ? firsts
				: firsts.stream().filter(Delivery::isBegun).toList();
		long before = BacklogWatch.bytesOf(chosen);
		if (before >= this.limit / 4) {
			chosen.forEach(this.refetcher::dropFirst);
		}
		return BacklogWatch.bytesOf(chosen) < before;
	}

}
