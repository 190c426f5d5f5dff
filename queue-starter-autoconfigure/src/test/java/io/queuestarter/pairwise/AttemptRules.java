package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * The rules that a record is dead-lettered after {@code max-attempts} or
 * {@code give-up-after}, and not before. So a key has no gap that nobody has asked for.
 * They count what the handlers saw, and never ask the queue for its own counts. The
 * numbers are those of start/failures.md.
 */
final class AttemptRules {

	private static final int OUTAGES_UNTIL_PAUSE = 50;

	private static final int FAILURES_UNTIL_PAUSE = 200;

	private static final int KEYS_UNTIL_PAUSE = 10;

	/** So few records that time out are no overload. */
	private static final int FEW_TIMEOUTS = 2;

	private final Set<Trip> timedOut = new HashSet<>();

	private final Map<Trip, Integer> rebalancesAtStart = new HashMap<>();

	private final World world;

	private final Rules rules;

	private final Map<Trip, Failures> failures = new HashMap<>();

	/** By instance, lane, and circuit key or tenant. */
	private final Map<List<Object>, FailureRow> rows = new HashMap<>();

	/** The records that have failed since the last success, by instance and lane. */
	private final Map<List<Object>, Set<Trip>> failedInLane = new HashMap<>();

	AttemptRules(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	void started(Trip trip) {
		this.rebalancesAtStart.put(trip, this.world.kafka.rebalances);
		Failures known = this.failures.get(trip);
		if (known != null && known.rebalances == this.world.kafka.rebalances && trip.causesToRepeat == 0
				&& !trip.isMerged) {
			this.rules.require(known.countedFaults < limits(trip).attempts(),
					"Attempts: %s runs again after %d failures", trip, known.countedFaults);
			this.rules.require(!known.isOverdue, "Attempts: %s runs again after give-up-after", trip);
		}
	}

	void succeeded(Handler.Run run) {
		this.failedInLane.remove(List.of(run.instance(), run.trip().lane));
		// A call from before a pause does not end it.
		rowsOf(run).filter((row) -> run.started() >= row.since).forEach((row) -> row.clear(this.world.millis()));
	}

	/** An attempt has failed, and the queue can tell that it was this record. */
	void failed(Handler.Run run, Kind kind) {
		Trip trip = run.trip();
		long now = this.world.millis();
		Limits limits = (kind == Kind.TIMEOUT) ? limitsOfTimeouts(trip) : limits(trip);
		Failures known = this.failures.computeIfAbsent(trip, (absent) -> new Failures(now));
		if (trip.isUnreadable && !(holdsKey(trip) && !trip.isMerged)) {
			// Rule 1 needs no attempts.
			known.wasUnreadable = true;
			return;
		}
		known.add(kind, limits);
		if (kind.isTimeout()) {
			this.timedOut.add(trip);
		}
		addToRows(run, kind);
		// concepts/failures.md: attempts are counted in memory, and not during a pause.
		if (known.rebalances != this.world.kafka.rebalances || mayBePausedSince(run, known.countedSince)) {
			known.restart(this.world.kafka.rebalances, now);
		}
		String exemption = mayBePausedSince(run, run.started()) ? "outage pause" : (trip.causesToRepeat > 0)
				? "second copy" : trip.isMerged ? "merged" : run.instance().member.isMember() ? null : "former owner";
		// concepts/rebalances.md, "Slow calls in a rebalance": the new owner begins with
		// the
		// first attempt.
		if (exemption == null && this.rebalancesAtStart.getOrDefault(trip, known.rebalances) != known.rebalances) {
			exemption = "former owner";
		}
		if ("former owner".equals(exemption)) {
			// The new owner's time begins with its own first failure.
			known.restart(-1, now);
		}
		// With more, they may use up no attempts: concepts/failures.md, "Overload".
		if (kind.isTimeout() && exemption == null && this.timedOut.size() > FEW_TIMEOUTS) {
			exemption = "many timeouts";
		}
		if (kind.isFault() && this.rules.coverage.applies(Coverage.Rule.MOST_ATTEMPTS, exemption)) {
			known.countedFaults++;
			known.isOverdue |= limits.isTimeAlone() && isPastTime(trip, known, limits);
		}
		if (!kind.isFault() && this.rules.coverage.applies(Coverage.Rule.GIVE_UP, exemption)) {
			known.timeoutCounted = (kind == Kind.TIMEOUT) ? now : Trip.NEVER;
			known.isOverdue = ++known.countedOutages >= limits.attemptsInOutage() && isPastTime(trip, known, limits);
		}
	}

	/**
	 * {@link Handler} notes a timeout one step early. If the record moves within that
	 * step, its call was cancelled instead, which is no attempt.
	 */
	void moved(Trip trip) {
		Failures known = this.failures.get(trip);
		if (known != null && known.timeoutCounted == this.world.millis()) {
			known.timeoutCounted = Trip.NEVER;
			known.countedOutages--;
			known.isOverdue = false;
		}
	}

	/**
	 * The time of an operator's pause, or of a tenant's hold, does not count. A second
	 * covers the steps.
	 */
	private boolean isPastTime(Trip trip, Failures known, Limits limits) {
		long waited = Math.max(this.world.operator.lastPaused(), this.rules.tenantRate.lastHeld(trip.tenant));
		return this.world.millis() - Math.max(known.countedSince, waited) - 1_000 > limits.millis();
	}

	/** start/failures.md, "In an ordered queue". */
	private boolean holdsKey(Trip trip) {
		QueueProperties settings = this.rules.lane(trip).properties();
		return settings.isOrdered() && settings.dlq().enabled();
	}

	/** In an ordered queue, only the limits that are set count. */
	private Limits limits(Trip trip) {
		QueueSettings lane = this.rules.lane(trip);
		Predicate<String> counts = (key) -> !holdsKey(trip) || trip.isMerged || lane.isSetFor(trip.lane, key);
		return new Limits(counts.test("retry.max-attempts") ? retry(trip).maxAttempts() : Integer.MAX_VALUE,
				counts.test("retry.give-up-after") ? retry(trip).giveUpAfter().toMillis() : Long.MAX_VALUE);
	}

	/** In an ordered queue, max-attempts brings the default give-up-after with it. */
	private Limits limitsOfTimeouts(Trip trip) {
		return isHeld(trip) ? limits(trip)
				: new Limits(retry(trip).maxAttempts(), retry(trip).giveUpAfter().toMillis());
	}

	/** Whether no number of attempts ends the failures of a bad record. */
	boolean isHeld(Trip trip) {
		return limits(trip).attempts() == Integer.MAX_VALUE;
	}

	/** A batch has timed out. That counts for no record, but may start a pause. */
	void failedTogether(Handler.Run run) {
		addToRows(run, Kind.TIMEOUT);
	}

	/**
	 * A refusal is no attempt, but starts the time of give-up-after, and may start a
	 * pause.
	 */
	void refused(Handler.Run run) {
		this.failures.computeIfAbsent(run.trip(), (absent) -> new Failures(this.world.millis()));
		addToRows(run, Kind.OUTAGE);
	}

	void deadLettered(Trip trip, String reason) {
		Failures known = this.failures.getOrDefault(trip, new Failures(Trip.NEVER));
		// Accounts judges crashes and commands.
		if (known.wasUnreadable || !this.rules.coverage.appliesUnless(Coverage.Rule.LEAST_ATTEMPTS,
				List.of("crash", "operator").contains(reason), reason)) {
			return;
		}
		this.rules.require(
				known.leastAttempts < Integer.MAX_VALUE || known.leastGiveUpMillis < Long.MAX_VALUE
						|| isGivenUpWithItsTenant(trip),
				"No gap: %s is dead-lettered as %s, although nobody has asked for that", trip, reason);
		boolean isLate = this.world.millis() + this.world.faults.clockErrorMillis()
				- known.first >= known.leastGiveUpMillis;
		boolean hasGivenUp = isLate && (known.hadTimeAlone || known.outages + known.timeouts >= known.leastAttempts);
		// operate/dead-letters.md: a merged record goes back without waiting for an
		// outage to
		// end.
		int faults = known.faults + (trip.isMerged ? known.outages + known.timeouts : 0);
		// concepts/failures.md: a timeout counts like an outage.
		boolean endsAnOutage = reason.equals("timeout") && hasGivenUp;
		// concepts/order.md, "When many keys fail": a pause allows few attempts.
		boolean endsAPause = pausesForKeys(trip) && known.faults > 0
				&& this.world.millis() - known.first >= known.leastGiveUpMillis;
		this.rules
			.require(
					reason.equals("outage") ? hasGivenUp || isGivenUpWithItsTenant(trip)
							: faults >= known.leastAttempts || endsAnOutage || endsAPause
									|| (isLate && known.hadTimeAlone),
					"Attempts: %s is dead-lettered as %s after %d faults, %d timeouts and %d outages", trip, reason,
					known.faults, known.timeouts, known.outages);
	}

	/** Whether a record has met an outage for as long as {@code give-up-after}. */
	boolean isPastGiveUp(Trip trip) {
		Failures known = this.failures.get(trip);
		return isGivenUpWithItsTenant(trip) || (known != null && known.outages + known.timeouts > 0
				&& this.world.millis() + this.world.faults.clockErrorMillis() - known.first >= known.leastGiveUpMillis);
	}

	/**
	 * recipes/slow-provider.md, "If a provider is down": with a setting, it needs no
	 * attempt.
	 */
	private boolean isGivenUpWithItsTenant(Trip trip) {
		return retry(trip).giveUpOnTenants() && this.world.down.contains(trip.tenant)
				&& this.world.millis() - trip.sent >= retry(trip).giveUpAfter().toMillis();
	}

	private QueueProperties.Retry retry(Trip trip) {
		return this.rules.lane(trip).properties().retry();
	}

	private void addToRows(Handler.Run run, Kind kind) {
		run.trip().failingSince = Math.min(run.trip().failingSince, run.started());
		long giveUpMillis = retry(run.trip()).giveUpAfter().toMillis();
		Set<Trip> ofLane = this.failedInLane.computeIfAbsent(List.of(run.instance(), run.trip().lane),
				(absent) -> new HashSet<>());
		ofLane.add(run.trip());
		rowsOf(run).forEach((row) -> row.add(run, kind, this.world.millis(), giveUpMillis,
				pausesForKeys(run.trip()) && Math.max(ofLane.size(), row.failed.size() + 1) >= KEYS_UNTIL_PAUSE));
	}

	/** concepts/order.md, "When many keys fail". */
	private boolean pausesForKeys(Trip trip) {
		return this.world.settings.properties().isOrdered();
	}

	private boolean mayBePausedSince(Handler.Run run, long millis) {
		return rowsOf(run).anyMatch((row) -> row.mayBePausedSince(millis));
	}

	/**
	 * A tenant can pause alone or with its lane: concepts/failures.md, "Circuit
	 * breakers".
	 */
	private Stream<FailureRow> rowsOf(Handler.Run run) {
		Trip trip = run.trip();
		Stream<String> circuits = (this.world.settings.outage().keyHeader() != null) ? Stream.of(trip.tenant)
				: (this.world.settings.properties().sharingHeader() != null) ? Stream.of("", trip.tenant)
						: Stream.of("");
		return circuits.map((circuit) -> this.rows.computeIfAbsent(List.of(run.instance(), trip.lane, circuit),
				(absent) -> new FailureRow()));
	}

	enum Kind {

		/** An exception that blames the record, or a request for a retry. */
		FAULT,

		/** An exception that looks like an outage. */
		OUTAGE,

		/** It counts as an outage, and may show an overload. */
		TIMEOUT,

		/** A client's timeout in an ordinary exception. */
		HIDDEN_TIMEOUT;

		boolean isFault() {
			return this == FAULT || this == HIDDEN_TIMEOUT;
		}

		boolean isTimeout() {
			return this == TIMEOUT || this == HIDDEN_TIMEOUT;
		}

	}

	/** The retry limits that count for a record. The highest value means none. */
	private record Limits(int attempts, long millis) {

		boolean isTimeAlone() {
			return this.attempts == Integer.MAX_VALUE && this.millis < Long.MAX_VALUE;
		}

		int attemptsInOutage() {
			return isTimeAlone() ? 1 : this.attempts;
		}

	}

	/** The failures of one record. */
	private static final class Failures {

		final long first;

		int faults;

		int outages;

		int timeouts;

		/** The lowest limits under which it has failed; a deployment may change them. */
		int leastAttempts = Integer.MAX_VALUE;

		long leastGiveUpMillis = Long.MAX_VALUE;

		/**
		 * The queue is sure to have counted the failures since this rebalance and time.
		 */
		int rebalances = -1;

		long countedSince;

		int countedFaults;

		long timeoutCounted = Trip.NEVER;

		int countedOutages;

		boolean isOverdue;

		/** Whether it has failed while give-up-after was the only limit. */
		boolean hadTimeAlone;

		/** Whether it was unreadable where that is not retried. */
		boolean wasUnreadable;

		Failures(long first) {
			this.first = first;
		}

		void add(Kind kind, Limits limits) {
			this.faults += kind.isFault() ? 1 : 0;
			this.outages += (kind == Kind.OUTAGE) ? 1 : 0;
			this.timeouts += (kind == Kind.TIMEOUT) ? 1 : 0;
			this.leastAttempts = Math.min(this.leastAttempts, limits.attempts());
			this.leastGiveUpMillis = Math.min(this.leastGiveUpMillis, limits.millis());
			this.hadTimeAlone |= limits.isTimeAlone();
		}

		void restart(int currentRebalances, long now) {
			this.rebalances = currentRebalances;
			this.countedSince = now;
			this.countedFaults = 0;
			this.countedOutages = 0;
			this.isOverdue = false;
		}

	}

	/** The records of one circuit that have failed since its last success. */
	private static final class FailureRow {

		final Set<Trip> failed = new HashSet<>();

		/** A record counts again if it has a second copy, or is read again. */
		final Set<Object> unreachable = new HashSet<>();

		int timeouts;

		/** Time of the first failure, or at which a pause became possible. */
		long since = Long.MIN_VALUE;

		/** Time until which a pause was possible. */
		long pausedUntil = Long.MIN_VALUE;

		void add(Handler.Run run, Kind kind, long now, long giveUpMillis, boolean doManyKeysFail) {
			Trip trip = run.trip();
			this.since = this.failed.isEmpty() ? now : this.since;
			this.failed.add(trip);
			this.timeouts += kind.isTimeout() ? 1 : 0;
			if (kind != Kind.FAULT) {
				this.unreachable.add(run.attempt().delivery());
			}
			// Rules 3 and 4; a few timeouts pause an ordered queue, or are an overload.
			boolean mayPause = doManyKeysFail || this.failed.size() >= FAILURES_UNTIL_PAUSE
					|| this.unreachable.size() >= OUTAGES_UNTIL_PAUSE || this.timeouts >= 5
					|| (this.unreachable.size() > 1 && now - this.since >= giveUpMillis / 2);
			if (mayPause && this.pausedUntil != Trip.NEVER) {
				this.pausedUntil = Trip.NEVER;
				this.since = now;
			}
		}

		void clear(long now) {
			this.failed.clear();
			this.unreachable.clear();
			this.timeouts = 0;
			this.pausedUntil = Math.min(this.pausedUntil, now);
		}

		boolean mayBePausedSince(long millis) {
			return this.pausedUntil >= millis;
		}

	}

}
