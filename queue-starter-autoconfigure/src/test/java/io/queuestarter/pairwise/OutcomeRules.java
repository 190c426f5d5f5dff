package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.internal.view.search.RecordStatus;

/**
 * The {@link Rules} that the verdict and the outcome of each record agree with what the
 * handlers saw.
 */
final class OutcomeRules {

	/**
	 * Time in which an event reaches all instances: operate/find-a-record.md, "Was order
	 * 4711 charged?".
	 */
	private static final long REPORTED_MILLIS = 6_000;

	private static final long MINUTE = 60_000;

	private static final long INTERVAL_MILLIS = 5_000;

	/** Interval of the count of dead letters, and its way into the reports. */
	private static final long COUNT_MILLIS = 30_000 + REPORTED_MILLIS;

	private final World world;

	private final Rules rules;

	/**
	 * An instance that goes takes its latest outcomes along: reference/findings.md.
	 */
	private long lastLeft = -1;

	private long countsFailUntil = Long.MIN_VALUE;

	private long looked;

	private int turn;

	/**
	 * Records that an instance has ended in its last moments, or while it could not
	 * write.
	 */
	private final Set<Trip> mayBeUnknown = new HashSet<>();

	OutcomeRules(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	/** Dead letters cannot be counted for some time. */
	void countsFail(long millis) {
		this.countsFailUntil = Math.max(this.countsFailUntil, this.world.millis() + millis);
	}

	void left(Instance instance, boolean couldWrite) {
		this.lastLeft = this.world.millis();
		this.world.trips.stream()
			.filter((trip) -> trip.processedBy == instance && (!couldWrite
					|| (instance.member.isDead && trip.succeeded > this.lastLeft - REPORTED_MILLIS / 2)))
			.forEach(this.mayBeUnknown::add);
	}

	/** Checks the verdict and one record, while all instances report. */
	void calm() {
		// Long lives mostly wait.
		if (this.world.millis() - this.looked < Math.max(INTERVAL_MILLIS, this.looked / 20)
				|| this.world.trips.isEmpty()) {
			return;
		}
		this.looked = this.world.millis();
		Instance asked = this.world.instances.get(this.turn++ % this.world.instances.size());
		requireVerdict(asked.summary().verdict());
		Trip trip = this.world.trips.get(this.turn * 37 % this.world.trips.size());
		requireOutcome(trip, asked.outcomeOf(trip));
	}

	/** Checks every record, as if its dead letter were gone. */
	void atRest() {
		Map<Origin, Trip> trips = new HashMap<>();
		this.world.trips
			.forEach((trip) -> trips.put(Origin.at(this.world.kafka.log(trip.source()).get((int) trip.offset)), trip));
		this.world.instances.get(0)
			.outcomes(trips.keySet()
				.stream()
				.collect(Collectors.toMap((origin) -> origin, (origin) -> RecordStatus.State.SETTLED)))
			.forEach((origin, outcome) -> requireOutcome(trips.get(origin), outcome));
	}

	private void requireOutcome(Trip trip, RecordOutcome outcome) {
		boolean isReported = trip.successes > 0 && trip.succeeded < this.world.millis() - REPORTED_MILLIS;
		boolean agrees = switch (outcome.kind()) {
			case PROCESSED, MERGED -> trip.successes > 0;
			case DEAD_LETTERED -> trip.deadLettered != Trip.NEVER;
			case SUPERSEDED -> trip.isSuperseded && (!isReported || this.mayBeUnknown.contains(trip));
			case SKIPPED -> trip.command == Command.Action.SKIP && trip.successes == 0;
			case UNFINISHED -> !isReported || trip.mostOpenCopies() > 0;
			case UNKNOWN -> !isReported || this.mayBeUnknown.contains(trip);
			default -> false;
		};
		this.rules.require(agrees, "Truth: %s has succeeded %d times, but shows as %s", trip, trip.successes, outcome);
	}

	private void requireVerdict(Verdict verdict) {
		long now = this.world.millis();
		long letters = count((trip) -> trip.deadLettered < now - 2 * REPORTED_MILLIS);
		Predicate<Trip> isCounted = (trip) -> trip.hasFailed && !trip.wasTooOld
				&& trip.deadLettered > Math.max(this.lastLeft, now - MINUTE + REPORTED_MILLIS)
				&& trip.deadLettered < now - REPORTED_MILLIS;
		long failed = count(isCounted);
		// maintainers/verdict.md: failures count together with their neighbours.
		long since = this.world.trips.stream().filter(isCounted).mapToLong((trip) -> trip.sent).min().orElse(now);
		long neighbours = count((trip) -> trip.succeeded >= since && trip.succeeded < since + MINUTE);
		// Each topic, lane and instance may fill up with 20 older records.
		long processed = Math.min(count((trip) -> trip.successes > 0),
				Math.max(neighbours, count((trip) -> trip.succeeded > now - MINUTE - REPORTED_MILLIS)
						+ 40L * this.world.sources.size() * this.world.instances.size()));
		// A count that has failed is repeated after its interval. Until then, the verdict
		// says so.
		boolean awaitsCount = now < this.countsFailUntil + COUNT_MILLIS
				&& verdict.text().contains("Dead letters are not counted");
		this.rules.require(letters == 0 || awaitsCount || verdict.text().contains("unresolved"),
				"Truth: %s hides %d dead letters", verdict, letters);
		this.rules.require(failed <= 10 || failed < processed / 2 || verdict.level() == Verdict.Level.BAD,
				"Truth: %s hides %d failures", verdict, failed);
		this.rules.require(verdict.level() != Verdict.Level.BAD || !verdict.text().contains("failed: dead-lettered")
				|| this.world.trips.stream()
					.filter((trip) -> trip.deadLettered != Trip.NEVER)
					.mapToInt((trip) -> 1 + trip.causesToRepeat)
					.sum() > 10,
				"Truth: %s is about a few records", verdict);
	}

	private long count(Predicate<Trip> which) {
		return this.world.trips.stream().filter(which).count();
	}

}
