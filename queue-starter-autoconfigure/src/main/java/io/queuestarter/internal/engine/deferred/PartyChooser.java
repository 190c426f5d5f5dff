package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Chooses the parties to defer when a partition needs room (ADR 21). Those with the most
 * waiting records go first. <em>Consumer thread only.</em>
 */
final class PartyChooser {

	/** A backlog with fewer waiting records takes less space in the window. */
	private static final int MIN_RECORDS = 8;

	/** The last quarter of the table is kept for backlogs of this size. */
	private static final int MANY_RECORDS = 256;

	private final BacklogTable table;

	private final DeferredParties parties;

	/** The largest first. */
	private final List<Candidate> candidates = new ArrayList<>();

	/**
	 * Finds the candidates.
	 * @param isEligible is asked with the last record of a party
	 */
	PartyChooser(BacklogTable table, Predicate<Delivery> isEligible) {
		this.table = table;
		this.parties = table.parties();
		boolean lacksMemory = table.range.memory().isNearlySpent();
		this.parties.inLedger().forEach((digest, records) -> {
			if ((lacksMemory || records.size() >= MIN_RECORDS) && isEligible.test(records.getLast())) {
				// The memory can be full before any party has many records in it.
				long waiting = Math.max(records.stream().filter(PartyChooser::waitsForItsTurn).count(),
						(lacksMemory && DeferredParties.isStalled(records.getFirst())) ? MIN_RECORDS : 0);
				this.candidates.add(new Candidate(digest, records, waiting));
			}
		});
		this.candidates.removeIf((party) -> party.waiting() < MIN_RECORDS && party.records().size() < MIN_RECORDS);
		this.candidates.sort(Comparator.comparingLong(Candidate::waiting).reversed());
	}

	/** A record that waits for its time is better off in the schedule topic. */
	private static boolean waitsForItsTurn(Delivery delivery) {
		DeliveryState state = delivery.state();
		return state == DeliveryState.QUEUED || (state == DeliveryState.WAITING
				&& delivery.waits().waitsUntil() == Delivery.NOT_KNOWN && !delivery.waits().awaitsResult());
	}

	/**
	 * Defers candidates as long as a condition holds and the commit has space.
	 * @return whether a slow or stalled party has stayed in the window
	 */
	boolean deferWhile(BooleanSupplier needsRoom) {
		if (this.table.isOrdered && this.parties.isEmpty() && !isWorthTheSpace()) {
			return false;
		}
		boolean onlyDense = !this.table.isOrdered && areTooMany();
		boolean hasRefused = false;
		for (Candidate party : this.candidates) {
			if (!((party.isDense() || !onlyDense) && hasEntryFor(party) && needsRoom.getAsBoolean()
					&& this.parties.defer(party.digest(), party.records()))) {
				Delivery last = party.records().getLast();
				hasRefused |= party.waiting() >= MIN_RECORDS
						&& (this.table.isOrdered || last.polled().isDropped() || DeferredParties.isStalled(last));
			}
		}
		return hasRefused;
	}

	/** The first party takes much of the commit's space from the window. */
	private boolean isWorthTheSpace() {
		return this.candidates.stream().mapToLong(Candidate::waiting).sum() >= Math.min(MANY_RECORDS,
				this.table.range.outstandingInLedger() / 4);
	}

	/**
	 * Whether the table cannot take all candidates whose first attempts wait. If their
	 * records alternate, deferring some would scatter those of the others. These could
	 * then share no entry of the commit when they are dropped, and the window would end
	 * sooner.
	 */
	private boolean areTooMany() {
		return this.table.size() + this.candidates.stream()
			.filter((party) -> party.records().getLast().polled().history().attempts() == 0)
			.count() > this.parties.capacity();
	}

	private boolean hasEntryFor(Candidate party) {
		int capacity = this.parties.capacity();
		return this.table.size() < capacity
				&& party.waiting() >= ((this.table.size() < capacity * 3 / 4) ? MIN_RECORDS : MANY_RECORDS);
	}

	/** A party, its unfinished records by offset, and how many of them wait. */
	private record Candidate(long digest, List<Delivery> records, long waiting) {

		/** Whether the records take most offsets from the first of them to the last. */
		boolean isDense() {
			return 2L * this.records.size() > this.records.getLast().offset() - this.records.getFirst().offset();
		}

	}

}
