package io.queuestarter.pairwise;

/**
 * One run of the simulation. A seed is one life, in any JVM.
 */
final class Life {

	/** In an ordered partition, long delays follow each other. */
	private static final long LONGEST_MILLIS = 6_000_000;

	private static final long GIVE_UP_MILLIS = 180_000;

	/** Longer than ten attempts, and than each {@code give-up-after} that is drawn. */
	private static final long REPAIR_MILLIS = 70_000;

	private static final long BACKLOG_CALL_MILLIS = 700;

	final World world;

	private final long seed;

	private final Scenario scenario;

	Life(long seed) {
		this(seed, seed);
	}

	/**
	 * The second seed draws what the queue leaves to chance, such as its retry delays.
	 */
	Life(long seed, long queueSeed) {
		this.seed = seed;
		this.scenario = new Scenario(seed);
		this.world = new World(this.scenario.firstSetup, queueSeed);
	}

	/**
	 * Throws with the command that repeats it, and the history of the record at fault.
	 */
	void run() {
		try {
			live();
		}
		catch (RuntimeException | AssertionError ex) {
			Trip trip = this.world.rules.tripAtFault();
			throw new AssertionError("""
					%s
					Repeat it, with the queue's log:
					  mvn -pl queue-starter-autoconfigure test -Dtest=PairwiseSimulationTests -Dqueue.life=%d
					It starts with %s, on %s
					History%s:
					%s""".formatted((ex instanceof AssertionError) ? ex.getMessage() : ex, this.seed,
					this.scenario.firstFeatures, this.scenario.firstSetup, (trip != null) ? " of " + trip.name() : "",
					this.world.history.of(trip)), ex);
		}
	}

	private void live() {
		this.world.kafka.metadataLimit = this.scenario.metadataLimit;
		this.world.namesAllFailures = this.scenario.firstFeatures.contains(Feature.PARTLY_FAILED_BATCHES);
		this.world.defersEarly = this.scenario.firstFeatures.contains(Feature.DEFERRED_KEYS);
		this.world.operator.isHeardAtOnce = !this.scenario.firstFeatures.contains(Feature.LATE_COMMANDS);
		for (Scenario.Step step : this.scenario.steps) {
			this.world.plan(step.millis(), () -> {
				this.world.history.add(step.text());
				step.action().accept(this.world);
			});
		}
		this.world.later(GIVE_UP_MILLIS, this::giveUpPaused);
		this.world.later(REPAIR_MILLIS, this::repairHeld);
		this.world.runUntil(LONGEST_MILLIS, this.world::isPlanOver);
		finish();
		if (this.scenario.endsWithBacklog) {
			workOffBacklog();
		}
		if (this.world.trips.stream().anyMatch((trip) -> trip.letter != null)) {
			this.world.history.add("records are sent, and the dead letters are merged");
			this.scenario.merge.accept(this.world);
			finish();
		}
		if (this.scenario.loseOffsets != null) {
			this.scenario.loseOffsets.accept(this.world);
			this.world.finish(LONGEST_MILLIS);
		}
	}

	/**
	 * Most records wait while a fault exempts the queue from the rule against idle slots.
	 * These wait while nothing does, and show what the faults have left of the limit.
	 */
	private void workOffBacklog() {
		this.world.runUntil(LONGEST_MILLIS, this.world.rules::isCalm);
		this.world.history.add("a backlog of healthy records is sent");
		this.world.send(this.scenario.backlog, (trip, number) -> {
			trip.partition = 0;
			trip.key = "k" + number;
			trip.millis = BACKLOG_CALL_MILLIS;
		});
		this.world.finish(LONGEST_MILLIS);
	}

	private void finish() {
		this.world.finish(LONGEST_MILLIS + this.world.faults.clockErrorMillis());
		if (this.world.hasReports) {
			this.world.runUntil(LONGEST_MILLIS, () -> !this.world.kafka.refuses.test(World.REPORTS));
			this.world.run(ControlRules.REPORT_MILLIS);
			this.world.rules.outcomes.atRest();
			this.world.rules.requireKept();
		}
	}

	/** A bad record holds its key until the handler can process it. */
	private void repairHeld() {
		for (Trip trip : this.world.trips) {
			if ((!trip.isFinished() || trip.causesToRepeat > 0) && this.world.rules.attempts.isHeld(trip)) {
				trip.isPoison = false;
				trip.isUnreadable = false;
				trip.looksLikeOutage = false;
			}
		}
		this.world.later(REPAIR_MILLIS, this::repairHeld);
	}

	/**
	 * Only a success ends a pause, so bad records alone need an operator:
	 * start/failures.md, "Pauses". The rules still object if a healthy record is among
	 * them.
	 */
	private void giveUpPaused() {
		this.world.history.add("an operator dead-letters the records of outage pauses");
		this.world.instances.forEach((instance) -> instance.queue.deadLetterPaused(false));
		this.world.later(GIVE_UP_MILLIS, this::giveUpPaused);
	}

}
