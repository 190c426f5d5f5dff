package io.queuestarter.internal.engine.room;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.room.BacklogWatch.Backlog;

/**
 * Frees the memory that the backlogs of a few keys or tenants take, when it keeps other
 * records from being read. Their newest records lose their content, and are fetched again
 * in turn. That is slower than running them from memory, so an evenly spread backlog is
 * left alone. <em>Consumer thread only.</em>
 */
final class BacklogDropper {

	/**
	 * A backlog that has not failed must hold one in this many bytes of a partition's
	 * limit.
	 */
	private static final int LARGE_SHARE = 8;

	/** A backlog that ends sooner frees its memory by itself. */
	private static final Duration SOON = Duration.ofSeconds(1);

	private final Predicate<Delivery> drop;

	/**
	 * Creates a dropper.
	 * @param drop drops the content of a record, and returns whether that was possible
	 */
	BacklogDropper(Predicate<Delivery> drop) {
		this.drop = drop;
	}

	/**
	 * Drops records if failing and large backlogs hold half of the bytes. Together, they
	 * then keep an eighth of the limit.
	 * @param backlogs those in some ranges
	 * @param heldBytes the memory that these ranges hold
	 * @param limit that of the budget that they have spent
	 * @return whether any record was dropped
	 */
	boolean drop(List<Backlog> backlogs, long heldBytes, long limit) {
		List<Backlog> blocking = backlogs.stream().filter(BacklogDropper::isBlocking).toList();
		if (blocking.isEmpty() || blocking.stream().mapToLong(Backlog::bytes).sum() < heldBytes / 2) {
			return false;
		}
		boolean hasDropped = false;
		for (Backlog backlog : blocking) {
			hasDropped |= dropNewest(backlog, limit / LARGE_SHARE / blocking.size());
		}
		return hasDropped;
	}

	private static boolean isBlocking(Backlog backlog) {
		return backlog.isFailing() || (backlog.needsOver(SOON)
				&& backlog.bytes() >= backlog.first().range().memory().bytes().limit() / LARGE_SHARE);
	}

	private boolean dropNewest(Backlog backlog, long keptBytes) {
		long before = backlog.bytes();
		long left = before;
		for (int index = backlog.records().size() - 1; index > 0 && left > keptBytes; index--) {
			Delivery delivery = backlog.records().get(index);
			left -= (delivery.state() == DeliveryState.QUEUED && this.drop.test(delivery)) ? delivery.size() : 0;
		}
		return left < before;
	}

}
