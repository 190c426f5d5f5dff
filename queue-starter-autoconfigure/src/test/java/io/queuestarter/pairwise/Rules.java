package io.queuestarter.pairwise;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * The rules that hold for every combination of settings, checked on what handlers and
 * operators see. ADR 5 lists them. Each exemption names its page of the guide.
 */
final class Rules {

	/**
	 * Time to recover from a pause, an outage or a rebalance: maintainers/outages.md,
	 * "Slow start".
	 */
	private static final long RECOVERY_MILLIS = 8_000;

	private static final long RATE_MILLIS = 4_000;

	/**
	 * Time until a crash search is wide: concepts/failures.md, "Records that kill the
	 * process".
	 */
	private static final long SEARCH_MILLIS = 30_000;

	final Accounts accounts;

	final OutcomeRules outcomes;

	final AttemptRules attempts;

	final IdleSlots slots;

	final NewestWins newestWins;

	final SupersedingRules superseding;

	final TenantRateRule tenantRate;

	final RunningCalls calls = new RunningCalls(this);

	final Coverage coverage = new Coverage();

	private final ControlRules control;

	private final World world;

	private final List<Handler.Run> running = new ArrayList<>();

	/** Times of the latest starts, by the lane that has the rate. */
	private final Map<String, Deque<Long>> starts = new HashMap<>();

	private long regrouped;

	private long crashed = -1;

	private long disturbed;

	private long writesFailUntil = -1;

	private long deployed = -1;

	private String broken;

	private Trip tripAtFault;

	Rules(World world) {
		this.world = world;
		this.control = new ControlRules(world, this);
		this.outcomes = new OutcomeRules(world, this);
		this.accounts = new Accounts(world, this);
		this.attempts = new AttemptRules(world, this);
		this.slots = new IdleSlots(world, this);
		this.newestWins = new NewestWins(world, this);
		this.superseding = new SupersedingRules(world, this);
		this.tenantRate = new TenantRateRule(world, this);
	}

	void regrouped() {
		this.regrouped = this.world.millis();
		disturbed(0);
	}

	void crashed(Instance instance) {
		// Also if it has just ended, because the commit names it until the next one.
		this.running.stream().filter((run) -> run.instance() == instance).forEach((run) -> run.trip().interruptions++);
		this.accounts.crashed(instance);
		this.crashed = this.world.millis();
	}

	void left(Instance instance) {
		this.outcomes.left(instance,
				this.writesFailUntil < 0 || this.world.millis() > this.writesFailUntil + ControlRules.REPORT_MILLIS);
	}

	/** {@link IdleSlots} keeps judging, except in a partition with a crash search. */
	void killed() {
		this.disturbed = Math.max(this.disturbed, this.world.millis() + SEARCH_MILLIS);
	}

	void cutOff(Instance instance, long millis) {
		crashed(instance);
		writesFail(millis);
		this.outcomes.countsFail(millis);
	}

	/** The queue repeats a write after up to as long as writes have failed. */
	void writesFail(long millis) {
		this.writesFailUntil = Math.max(this.writesFailUntil, this.world.millis() + 2 * millis);
		disturbed(2 * millis);
	}

	void deployed(QueueSettings before) {
		this.deployed = this.world.millis();
		this.starts.clear();
		this.tenantRate.deployed();
		if (!before.lanes().served().keySet().equals(this.world.settings.lanes().served().keySet())) {
			this.newestWins.lanesChanged();
		}
		if (this.world.settings.deferring() == Deferring.UNSUPPORTED) {
			expectRepeatsBehindDeferredKeys();
		}
		if (before.properties().ordering() != this.world.settings.properties().ordering()) {
			this.world.trips.forEach((trip) -> trip.hadOtherOrder = true);
		}
	}

	/**
	 * maintainers/rare-limits.md, "Deferred keys": a queue that cannot defer keys repeats
	 * all from the committed offset.
	 */
	private void expectRepeatsBehindDeferredKeys() {
		this.world.kafka.commits.forEach((partition, commit) -> {
			if (AckedSetCodec.decode(commit.offset(), commit.metadata())
				.filter((set) -> !set.deferred().isEmpty() && set.deferred().getFirst().isOrdered())
				.isPresent()) {
				this.world.faults
					.expectEachCopyAgain((trip) -> trip.source().equals(partition) && trip.offset >= commit.offset());
			}
		});
	}

	/** Records may be late from now on, for some time. */
	void disturbed(long millis) {
		this.disturbed = Math.max(this.disturbed, this.world.millis() + millis);
		this.slots.faultLastsUntil(this.world.millis() + millis);
	}

	/** The queue would take an exception for a failure of the handler. */
	void require(boolean holds, String rule, Object... facts) {
		if (!holds && this.broken == null) {
			this.broken = "At %d ms: %s".formatted(this.world.millis(), rule.formatted(facts));
			this.tripAtFault = (Trip) Stream.of(facts).filter(Trip.class::isInstance).findFirst().orElse(null);
		}
	}

	/** The record that has broken a rule, or null. */
	Trip tripAtFault() {
		return this.tripAtFault;
	}

	boolean regroupedWithin(long millis) {
		return this.world.millis() < this.regrouped + millis;
	}

	/** Until its first call fails, nobody can know that a record is bad. */
	boolean isInLongFirstCall(Trip trip, long millis) {
		return this.running.stream()
			.anyMatch((run) -> run.trip() == trip && run.attempt().attempt() == 1
					&& run.started() < this.world.millis() - millis);
	}

	/** Whether a call has outlasted its partition, and half of its timeout. */
	boolean runsLongOnFormerOwner(Trip trip) {
		long halfOver = this.world.millis() - lane(trip).properties().timeout().toMillis() / 2;
		return this.running.stream()
			.anyMatch((run) -> run.trip() == trip && !run.isOver() && run.started() <= halfOver
					&& run.attempt().delivery().range().ranges().isRevoked());
	}

	/** Calls that still run, although another call of their record has succeeded. */
	long runningRepeats() {
		return this.running.stream().filter((run) -> !run.isOver() && run.trip().mostOpenCopies() == 0).count();
	}

	boolean hasCrashed() {
		return this.crashed >= 0;
	}

	void requireKept() {
		if (this.broken != null) {
			throw new AssertionError(this.broken + this.world.instances.stream()
				.flatMap((instance) -> instance.queue.partitions().stream())
				.filter((view) -> view.lag() > 0)
				.map((view) -> "%n%s has lag %d, %d unfinished, fill %.2f, head %s".formatted(view.partition(),
						view.lag(), view.unfinished(), view.fill(),
						(view.head() != null) ? view.head().offset() + " " + view.head().waitsFor() : "none"))
				.collect(Collectors.joining()));
		}
	}

	void started(List<Handler.Run> call) {
		this.running.removeIf(Handler.Run::hasFreedItsSlot);
		this.calls.started(call);
		this.superseding.started(call);
		Set<Trip> before = new HashSet<>();
		for (Handler.Run run : call) {
			Trip trip = run.trip();
			requireOrigin(run);
			requireDue(trip);
			require(trip.isMerged || lacksClock(run.instance())
					|| !isTooOld(trip, -this.world.step - this.world.faults.clockErrorMillis()), "Too old: %s starts",
					trip);
			requireRate(trip);
			this.tenantRate.started(run);
			require(run.instance().member.isMember(), "Owner: %s starts outside of the group", trip);

			if (orderKey(trip) != null) {
				requireOrder(trip, before);

			}
			before.add(trip);
			this.attempts.started(trip);
			this.slots.started(run);
		}
		this.running.addAll(call);
		this.control.started(call, this.running);
		FairSlots.require(this, this.world, call, this.running);
	}

	/** The handler is called, which can be long after its attempts have started. */
	void called(List<Handler.Run> call) {
		for (Handler.Run run : call) {
			require(!run.attempt().isDecided(), "Order: %s is called for an attempt that has ended", run.trip());
			if (orderKey(run.trip()) != null) {
				require(run.instance().member.isMember(), "Owner: %s is called outside of the group", run.trip());
				this.newestWins.called(run);
			}
		}
	}

	private void requireOrigin(Handler.Run run) {
		Trip trip = run.trip();
		ConsumerRecord<?, ?> record = run.record();
		String id = run.attempt().id();
		trip.id = (trip.id != null) ? trip.id : id;
		require(record.topic().equals(trip.topic) && record.partition() == trip.partition
				&& record.offset() == trip.offset && run.attempt().lane().equals(trip.lane) && id.equals(trip.id),
				"Origin: %s has lost its place, lane or id", trip);
	}

	/** A handler has asked for a delay. */
	void delayed(Trip trip) {
		trip.failed = this.world.millis();
		trip.isDelayStored = trip.retryAfter > 60_000 && trip.failed > this.writesFailUntil && !trip.isMerged
				&& this.world.settings.properties().ordering() == Ordering.UNORDERED;
	}

	/**
	 * A retry delay that was only in memory ends with the instance's assignment. After a
	 * crash or an unanswered write, a moved record may have a second copy, which knows no
	 * delay of the first. See maintainers/engine.md, "What happens when". A deployment
	 * may shorten {@code delay}.
	 */
	private void requireDue(Trip trip) {
		long now = this.world.millis();
		// recipes/reminder.md: waits follow the instance's clock. The wait for a zone
		// also ends
		// when a clock that was behind is corrected.
		boolean keepsDelays = trip.sent > this.deployed
				&& (trip.zone == null || this.world.faults.mostBehindMillis == 0);
		require(now + this.world.faults.mostAheadMillis >= (keepsDelays ? due(trip) : trip.due),
				"Never early: %s starts", trip);
		boolean mayBeForgotten = trip.causesToRepeat > 0 || (!trip.isDelayStored
				&& (trip.failed <= this.regrouped + RECOVERY_MILLIS || trip.sent <= this.crashed));
		String exemption = mayBeForgotten ? "rebalance"
				: (trip.failed <= this.world.operator.retriesEndUntil) ? "retry-all" : null;
		if (trip.failed != Trip.NEVER && this.coverage.applies(Coverage.Rule.RETRY_DELAY, exemption)) {
			require(now + this.world.faults.clockErrorMillis() >= trip.failed + trip.retryAfter,
					"Never early: %s is retried", trip);
		}
		trip.failed = Trip.NEVER;
	}

	/**
	 * Whether a record has been due for longer than {@code max-age}: recipes/too-old.md.
	 * @param extraMillis added to its age
	 */
	boolean isTooOld(Trip trip, long extraMillis) {
		QueueProperties settings = lane(trip).properties();
		long delayed = trip.sent - trip.age + settings.delay().toMillis();
		long due = (trip.due != 0) ? Math.max(trip.due, delayed) : delayed;
		return !settings.maxAge().isZero() && this.world.millis() + extraMillis - due > settings.maxAge().toMillis();
	}

	/**
	 * Whether its queue waits for the brokers' clock, or lets old records run:
	 * recipes/too-old.md.
	 */
	boolean lacksClock(Instance instance) {
		return this.world.hasReports && instance.queue.hasMaxAge() && !instance.queue.cluster().clock().isKnown();
	}

	/**
	 * recipes/reminder.md: a record that waits for a time is late while a clock is
	 * behind.
	 */
	long dueOnAllClocks(Trip trip) {
		long due = due(trip);
		return (due > trip.sent) ? due + this.world.faults.behindMillis() : due;
	}

	long due(Trip trip) {
		QueueProperties.Zone zone = this.world.settings.properties().zone();
		long failOver = ("west".equals(trip.zone) && zone.mode() == QueueProperties.ZoneMode.STRICT)
				? zone.failOverAfter().toMillis() : 0;
		return Math.max(trip.due, trip.sent + Math.max(failOver, this.world.settings.properties().delay().toMillis()));
	}

	/**
	 * Each instance saves a quarter of a second, and at least one record:
	 * recipes/rate-limited-api.md.
	 */
	private void requireRate(Trip trip) {
		String rate = lane(trip).properties().dispatch().rate().records();
		if (rate != null) {
			Deque<Long> times = this.starts.computeIfAbsent(lane(trip).rateOwner(), (lane) -> new ArrayDeque<>());
			times.add(this.world.millis());
			times.removeIf((time) -> time <= this.world.millis() - RATE_MILLIS);
			require(times.size() <= WrittenRate.parse(rate).perSecond() * (RATE_MILLIS / 1000.0 + 0.75) + 3,
					"Origin: %d records start in %d ms", times.size(), RATE_MILLIS);
		}
	}

	QueueSettings lane(Trip trip) {
		return this.world.settings.lanes().served().getOrDefault(trip.lane, this.world.settings);
	}

	List<Object> orderKey(Trip trip) {
		return switch (this.world.settings.properties().ordering()) {
			case UNORDERED -> null;
			case KEY, LATEST -> List.of(trip.source(), trip.lane, Optional.ofNullable(trip.key));
			case PARTITION -> List.of(trip.source(), trip.lane);
		};
	}

	/**
	 * No record waits for a letter that is being merged. A record that was moved before
	 * the queue had its order runs between any two.
	 */
	private void requireOrder(Trip trip, Set<Trip> sameCall) {
		List<Object> key = orderKey(trip);
		if (!this.coverage.applies(Coverage.Rule.ORDER, trip.hadOtherOrder ? "sent before the order was set" : null)) {
			return;
		}
		for (Trip other : this.world.trips) {
			// An older record does not wait for its dead letter, because it will not run.
			require(other.isFinished() || isTooOld(other, this.world.faults.clockErrorMillis()) || other.isMerged
					|| other.hadOtherOrder || !goesFirst(other, trip) || sameCall.contains(other)
					|| !key.equals(orderKey(other)), "Order: %s passes %s", trip, other);
		}
	}

	/**
	 * A scheduled record that is late takes its turn when it arrives:
	 * recipes/reminder.md.
	 */
	private boolean goesFirst(Trip one, Trip other) {
		if (one.due == 0 || other.due == 0) {
			return one.due == other.due && one.offset < other.offset;
		}
		boolean isOnTime = (this.disturbed == 0 || this.disturbed + RECOVERY_MILLIS < one.sent) && due(one) == one.due
				&& due(other) == other.due && one.sent + 1_000 < one.due && !isCramped()
				&& !this.world.faults.haveClocksDiffered();
		return isOnTime && (one.due < other.due || (one.due == other.due && one.offset < other.offset));
	}

	/**
	 * A full window or memory stops an ordered partition: concepts/order.md, "What order
	 * costs".
	 */
	boolean isCramped() {
		IntakeLimits limits = this.world.settings.limits();
		return limits.capacity() < this.world.trips.size()
				|| limits.partitionBytes() < 1_000L * this.world.trips.size();
	}

	/** Checks what must hold over time. Called once a second. */
	void look() {
		this.running.removeIf(Handler.Run::hasFreedItsSlot);
		for (Instance instance : this.world.instances) {
			require(instance.queue.failure() == null, "The queue failed: %s", instance.queue.failure());
			// concepts/order.md, "Only the newest": a commit may leave finished records
			// out.
			instance.queue.partitions()
				.forEach((view) -> require(!view.commit().truncated() || this.superseding.applies(),
						"Finished work stays finished: the commit of %s is truncated", view.partition()));
			instance.queue.records().forEach((records) -> records.first(20).forEach(this::requireReason));
		}
		long now = this.world.millis();
		if (this.world.instances.stream().anyMatch(this::lacksClock)) {
			this.regrouped = now;
		}
		boolean isStable = now > this.regrouped + RECOVERY_MILLIS
				&& this.world.instances.stream().noneMatch((instance) -> instance.member.isCutOff);
		if (isStable) {
			LongSummaryStatistics shares = this.world.instances.stream()
				.mapToLong(Instance::sourcePartitions)
				.summaryStatistics();
			require(shares.getMax() - shares.getMin() <= 1, "Shares: instances have %s source partitions", shares);
		}
		boolean isCalm = isCalm();
		this.slots.look(this.running);
		if (isCalm) {
			this.accounts.requireCounted();
			this.control.calm(now - this.disturbed);
		}
		if (!this.world.trips.stream().allMatch(Trip::isFinished)) {
			this.coverage.appliesUnless(Coverage.Rule.SHARES, !isStable, "rebalance");
			this.coverage.appliesUnless(Coverage.Rule.COUNTS_AND_COMMANDS, !isCalm, "recovery");
		}
		if (this.world.hasReports) {
			this.coverage.appliesUnless(Coverage.Rule.REPORTS,
					!isCalm || now - this.disturbed <= ControlRules.REPORT_MILLIS, "recovery");
		}
	}

	/** Whether the queue has had time to recover from the last disturbance. */
	boolean isCalm() {
		return this.world.millis() > this.disturbed + RECOVERY_MILLIS && !this.world.instances.isEmpty();
	}

	private void requireReason(OpenRecord open) {
		WaitReason reason = open.waitsFor();
		require((reason == null) == open.state().equals("IN_FLIGHT"), "Every wait has a reason: %s", open);
		if (reason != null && open.record().value() != null) {
			Trip trip = this.world.tripOf(open.record().value());
			boolean fits = switch (reason) {
				case PAUSE ->
					this.world.operator.hasPaused(trip) || this.world.millis() < this.disturbed + RECOVERY_MILLIS;
				case SCHEDULE -> trip.due > 0;
				case KEY, CALL -> orderKey(trip) != null;
				case RATE -> lane(trip).properties().dispatch().rate().applies() || this.tenantRate.applies()
						|| this.world.operator.liveValue(LiveSetting.RATE) != null
						|| this.world.millis() < this.disturbed;
				case TENANT -> lane(trip).properties().dispatch().tenantMaxInFlight() != null
						|| this.world.wasBusy(trip.tenant, IdleSlots.REFUSAL_MILLIS) || mayBeSilent(trip);
				case RETRY, RETRY_AFTER -> !trip.starts.isEmpty() || this.superseding.followsAttempt(trip);
				case FOREIGN_LANE, UNREADABLE -> false;
				default -> true;
			};
			require(fits, "Every wait has a reason: %s does not wait for %s", trip, reason);
		}
	}

	/** It has a call that has not succeeded: maintainers/tenants.md, "Shares". */
	private boolean mayBeSilent(Trip trip) {
		QueueProperties settings = lane(trip).properties();
		return settings.dispatch().tenantHeader() != null && settings.batch() == null
				&& (this.running.stream().anyMatch((run) -> run.trip().tenant.equals(trip.tenant))
						|| this.slots.hasTimedOut(trip.tenant));
	}

	void atRest() {
		this.newestWins.atRest();
		for (Trip trip : this.world.trips) {
			require(trip.isFinished(), "Accounted for: %s is not finished", trip);
		}
		require(this.world.kafka.lag() == 0, "Accounted for: the lag is %d", this.world.kafka.lag());
		for (Instance instance : this.world.instances) {
			Queue queue = instance.queue;
			List<Number> counts = List.of(queue.lanes().bytes().held(), queue.figures().buffered(),
					queue.figures().inFlight(), queue.figures().retryWaiting(), queue.figures().waitingForTurn(),
					queue.copyWriter().counts().waiting(),
					queue.partitions().stream().mapToLong((view) -> view.backlog() + view.notDue()).sum());
			require(counts.stream().allMatch((count) -> count.longValue() == 0), "Accounted for: %s remain", counts);
		}
		requireKept();
	}

}
