package io.queuestarter.internal.engine.waiting;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * The records that one outage pause holds, and the order in which they are tried. The
 * service may be down for only some of them, so each trial should differ from the
 * failures so far. <em>Thread-safe.</em>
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
	private static final Comparator<Delivery> OLDEST_FAILURE = Comparator.comparing(Delivery::lastFailedNanos,
			Comparator.nullsFirst((one, other) -> Long.signum(one - other)));

	/** The record that failed last comes first, and the newest untried record last. */
	@GuardedBy("this")
	private final Deque<Delivery> records = new ArrayDeque<>();

	/** The tenants that have failed or had their turn. */
	@GuardedBy("this")
	private final Set<@Nullable String> triedTenants = new HashSet<>();

	@GuardedBy("this")
	private int trials;

	synchronized void add(Delivery delivery) {
		if (delivery.hasEverFailed()) {
			this.records.addFirst(delivery);
			this.triedTenants.add(delivery.tenantOrNull());
		}
		else {
			this.records.addLast(delivery);
		}
	}

	/** Forgets the records that were moved or released while they waited. */
	synchronized void forgetEnded() {
		this.records.removeIf((delivery) -> delivery.state() != DeliveryState.WAITING);
	}

	/**
	 * Takes the record for the next trial, or returns null if there is none.
	 * @param isOverdue whether the last choice has not started. Its content may have been
	 * dropped from memory, and only the oldest dropped record is sure to be fetched while
	 * the commit metadata is full.
	 */
	synchronized @Nullable Delivery removeTrial(boolean isOverdue) {
		if (this.records.isEmpty()) {
			return null;
		}
		Set<@Nullable String> tried = this.triedTenants;
		List<Delivery> candidates = this.records.stream()
			.filter((each) -> !tried.contains(each.tenantOrNull()))
			.toList();
		if (candidates.isEmpty()) {
			tried.clear();
			candidates = all();
		}
		Delivery chosen = choose(candidates, this.trials++);
		Delivery trial = (isOverdue && chosen.isDropped()) ? this.records.stream()
			.filter(Delivery::isDropped)
			.min(Comparator.comparingLong(Delivery::offset))
			.orElse(chosen) : chosen;
		tried.add(trial.tenantOrNull());
		this.records.removeLastOccurrence(trial);
		return trial;
	}

	private static Delivery choose(List<Delivery> candidates, int number) {
		long untried = candidates.stream().filter((each) -> !each.hasEverFailed()).count();
		if (untried == 0) {
			List<Delivery> unheld = candidates.stream()
				.filter((each) -> !each.hasFailed() || !each.failedAttempts().isHeld())
				.toList();
			return ((number % 2 == 0 && !unheld.isEmpty()) ? unheld : candidates).stream()
				.reduce((one, other) -> (OLDEST_FAILURE.compare(one, other) < 0) ? one : other)
				.orElseThrow();
		}
		int newer = (number % 2 == 0) ? 0 : (int) (spread(number / 2 + 1) * untried);
		return candidates.get(candidates.size() - 1 - newer);
	}

	private static double spread(int number) {
		return (number * GOLDEN_RATIO) % 1;
	}

	/**
	 * Takes the newest record instead of a trial that could not test the service.
	 * Thousands of those may follow each other, so this method does not search.
	 */
	synchronized @Nullable Delivery removeSubstitute() {
		return this.records.pollLast();
	}

	/**
	 * Takes all records, because the pause has ended.
	 * @param mixes whether to separate neighbours, which would fail in a row and start
	 * the next pause before the healthy records behind them have run
	 */
	synchronized List<Delivery> removeAll(boolean mixes) {
		List<Delivery> all = all();
		this.records.clear();
		return mixes ? IntStream.range(0, all.size())
			.boxed()
			.sorted(Comparator.comparingDouble(TrialOrder::spread))
			.map(all::get)
			.toList() : all;
	}

	synchronized List<Delivery> all() {
		return List.copyOf(this.records);
	}

	synchronized int size() {
		return this.records.size();
	}

}
