package io.queuestarter.internal.engine.limit;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Entry;

/**
 * The order in which the records of one outage pause are tried. The service may be down
 * for only some of them, so each trial should differ from the failures so far.
 * <em>Thread-safe.</em>
 * <ol>
 * <li>Tenants take turns.</li>
 * <li>Records that have not failed go first.</li>
 * <li>Every second trial is the newest of those. The others are spread over all of them,
 * because neighbours often call the same service.</li>
 * <li>If all have failed, the oldest failure goes first. So a retry whose delay has ended
 * does not wait for the records that have kept failing meanwhile. Every second trial
 * passes over the records that have long held their key.</li>
 * </ol>
 */
final class TrialOrder {

	/**
	 * The fractions of its multiples lie evenly between 0 and 1, however many are taken.
	 */
	private static final double GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

	/** A record that has failed only before it was moved is the oldest. */
	private static final Comparator<Entry<Delivery>> OLDEST_FAILURE = Comparator.comparing(
			(entry) -> entry.task().failures().lastFailedNanos(),
			Comparator.nullsFirst((one, other) -> Long.signum(one - other)));

	/** The newest record that has not failed comes last. */
	static final Comparator<Entry<Delivery>> FAILED_THEN_OLDEST = Comparator
		.<Entry<Delivery>, Boolean>comparing((entry) -> !entry.task().hasEverFailed())
		.thenComparing((one, other) -> Long
			.signum(one.task().polled().admittedNanos() - other.task().polled().admittedNanos()));

	/** The tenants that have failed or had their turn. */
	private final Set<String> triedTenants = ConcurrentHashMap.newKeySet();

	private final AtomicInteger trials = new AtomicInteger();

	/** Notes a record that waits in the pause after a failure. */
	void failed(Delivery delivery) {
		this.triedTenants.add(delivery.tenant());
	}

	/**
	 * Chooses the record for the next trial.
	 * @param waiting at least one record
	 * @param isOverdue whether the last choice has not started. Its content may have been
	 * dropped from memory, and only the oldest dropped record is sure to be fetched while
	 * the commit metadata is full.
	 */
	Entry<Delivery> choose(List<Entry<Delivery>> waiting, boolean isOverdue) {
		List<Entry<Delivery>> candidates = waiting.stream()
			.filter((each) -> !this.triedTenants.contains(each.task().tenant()))
			.toList();
		if (candidates.isEmpty()) {
			this.triedTenants.clear();
			candidates = waiting;
		}
		Entry<Delivery> chosen = choose(candidates, this.trials.getAndIncrement());
		Entry<Delivery> trial = (isOverdue && chosen.task().polled().isDropped()) ? waiting.stream()
			.filter((each) -> each.task().polled().isDropped())
			.min(Comparator.comparingLong((each) -> each.task().offset()))
			.orElse(chosen) : chosen;
		this.triedTenants.add(trial.task().tenant());
		return trial;
	}

	private static Entry<Delivery> choose(List<Entry<Delivery>> candidates, int number) {
		List<Entry<Delivery>> untried = candidates.stream()
			.filter((each) -> !each.task().hasEverFailed())
			.sorted(FAILED_THEN_OLDEST)
			.toList();
		if (untried.isEmpty()) {
			List<Entry<Delivery>> unheld = candidates.stream()
				.filter((each) -> !each.task().hasFailed() || !each.task().failedAttempts().isHeld())
				.toList();
			return Collections.min((number % 2 == 0 && !unheld.isEmpty()) ? unheld : candidates, OLDEST_FAILURE);
		}
		int newer = (number % 2 == 0) ? 0 : (int) (spread(number / 2 + 1) * untried.size());
		return untried.get(untried.size() - 1 - newer);
	}

	private static double spread(int number) {
		return (number * GOLDEN_RATIO) % 1;
	}

	/**
	 * Separates neighbours, which would fail in a row and start the next pause before the
	 * healthy records behind them have run.
	 */
	static <E> List<E> mixed(List<E> records) {
		return IntStream.range(0, records.size())
			.boxed()
			.sorted(Comparator.comparingDouble(TrialOrder::spread))
			.map(records::get)
			.toList();
	}

}
