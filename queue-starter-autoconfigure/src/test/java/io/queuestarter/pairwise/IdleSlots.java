package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.setting.QueueProperties;

/**
 * The rule "No idle slot", judged by the settings and by the handlers that run. It never
 * asks the queue for its limit, which may be the very thing that is wrong.
 * <p>
 * While a record could run, its lane must start some record, and the number of records in
 * flight must rise until it reaches {@code max-in-flight}. A slow start rises, so it
 * passes. A limit that is stuck below the setting does not.
 */
final class IdleSlots {

	/** Time for which a slot may be idle beside a record that could run. */
	private static final long IDLE_MILLIS = 4_000;

	/** Time in which a due record is polled, or comes back from another topic. */
	private static final long ARRIVAL_MILLIS = 1_000;

	/** Time in which successes give back the slots that timeouts have taken. */
	private static final long TIMEOUT_MILLIS = 10_000;

	/** Time in which the adaptive limit adapts: operate/tuning.md, "Adaptive limit". */
	private static final long ADAPTIVE_MILLIS = 30_000;

	/**
	 * Time in which an instance gets back the rate that it has lent:
	 * recipes/rate-limited-api.md.
	 */
	private static final long LOAN_MILLIS = 4_000;

	/**
	 * Time for which a refused tenant has its own limit: concepts/failures.md, "Busy
	 * resources".
	 */
	static final long REFUSAL_MILLIS = 61_000;

	/** Beside calls of this length, the reserve for small tenants may grow. */
	private static final long SLOW_MILLIS = 500;

	private final World world;

	private final Rules rules;

	private final Map<List<Object>, LaneUse> lanes = new HashMap<>();

	/** When an earlier record or a late call last held each key. */
	private final Map<List<Object>, Long> lastBlocked = new HashMap<>();

	private final Map<String, Long> lastTimeouts = new HashMap<>();

	private final CrashSearches searches;

	private long faultEnds;

	IdleSlots(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
		this.searches = new CrashSearches(world, rules);
	}

	void started(Handler.Run run) {
		LaneUse use = useOf(run.instance(), run.trip());
		use.busy = this.world.millis();
		use.starts.add(use.busy);
	}

	/** A record that was too old frees its key without a start. */
	void expired(Trip trip) {
		if (this.rules.orderKey(trip) != null) {
			this.world.instances.forEach((instance) -> useOf(instance, trip).busy = this.world.millis());
		}
	}

	/** A fault may keep records from starting until this time. */
	void faultLastsUntil(long millis) {
		this.faultEnds = Math.max(this.faultEnds, millis);
	}

	void timedOut(Handler.Run run) {
		useOf(run.instance(), run.trip()).timedOut = this.world.millis();
		this.lastTimeouts.put(run.trip().tenant, this.world.millis());
	}

	/** Whether a call of a tenant has timed out in the last minute. */
	boolean hasTimedOut(String tenant) {
		return this.lastTimeouts.getOrDefault(tenant, Long.MIN_VALUE) > this.world.millis() - REFUSAL_MILLIS;
	}

	/** Without tenants, the limit of the lane falls, and must rise from there. */
	void refused(Handler.Run run) {
		if (this.rules.lane(run.trip()).properties().sharingHeader() == null) {
			faultLastsUntil(this.world.millis() + ARRIVAL_MILLIS);
		}
	}

	private LaneUse useOf(Instance instance, Trip trip) {
		return this.lanes.computeIfAbsent(List.of(instance, trip.lane), (absent) -> new LaneUse());
	}

	/** Called once a second. A lane's time counts from the end of the last fault. */
	void look(List<Handler.Run> running) {
		long now = this.world.millis();
		if (this.world.instances.isEmpty()) {
			faultLastsUntil(now);
		}
		if (running.stream().anyMatch(this::mayHoldOthers)) {
			faultLastsUntil(now + ARRIVAL_MILLIS);
		}
		this.lanes.values().forEach((use) -> use.starts.removeIf((start) -> start <= now - IDLE_MILLIS));
		Set<LaneUse> judged = new HashSet<>();
		Set<String> slowLanes = FairSlots.lanesThatHoldOthers(this.world);
		Map<List<Object>, Long> slots = running.stream()
			.collect(Collectors.groupingBy((run) -> List.of(run.instance().member, run.trip().lane, run.trip().tenant),
					Collectors.counting()));
		List<Trip> runnable = runnable(slots);
		String noProgress = runnable.isEmpty() ? null : "fault";
		String noFullUse = noProgress;
		Set<List<Object>> seen = new HashSet<>();
		Map<TopicPartition, Boolean> searched = new HashMap<>();
		for (Trip trip : (now > this.faultEnds) ? runnable : List.<Trip>of()) {
			// The oldest record stands for the others of its partition and lane.
			List<Object> place = List.of(trip.source(), trip.lane, trip.due > 0);
			if (seen.contains(place)) {
				continue;
			}
			String excuse = wasRefused(trip, slots) ? "refused tenant"
					: this.rules.tenantRate.isUsedUp(trip) ? "rate of the tenant" : exemptionOfRecord(trip, searched);
			if (excuse != null) {
				noProgress = (noProgress != null) ? excuse : null;
				noFullUse = (noFullUse != null) ? excuse : null;
				continue;
			}
			seen.add(place);
			Instance owner = owner(trip);
			LaneUse use = useOf(owner, trip);
			List<Handler.Run> own = running.stream()
				.filter((run) -> run.instance() == owner && run.trip().lane.equals(trip.lane))
				.toList();
			// The limit of a slow start rises only when calls return.
			long patience = IDLE_MILLIS + 2 * own.stream().mapToLong(this::duration).max().orElse(0)
					+ (mayHaveLentItsRate(trip) ? LOAN_MILLIS : 0) + intervalMillis(trip);
			String exemption = exemptionFromProgress(trip, slowLanes);
			noProgress = (noProgress != null) ? exemption : null;
			if (exemption != null || own.size() >= limit(trip)) {
				// The time counts from when there is room.
				use.busy = now;
			}
			use.busy = Math.max(use.busy, this.faultEnds);
			use.rose = Math.max(use.rose, this.faultEnds);
			long due = isRetryDue(trip) ? retryDue(trip) : this.rules.dueOnAllClocks(trip);
			due = Math.max(due, this.lastBlocked.getOrDefault(this.rules.orderKey(trip), 0L));
			this.rules.require(now < Math.max(use.busy, due) + patience || isInGrace(use, own),
					"No idle slot: %s waits", trip);
			exemption = (exemption != null) ? exemption : exemptionFromFullUse(use, own);
			noFullUse = (noFullUse != null) ? exemption : null;
			if (exemption == null && judged.add(use)) {
				requireRise(trip, use, own, patience + (isAdaptive(trip) ? adaptiveMillis(trip, own) : 0));
			}
		}
		this.lanes.values().stream().filter((use) -> !judged.contains(use)).forEach((use) -> use.mostInFlight = -1);
		if (!runnable.isEmpty()) {
			this.rules.coverage.applies(Coverage.Rule.PROGRESS, noProgress);
			this.rules.coverage.applies(Coverage.Rule.FULL_USE, noFullUse);
		}
	}

	/**
	 * A call of minutes can hold a small window: maintainers/tenants.md, "When quick
	 * records still wait". A crash search may have to wait for it: concepts/failures.md,
	 * "Records that kill the process".
	 */
	private boolean mayHoldOthers(Handler.Run run) {
		return run.trip().extendsTimeout && (this.rules.isCramped() || run.trip().interruptions > 0
				|| this.searches.has(WaitReason.SUSPECT, run.trip(), run.instance()));
	}

	/**
	 * A timeout lowers the limit, and a call that ignores its cancellation keeps its slot
	 * during the grace: concepts/failures.md, "Overload" and "Stuck handlers". So no slot
	 * may be left until then.
	 */
	private boolean isInGrace(LaneUse use, List<Handler.Run> own) {
		long grace = this.world.settings.properties().dispatch().grace().toMillis();
		return own.stream().anyMatch(Handler.Run::isOver)
				&& this.world.millis() < use.timedOut + grace + ARRIVAL_MILLIS;
	}

	private void requireRise(Trip trip, LaneUse use, List<Handler.Run> own, long patience) {
		int inFlight = own.size();
		if (inFlight > use.mostInFlight || inFlight >= fullUse(trip, own) || usesItsRate(trip)) {
			use.mostInFlight = inFlight;
			use.rose = this.world.millis();
		}
		this.rules.require(this.world.millis() < use.rose + patience,
				"No idle slot: %s waits, and at most %d of %d records have been in flight since %d ms", trip,
				use.mostInFlight, limit(trip), use.rose);
	}

	/** New records and due retries that no setting or command holds back. */
	private List<Trip> runnable(Map<List<Object>, Long> slots) {
		List<Trip> open = this.world.trips.stream().filter((trip) -> !trip.isFinished()).toList();
		Set<List<Object>> blocked = new HashSet<>();
		open.stream()
			.filter((trip) -> !trip.starts.isEmpty() || this.world.down.contains(trip.tenant) || isTooOld(trip))
			.forEach((trip) -> blocked.add(this.rules.orderKey(trip)));
		secondCopies().forEach((trip) -> blocked.add(this.rules.orderKey(trip)));
		// concepts/failures.md, "Stuck handlers".
		this.rules.calls.late().forEach((run) -> blocked.add(this.rules.orderKey(run.trip())));
		blocked.remove(null);
		blocked.forEach((key) -> this.lastBlocked.put(key, this.world.millis()));
		List<Trip> runnable = new ArrayList<>();
		Map<List<Object>, List<Trip>> byKey = new LinkedHashMap<>();
		for (Trip trip : open) {
			List<Object> key = this.rules.orderKey(trip);
			boolean isNew = trip.starts.isEmpty()
					&& this.rules.dueOnAllClocks(trip) + ARRIVAL_MILLIS < this.world.millis();
			if (key == null && (isNew || isRetryDue(trip)) && mayStart(trip, slots)) {
				runnable.add(trip);
			}
			else if (key != null && isNew && !blocked.contains(key)) {
				byKey.computeIfAbsent(key, (absent) -> new ArrayList<>()).add(trip);
			}
		}
		byKey.values()
			.stream()
			.map(IdleSlots::mayBeNext)
			.filter((next) -> next.stream().allMatch((trip) -> mayStart(trip, slots)))
			.forEach((next) -> runnable.add(next.get(0)));
		return runnable;
	}

	/**
	 * Of the scheduled records of a key, the due time decides: recipes/reminder.md.
	 * Between the first of them and the first other record, it depends on which has
	 * arrived first.
	 */
	private static List<Trip> mayBeNext(List<Trip> ofKey) {
		Optional<Trip> plain = ofKey.stream().filter((trip) -> trip.due == 0).findFirst();
		Optional<Trip> scheduled = ofKey.stream()
			.filter((trip) -> trip.due > 0)
			.min(Comparator.comparingLong((Trip trip) -> trip.due).thenComparingLong((trip) -> trip.offset));
		return Stream.concat(plain.stream(), scheduled.stream()).toList();
	}

	/** A letter that was too old has never started either, until its merge. */
	private boolean mayStart(Trip trip, Map<List<Object>, Long> slots) {
		return !trip.isMerged && !isTooOld(trip) && !this.world.operator.hasPaused(trip) && !isServiceDown(trip)
				&& !isTenantAtItsLimit(trip, slots);
	}

	/**
	 * Whether the delay that its handler has asked for has ended. Other retry delays are
	 * random, so the rule does not know their end. A record that a wrong clock has
	 * started early must still wait for its time if it is read again.
	 */
	private boolean isRetryDue(Trip trip) {
		return trip.failed != Trip.NEVER && trip.retryAfter > 0
				&& retryDue(trip) + ARRIVAL_MILLIS < this.world.millis();
	}

	private long retryDue(Trip trip) {
		return Math.max(trip.failed + trip.retryAfter + this.world.faults.clockErrorMillis(),
				this.rules.dueOnAllClocks(trip));
	}

	/** It holds its key until its dead letter is written. */
	private boolean isTooOld(Trip trip) {
		return !trip.isMerged && this.rules.isTooOld(trip, this.world.faults.clockErrorMillis());
	}

	/**
	 * A finished record may have a second copy, which holds its key again:
	 * concepts/commits.md.
	 */
	private Stream<Trip> secondCopies() {
		if (!this.world.settings.properties().isOrdered()
				|| this.world.trips.stream().noneMatch((trip) -> trip.causesToRepeat > 0)) {
			return Stream.empty();
		}
		List<byte[]> values = new ArrayList<>();
		this.world.instances.forEach((instance) -> instance.queue.records()
			.forEach((records) -> records
				.forEach((delivery) -> values.add((delivery.record() != null) ? delivery.record().value() : null))));
		return values.stream()
			.filter(Objects::nonNull)
			.map(this.world::tripOf)
			.filter((trip) -> trip.isFinished() && trip.causesToRepeat > 0);
	}

	/**
	 * Without circuit keys or tenants, an outage may pause all records:
	 * start/failures.md, "Pauses".
	 */
	private boolean isServiceDown(Trip trip) {
		return this.world.down.contains(trip.tenant)
				|| (this.world.settings.properties().sharingHeader() == null && !this.world.down.isEmpty());
	}

	private boolean isTenantAtItsLimit(Trip trip, Map<List<Object>, Long> slots) {
		Integer limit = this.rules.lane(trip).properties().dispatch().tenantMaxInFlight();
		return limit != null && slotsOfTenant(trip, slots) > Math.max(0, limit - batchSize(trip));
	}

	private boolean wasRefused(Trip trip, Map<List<Object>, Long> slots) {
		return this.world.wasBusy(trip.tenant, (slotsOfTenant(trip, slots) > 0) ? REFUSAL_MILLIS : 2 * ARRIVAL_MILLIS);
	}

	private long slotsOfTenant(Trip trip, Map<List<Object>, Long> slots) {
		return slots.getOrDefault(Arrays.asList(this.world.kafka.owners.get(trip.source()), trip.lane, trip.tenant),
				0L);
	}

	/** Why its lane may start nothing although this record could run, or null. */
	private String exemptionFromProgress(Trip trip, Set<String> slowLanes) {
		if (this.world.settings.properties().ordering() != Ordering.UNORDERED && this.rules.isCramped()) {
			return "order in a small window";
		}
		if (!Set.of(trip.lane).containsAll(slowLanes)) {
			return "slow lane in a small window";
		}
		if (this.rules.isCramped() && isBehindLaneThatUsesTheRate(trip)) {
			return "shared rate in a small window";
		}
		if (this.rules.isCramped() && isBehindAnotherRateInAGap(trip)) {
			return "other lane's rate in a small gap";
		}
		return isBehindFullSidePartition(trip) ? "full side partition" : null;
	}

	/**
	 * Why this record may wait while others of its lane may not, or null.
	 * @param searched remembers the answer for each partition
	 */
	private String exemptionOfRecord(Trip trip, Map<TopicPartition, Boolean> searched) {
		if (this.world.instances.stream().noneMatch((instance) -> isOwner(instance, trip))) {
			this.rules.require(this.world.millis() < this.faultEnds + IDLE_MILLIS, "No idle slot: %s has no owner",
					trip);
			return "handover";
		}
		if (searched.computeIfAbsent(trip.source(),
				(partition) -> this.searches.delay(trip, owner(trip), IDLE_MILLIS))) {
			return "crash search";
		}
		return (trip.due > 0 && isScheduledInBusyInstance(trip)) ? "scheduled copy" : null;
	}

	/** Why fewer records than the limit may be in flight, or null. */
	private String exemptionFromFullUse(LaneUse use, List<Handler.Run> own) {
		// concepts/order.md: each retry and each dead letter stops the partition.
		if (this.world.settings.properties().ordering() == Ordering.PARTITION
				&& this.world.trips.stream().anyMatch(this::hasJustFailed)) {
			return "failure in an ordered partition";
		}
		// concepts/failures.md, "Overload".
		if (this.world.millis() < use.timedOut + TIMEOUT_MILLIS) {
			return "timeouts";
		}
		// operate/tuning.md, "Memory": records outside of window or buffer are not read
		// yet.
		return this.rules.isCramped() ? "small window" : null;
	}

	private boolean hasJustFailed(Trip trip) {
		return trip.starts.size() > ((trip.letter != null) ? 0 : 1)
				&& trip.starts.get(trip.starts.size() - 1) > this.world.millis() - IDLE_MILLIS;
	}

	private int limit(Trip trip) {
		return Objects.requireNonNullElse(this.world.operator.limit(LiveSetting.MAX_IN_FLIGHT),
				this.rules.lane(trip).properties().dispatch().maxInFlight());
	}

	/**
	 * A batch needs slots for all its records. Large tenants leave a reserve:
	 * recipes/slow-provider.md.
	 */
	private int fullUse(Trip trip, List<Handler.Run> own) {
		int limit = limit(trip);
		boolean isSlow = own.stream().anyMatch((run) -> duration(run) >= SLOW_MILLIS);
		int reserve = (this.rules.lane(trip).properties().sharingHeader() == null) ? 0
				: isSlow ? limit / 2 : Math.max(1, limit / 16);
		return limit - reserve - batchSize(trip) + 1;
	}

	private boolean mayHaveLentItsRate(Trip trip) {
		return this.world.hasReports && this.world.instances.size() > 1
				&& (this.rules.lane(trip).properties().dispatch().rate().records() != null
						|| this.rules.tenantRate.applies());
	}

	/**
	 * maintainers/limits.md, "The adaptive search": slow calls need longer trials. Each
	 * has two windows of up to nine calls.
	 */
	private long adaptiveMillis(Trip trip, List<Handler.Run> own) {
		long call = batchSize(trip) * own.stream().mapToLong(this::duration).max().orElse(0);
		return Math.max(ADAPTIVE_MILLIS, 2 * 9 * call);
	}

	private boolean isAdaptive(Trip trip) {
		return this.rules.lane(trip).properties().dispatch().adaptive().enabled();
	}

	private int batchSize(Trip trip) {
		QueueProperties.Batch batch = this.rules.lane(trip).properties().batch();
		return (batch != null) ? batch.size() : 1;
	}

	/** The rate of records, or that which a limit of cost leaves to the costliest. */
	private double recordsPerSecond(Trip trip) {
		QueueProperties.Rate rate = this.rules.lane(trip).properties().dispatch().rate();
		String live = this.world.operator.liveValue(LiveSetting.RATE);
		double records = perSecond((live != null) ? live : rate.records());
		return (rate.cost() == null) ? records
				: Math.min(records,
						perSecond(rate.cost()) / this.world.trips.stream()
							.filter((each) -> each.cost != null && each.cost.matches("\\d{1,6}"))
							.mapToInt((each) -> Integer.parseInt(each.cost))
							.max()
							.orElseThrow());
	}

	private static double perSecond(String rate) {
		return (rate != null) ? WrittenRate.parse(rate).perSecond() : Double.POSITIVE_INFINITY;
	}

	/** The whole seconds between two starts of an instance at a low rate. */
	private long intervalMillis(Trip trip) {
		return 1000 * (long) (this.world.instances.size() / recordsPerSecond(trip));
	}

	/**
	 * An instance has the share of the rate that it has of the partitions:
	 * recipes/rate-limited-api.md. Half of that counts as used.
	 */
	private boolean usesItsRate(Trip trip) {
		double rate = recordsPerSecond(trip);
		if (rate == Double.POSITIVE_INFINITY) {
			return false;
		}
		Instance owner = owner(trip);
		double share = this.world.sources.stream()
			.flatMap((topic) -> this.world.kafka.partitions(topic).stream())
			.mapToInt((partition) -> (this.world.kafka.owners.get(partition) == owner.member) ? 1 : 0)
			.average()
			.orElseThrow();
		int starts = this.lanes.entrySet()
			.stream()
			.filter((lane) -> lane.getKey().get(0) == owner)
			.mapToInt((lane) -> lane.getValue().starts.size())
			.sum();
		return starts >= (int) (rate * share * IDLE_MILLIS / 1000 / 2);
	}

	/**
	 * Older records of another lane wait for the rate that both lanes share:
	 * recipes/rate-limited-api.md. This record could start only in the place of one of
	 * them.
	 */
	private boolean isBehindLaneThatUsesTheRate(Trip trip) {
		return usesItsRate(trip) && this.world.trips.stream()
			.takeWhile((older) -> older != trip)
			.filter((older) -> !older.isFinished() && older.source().equals(trip.source()))
			.anyMatch((older) -> !older.lane.equals(trip.lane)
					&& this.rules.lane(older).rateOwner().equals(this.rules.lane(trip).rateOwner()));
	}

	/**
	 * The record is not read yet, and records of another lane wait for their rate in its
	 * gap of fresh-first, from which nothing moves: maintainers/tenants.md, "When quick
	 * records still wait".
	 */
	private boolean isBehindAnotherRateInAGap(Trip trip) {
		List<Delivery> inGap = new ArrayList<>();
		owner(trip).queue.records().forEach((records) -> records.forEach((delivery) -> {
			PartitionRange range = delivery.range();
			if (range.isGap() && range.partition().equals(trip.source()) && range.ledger().next() <= trip.offset
					&& trip.offset < range.end()) {
				inGap.add(delivery);
			}
		}));
		return inGap.stream()
			.filter((delivery) -> delivery.waitsFor() == WaitReason.RATE && delivery.record() != null)
			.map((delivery) -> this.world.tripOf(delivery.record().value()))
			.anyMatch((older) -> !older.lane.equals(trip.lane) && usesItsRate(older));
	}

	private long duration(Handler.Run run) {
		return (run.trip().service != null) ? this.world.settings.properties().timeout().toMillis() : run.trip().millis;
	}

	/** A scheduled copy may lie in a partition of another instance. */
	private boolean isScheduledInBusyInstance(Trip trip) {
		return this.world.instances.stream()
			.filter((instance) -> instance != owner(trip) && !useOf(instance, trip).starts.isEmpty())
			.flatMap((instance) -> instance.queue.partitions().stream())
			.filter((view) -> view.partition().topic().endsWith("-scheduled"))
			.flatMap((view) -> this.world.kafka.log(view.partition()).stream())
			.anyMatch((copy) -> copy.value() != null && this.world.tripOf(copy.value()) == trip);
	}

	private boolean isBehindFullSidePartition(Trip trip) {
		TopicPartition side = new TopicPartition(trip.topic + "-billing-retry", trip.partition);
		return owner(trip).queue.partitions()
			.stream()
			.filter((view) -> view.partition().equals(side) && view.head() != null)
			.anyMatch((view) -> isWindowHeld(view) || isMemoryHeld(view, owner(trip)));
	}

	/**
	 * Running and dropped records do not leave a small window, nor does a paused
	 * majority: concepts/waiting.md, "The side topic".
	 */
	private static boolean isWindowHeld(PartitionView side) {
		boolean isPaused = side.head().waitsFor() == WaitReason.PAUSE || side.head().waitsFor() == WaitReason.OUTAGE;
		return side.fill() >= 1 && (side.head().waitsFor() == null || side.head().record().value() == null
				|| (isPaused && side.outstanding() > side.tracked() / 2));
	}

	/**
	 * One copy with its stack trace in each side partition can fill a tiny buffer:
	 * concepts/waiting.md, "The side topic".
	 */
	private boolean isMemoryHeld(PartitionView side, Instance owner) {
		long heads = owner.queue.partitions()
			.stream()
			.filter((view) -> view.partition().topic().endsWith("-retry") && view.head() != null)
			.mapToLong((view) -> RangeMemory.sizeOf(view.head().record()))
			.sum();
		return side.paused() && 4 * heads > this.world.settings.limits().bytes();
	}

	private Instance owner(Trip trip) {
		return this.world.instances.stream().filter((instance) -> isOwner(instance, trip)).findAny().orElseThrow();
	}

	private boolean isOwner(Instance instance, Trip trip) {
		return instance.member == this.world.kafka.owners.get(trip.source());
	}

	/**
	 * What the handlers of one lane have done on one instance. Times are milliseconds.
	 */
	private static final class LaneUse {

		/** Times of the starts within {@link #IDLE_MILLIS}. */
		final List<Long> starts = new ArrayList<>();

		/** Time of the last start, or at which none was due. */
		long busy;

		long timedOut = Long.MIN_VALUE;

		/** Most records in flight since one began to wait; -1 while none waits. */
		int mostInFlight = -1;

		/** When that number last rose, or was as high as it can be. */
		long rose;

	}

}
