package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The rule that a key goes back only by repeating all of its later records, so that its
 * newest record runs last. Neither a crash nor a reset excuses anything. The exemptions
 * are those of reference/limits.md, "Order".
 */
final class NewestWins {

	private final World world;

	private final Rules rules;

	/** The records of each key that have been started, by offset. */
	private final Map<List<Object>, NavigableMap<Long, Trip>> started = new HashMap<>();

	/**
	 * The records that must run again, and the earlier record that has run after each.
	 */
	private final Map<Trip, Trip> overwritten = new LinkedHashMap<>();

	NewestWins(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	void called(Handler.Run run) {
		Trip trip = run.trip();
		this.overwritten.remove(trip);
		if (!this.rules.coverage.applies(Coverage.Rule.NEWEST_WINS, exemptionOf(run))) {
			return;
		}
		NavigableMap<Long, Trip> ofKey = this.started.computeIfAbsent(this.rules.orderKey(trip),
				(key) -> new TreeMap<>());
		Map.Entry<Long, Trip> earlier = ofKey.lowerEntry(trip.offset);
		this.rules.require(earlier == null || !isOwed(earlier.getValue()),
				"Newest wins: %s runs, but %s has not run again", trip, (earlier != null) ? earlier.getValue() : null);
		ofKey.put(trip.offset, trip);
		// A letter overwrites only what a record with its own key has written.
		boolean isLetter = run.attempt().mergeCount() > 0;
		ofKey.tailMap(trip.offset, false)
			.values()
			.stream()
			.filter((later) -> !isLetter || (later.successes > 0 && trip.key.equals(later.key)))
			.forEach((later) -> this.overwritten.put(later, trip));
	}

	private String exemptionOf(Handler.Run run) {
		Trip trip = run.trip();
		if (run.attempt().mergeCount() > 0 && (trip.key == null || this.world.mergesSuperseded)) {
			return (trip.key == null) ? "letter without a key" : "includeSuperseded";
		}
		// maintainers/offsets.md: with max-age, the original may not run, so its copy
		// does.
		if (run.attempt().mergeCount() > 0 && trip.isMergedBeforeReset && run.instance().queue.hasMaxAge()) {
			return "merged before a reset";
		}
		return (trip.due != 0) ? "scheduled" : trip.hadOtherOrder ? "sent before the order was set" : null;
	}

	/** A letter is left out only for a later record of its key that is no letter. */
	void leftOut(Trip letter) {
		this.rules.require(!this.world.kafka.removed.isEmpty() || this.world.trips.stream()
			.anyMatch((later) -> letter.key.equals(later.key) && later.topic.equals(letter.topic)
					&& later.lane.equals(letter.lane) && (later.processed != Trip.NEVER || later.command != null)
					&& (later.partition != letter.partition || later.offset > letter.offset)),
				"Newest wins: %s is left out, but no later record of its key has finished", letter);
	}

	/** Each lane has its own order. */
	void lanesChanged() {
		this.started.clear();
		this.overwritten.clear();
	}

	/** The queue has read the record again, and decided about it without a call. */
	void deadLettered(Trip trip) {
		this.overwritten.remove(trip);
	}

	/** The debt of a superseded record has passed to a later one. */
	private boolean isOwed(Trip trip) {
		return this.overwritten.containsKey(trip) && !trip.isSuperseded && trip.command == null && !trip.hadOtherOrder
				&& !this.rules.isTooOld(trip, this.world.faults.clockErrorMillis());
	}

	void atRest() {
		this.overwritten.forEach((later, earlier) -> this.rules.require(!isOwed(later),
				"Newest wins: %s has run after %s", earlier, later));
	}

}
