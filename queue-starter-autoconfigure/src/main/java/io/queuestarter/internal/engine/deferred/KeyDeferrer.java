package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.deferred.BacklogWatch.Backlog;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.PartitionLedger;

/**
 * Chooses the keys to defer when a partition is full (ADR 18). A key is <em>failing</em>
 * if its first record has failed, and <em>busy</em> if its backlog needs over ten
 * seconds. Such keys are deferred only if that makes room. So with hundreds of busy keys,
 * or in an outage of all keys, none is. <em>Consumer thread only.</em>
 */
public final class KeyDeferrer {

	/** The number of failing or busy keys that a partition can defer. */
	public static final int MAX_KEYS = 64;

	private static final Logger LOGGER = LoggerFactory.getLogger(KeyDeferrer.class);

	/**
	 * Further room for failing keys that fill the window, because any backlog with few
	 * keys makes all of them busy. If the commit metadata has room for fewer keys, this
	 * shrinks in proportion.
	 */
	private static final int RESERVE_FOR_FAILING = 16;

	/** Fewer records take less of the commit metadata than their deferred key would. */
	private static final int MIN_RECORDS = 4;

	/**
	 * That number for a failing key while only the memory is full. Such a key may keep
	 * its entry for days, and a longer backlog that comes later would find the table
	 * full.
	 */
	private static final int MIN_RECORDS_FOR_MEMORY = 32;

	private final PartitionRange range;

	private final BacklogTable table;

	private final DeferredKeys keys;

	private final List<Backlog> failing = new ArrayList<>();

	private final List<Backlog> busy = new ArrayList<>();

	/** Whether only the memory is full, and not the window. */
	private final boolean isForMemory;

	private int failingKeys;

	/** Records of failing and busy keys that deferring would not cover. */
	private int scheduled;

	private KeyDeferrer(PartitionRange range, BacklogTable table, List<Backlog> backlogs) {
		this.range = range;
		this.table = table;
		this.keys = table.keys();
		this.isForMemory = !range.window().isNearlyFull();
		for (Backlog backlog : backlogs) {
			if (this.isForMemory && backlog.isFailing() && backlog.records().size() < MIN_RECORDS_FOR_MEMORY) {
				continue;
			}
			List<Delivery> covered = backlog.records().stream().filter((each) -> each.order().isDeferrable()).toList();
			this.failingKeys += backlog.isFailing() ? 1 : 0;
			boolean isInTrouble = backlog.isFailing() || backlog.isBusy() || (this.isForMemory && backlog.isLarge());
			this.scheduled += isInTrouble ? backlog.records().size() - covered.size() : 0;
			if (isInTrouble && covered.size() >= MIN_RECORDS) {
				(backlog.isFailing() ? this.failing : this.busy).add(new Backlog(covered, backlog.nanosNeeded()));
			}
		}
		Comparator<Backlog> largestFirst = Comparator.comparingInt((backlog) -> -backlog.records().size());
		this.failing.sort(largestFirst);
		this.busy.sort(largestFirst);
	}

	/**
	 * Defers the keys that stop a full range, or notes why it cannot.
	 * @param mayReread whether a record is certainly the same when it is read again
	 * @param hasFreeSlots whether further records could run now; with tenants, that is
	 * assumed
	 */
	public static void deferIfFull(PartitionRange range, BacklogTable table, boolean isShortOfMemory,
			Supplier<List<Backlog>> backlogs, BooleanSupplier mayReread, BooleanSupplier hasFreeSlots) {
		DeferredKeys keys = table.keys();
		DeferralObstacle obstacle = null;
		// The crash search must find its suspects in the ledger. And while restored
		// offsets lie ahead, they may hold finished records of any key.
		if (keys.obstacles().isEnabled() && (isShortOfMemory || range.window().isNearlyFull())
				&& !range.suspects().isSearching() && table.mayDefer()) {
			obstacle = new KeyDeferrer(range, table, backlogs.get()).defer(mayReread.getAsBoolean(),
					hasFreeSlots.getAsBoolean());
		}
		if (obstacle == null && !range.ledger().isFull() && range.window().isFull()
				&& BacklogWatch.recordsOf(range, Delivery::hasFailed).size() > range.outstandingInLedger() / 2) {
			obstacle = DeferralObstacle.FAILED_RECORDS;
		}
		keys.obstacles().setCurrent(obstacle);
	}

	/**
	 * Defers the keys that keep the other keys of a deferred party from being dispatched:
	 * those that fail, and one that has half of its dispatched records.
	 */
	public static void deferWithinParties(BacklogTable table) {
		Set<Long> chosen = new LinkedHashSet<>();
		int room = Math.min(MAX_KEYS - table.keys().size(), table.range.window().maxKeys() * 3 / 4 - table.size());
		for (Collection<Delivery> crowd : table.parties().crowds()) {
			for (List<Delivery> records : PartyBacklog.byKey(crowd)) {
				Delivery first = records.getFirst();
				boolean isInTheWay = first.hasFailed() || first.waits().isOutOfTurn()
						|| 2 * records.size() > crowd.size();
				if (isInTheWay && records.size() >= MIN_RECORDS && chosen.size() < room
						&& !first.waits().isParkedFor(WaitReason.OUTAGE)
						&& !table.keys().obstacles().hasFinishedOutOfTurn(first)) {
					chosen.add(DeliveryOrder.digestOf(first));
				}
			}
		}
		if (!chosen.isEmpty()) {
			table.keys().defer(chosen);
		}
	}

	private @Nullable DeferralObstacle defer(boolean mayReread, boolean hasFreeSlots) {
		int stopping = this.failingKeys + (hasFreeSlots ? this.busy.size() : 0);
		if (!mayReread) {
			return (stopping == 0) ? null : DeferralObstacle.INTERCEPTOR;
		}
		boolean hasOutOfTurn = this.failing.removeIf(this::hasFinishedOutOfTurn);
		hasOutOfTurn |= this.busy.removeIf(this::hasFinishedOutOfTurn);
		int deferred = this.keys.size();
		int room = Math.min(MAX_KEYS + RESERVE_FOR_FAILING,
				this.range.window().maxKeys() - this.table.parties().all().size());
		int roomOfBusy = room * MAX_KEYS / (MAX_KEYS + RESERVE_FOR_FAILING);
		List<Backlog> ofFailing = first(this.failing, (this.isForMemory ? roomOfBusy : room) - deferred);
		List<Backlog> ofBoth = Stream
			.concat(ofFailing.stream(), first(this.busy, roomOfBusy - deferred - ofFailing.size()).stream())
			.toList();
		if (tryToDefer(ofBoth) || (ofBoth.size() > ofFailing.size() && tryToDefer(ofFailing))) {
			return null;
		}
		if (hasOutOfTurn) {
			return DeferralObstacle.FINISHED_OUT_OF_TURN;
		}
		if (stopping > 0 && stopping + deferred > roomOfBusy) {
			return DeferralObstacle.TOO_MANY_KEYS;
		}
		return (this.scheduled > this.range.outstandingInLedger() / 2) ? DeferralObstacle.SCHEDULED_RECORDS : null;
	}

	private boolean hasFinishedOutOfTurn(Backlog backlog) {
		return this.keys.obstacles().hasFinishedOutOfTurn(backlog.first());
	}

	private static List<Backlog> first(List<Backlog> backlogs, int count) {
		return backlogs.subList(0, Math.max(0, Math.min(count, backlogs.size())));
	}

	/**
	 * Defers keys unless the other records still fill half of the window, and so have
	 * enough to do. What is left of the ledger must also fit into the commit beside the
	 * keys.
	 */
	private boolean tryToDefer(List<Backlog> chosen) {
		PartitionLedger<Delivery> ledger = this.range.ledger();
		int left = this.range.outstandingInLedger()
				- chosen.stream().mapToInt((backlog) -> backlog.records().size()).sum();
		if (chosen.isEmpty() || left > ledger.tracked() / 2) {
			return false;
		}
		Set<Object> orderKeys = chosen.stream()
			.map((backlog) -> backlog.first().polled().orderKey())
			.collect(Collectors.toSet());
		LongSummaryStatistics others = new LongSummaryStatistics();
		ledger.forEachOutstanding((delivery) -> {
			if (!delivery.order().isDeferrable() || !orderKeys.contains(delivery.polled().orderKey())) {
				others.accept(delivery.offset());
			}
		});
		long span = Math.max(0, ledger.next() - others.getMin());
		boolean fits = this.range.window()
			.wouldFit(span, (int) others.getCount(), this.table.entries() + chosen.size());
		if (fits) {
			this.keys.defer(chosen.stream()
				.map((backlog) -> DeliveryOrder.digestOf(backlog.first()))
				.collect(Collectors.toSet()));
			LOGGER.info(
					"Deferred {} failing or busy key(s) of '{}', so that the other keys continue; their records from offset {} on wait in the topic",
					chosen.size(), this.range.partition(),
					chosen.stream().mapToLong((backlog) -> backlog.first().offset()).min().orElseThrow());
		}
		return fits;
	}

}
