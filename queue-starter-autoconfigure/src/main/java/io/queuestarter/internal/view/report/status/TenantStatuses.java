package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.pace.TenantHold;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.settle.TenantFailures;

/**
 * Groups the unfinished records of a queue on this instance by tenant, for one report.
 * <em>Not thread-safe.</em>
 */
public final class TenantStatuses {

	private static final int MAX_LISTED = 100;

	/** Tenants that are not in trouble fill the list up to this length. */
	private static final int MIN_LISTED = 20;

	private static final Duration FAILING_FOR = Duration.ofSeconds(10);

	private final Queue queue;

	private final long nowNanos;

	/** The lanes that have tenants, by name. */
	private final Map<String, LaneTallies> lanes = new LinkedHashMap<>();

	private long unread;

	private TenantStatuses(Queue queue) {
		this.queue = queue;
		this.nowNanos = queue.time().nanoTime();
		queue.engines()
			.stream()
			.filter((engine) -> engine.settings().properties().sharingHeader() != null)
			.forEach((engine) -> this.lanes.put(engine.lane(), new LaneTallies(engine, this.nowNanos)));
	}

	/**
	 * Describes the tenants. It is slow, because it visits each polled record.
	 * @param wanted ids of the tenants that operators look for on this instance
	 * @param toAnswer those of all instances
	 */
	public static Tenants of(Queue queue, ReportedMessages messages, List<String> wanted, List<String> toAnswer) {
		TenantStatuses statuses = new TenantStatuses(queue);
		if (!statuses.lanes.isEmpty()) {
			queue.partitions().stream().filter((view) -> !view.scheduled()).forEach(statuses::add);
		}
		return statuses.describe(messages, wanted, toAnswer);
	}

	private void add(PartitionView view) {
		OpenRecords records = this.queue.recordsOf(view.partition());
		long inLog = 0;
		Map<Tally, Integer> inWindow = new LinkedHashMap<>();
		if (records != null) {
			records.forEach((delivery) -> {
				Tally tally = tallyOf(delivery);
				if (tally == null || delivery.isEnded() || delivery.waits().awaitsSchedule()) {
					return;
				}
				if (delivery.state() == DeliveryState.COPYING && delivery.waits().waitedFor(WaitReason.MOVE)) {
					// Its copy may be counted already.
					this.unread++;
					return;
				}
				tally.add(delivery);
				// A record that waits for another tenant's record of its key counts for
				// that.
				BacklogStrategy.Backlog awaited = delivery.waits().isOutOfTurn()
						? records.backlogBefore(DeliveryOrder.digestOf(delivery), delivery.offset()) : null;
				Delivery cause = (awaited != null) ? awaited.first() : null;
				inWindow.merge(Objects.requireNonNullElse((cause != null) ? tallyOf(cause) : null, tally),
						delivery.isInBacklog() ? 0 : 1, Integer::sum);
			});
			inLog = records.backlogs().stream().mapToLong(this::add).sum();
		}
		this.unread += Math.max(0, view.unfinished() - view.early() + view.notDue() - view.outstanding() - inLog);
		if (this.queue.settings().properties().isOrdered() && view.paused() && view.end() > view.next()
				&& !view.held()) {
			findStopping(view, inWindow);
		}
	}

	/** Returns the number of the backlog's records in the log whose tenant is known. */
	private long add(BacklogStrategy.Backlog backlog) {
		Delivery first = backlog.hasOneTenant() ? backlog.first() : null;
		Tally tally = (first != null) ? tallyOf(first) : null;
		long inLog = (tally != null) ? backlog.shownInLog() : 0;
		if (tally != null) {
			tally.inLog += inLog;
		}
		return inLog;
	}

	private @Nullable Tally tallyOf(Delivery delivery) {
		LaneTallies lane = this.lanes.get(delivery.context().lane());
		String tenant = delivery.tenantOrNull();
		return (lane != null && tenant != null) ? lane.of(tenant) : null;
	}

	/**
	 * If held tenants have most records in the window of a partition that is not read,
	 * the largest of them is named as the cause.
	 */
	private static void findStopping(PartitionView view, Map<Tally, Integer> inWindow) {
		List<Map.Entry<Tally, Integer>> held = inWindow.entrySet()
			.stream()
			.filter((entry) -> entry.getKey().isHeldAlone())
			.toList();
		if (2L * held.stream().mapToInt(Map.Entry::getValue).sum() > inWindow.values()
			.stream()
			.mapToInt(Integer::intValue)
			.sum()) {
			Tally largest = Collections.max(held, Map.Entry.comparingByValue()).getKey();
			largest.stops = view.partition().toString();
			largest.sharesKeys = view.deferred().refusal() == DeferralObstacle.SHARED_KEYS;
		}
	}

	private Tenants describe(ReportedMessages messages, List<String> wanted, List<String> toAnswer) {
		List<Map.Entry<TenantStatus, Tally>> all = this.lanes.values()
			.stream()
			.flatMap((lane) -> lane.tallies.values().stream())
			.map((tally) -> Map.entry(tally.status(TenantStatus.idOf(this.queue, tally.name), this.nowNanos), tally))
			.sorted(Map.Entry.comparingByKey(TenantStatus.WORST_FIRST))
			.toList();
		List<TenantStatus> listed = new ArrayList<>();
		long unlistedRecords = 0;
		boolean isTroubleCut = false;
		Set<String> ids = new HashSet<>(toAnswer);
		// Each instance lists the tenants that have a command, so it needs their figures.
		Set<String> answered = new LinkedHashSet<>(toAnswer);
		this.queue.pausesAndLimits()
			.tenants()
			.keySet()
			.forEach((name) -> answered.add(TenantStatus.idOf(this.queue, name)));
		for (Map.Entry<TenantStatus, Tally> entry : all) {
			TenantStatus tenant = entry.getKey();
			TenantFailures.Last failure = entry.getValue().failure;
			if (listed.size() < (tenant.isInTrouble() ? MAX_LISTED : MIN_LISTED) || answered.contains(tenant.id())) {
				listed.add(tenant);
				if (failure != null) {
					messages.addOfTenant(failure, tenant.lane(), ids.contains(tenant.id()));
				}
			}
			else {
				unlistedRecords += tenant.backlog();
				isTroubleCut |= tenant.isInTrouble();
			}
		}
		return new Tenants(true, listed, all.size() - listed.size(), unlistedRecords, isTroubleCut, this.unread, wanted,
				List.copyOf(answered));
	}

	/** The tenants of a lane that have records, or have lately run or failed. */
	private static final class LaneTallies {

		private final LaneEngine engine;

		private final Map<String, Tally> tallies = new LinkedHashMap<>();

		/** Whether the dispatcher may have forgotten the starts of some tenants. */
		private final boolean isCrowded;

		LaneTallies(LaneEngine engine, long nowNanos) {
			this.engine = engine;
			List<ShareLoad> loads = engine.dispatcher().shares();
			this.isCrowded = loads.size() >= ShareLoad.MAX_IDLE;
			loads.forEach((load) -> of(load.name()).load = load);
			engine.tenantFailures().recent(nowNanos).forEach((name, last) -> of(name).failure = last);
		}

		Tally of(String name) {
			return this.tallies.computeIfAbsent(name, (added) -> new Tally(this, name));
		}

	}

	/** What is known of one tenant in one lane. */
	private static final class Tally {

		private final LaneTallies lane;

		private final String name;

		private @Nullable ShareLoad load;

		private TenantFailures.@Nullable Last failure;

		private long inMemory;

		private long inLog;

		private @Nullable Delivery oldest;

		/** A record that waits in the dispatcher. */
		private @Nullable Delivery queued;

		private boolean isInOutage;

		/** Whether its own outage pause is in effect, and not that of all tenants. */
		private boolean isDownAlone;

		private boolean isRetrying;

		private @Nullable String stops;

		private boolean sharesKeys;

		Tally(LaneTallies lane, String name) {
			this.lane = lane;
			this.name = name;
		}

		void add(Delivery delivery) {
			this.inMemory++;
			if (this.oldest == null || delivery.polled().sourceTimestamp() < this.oldest.polled().sourceTimestamp()) {
				this.oldest = delivery;
			}
			if (this.queued == null && delivery.waits().isQueued()) {
				this.queued = delivery;
			}
			Circuit circuit = delivery.lastCircuit();
			boolean isPaused = circuit != null && circuit.pauseOf(this.name).isPaused();
			this.isDownAlone |= circuit != null && isPaused && !circuit.isPaused();
			this.isInOutage |= isPaused || delivery.waits().isParkedFor(WaitReason.OUTAGE);
			this.isRetrying |= delivery.hasFailed() && !delivery.waits().waitedFor(WaitReason.RETRY_AFTER);
		}

		boolean isHeldAlone() {
			return this.isDownAlone || this.lane.engine.paceOf(this.name).hold() != null;
		}

		TenantStatus status(String id, long nowNanos) {
			TenantPace pace = this.lane.engine.paceOf(this.name);
			TenantFailures.Last last = this.failure;
			Duration errorAge = (last != null)
					? Duration.ofSeconds(TimeUnit.NANOSECONDS.toSeconds(nowNanos - last.nanos())) : null;
			int inFlight = (this.load != null) ? this.load.inFlight() : 0;
			TenantState state = state(pace.hold(), inFlight,
					this.isRetrying || (errorAge != null && errorAge.compareTo(FAILING_FOR) < 0));
			Delivery first = this.oldest;
			return new TenantStatus(id, this.lane.engine.lane(), state, this.inMemory + this.inLog, this.inLog > 0,
					inFlight, perSecond(state), pace.rate(),
					(first != null && first.polled().sourceTimestamp() >= 0)
							? Instant.ofEpochMilli(first.polled().sourceTimestamp()) : null,
					(first != null) ? first.range().partition() + "@" + first.offset() : null,
					(last != null) ? last.error() : null, (last != null) ? last.position() : null, errorAge, this.stops,
					this.sharesKeys);
		}

		private TenantState state(@Nullable TenantHold hold, int inFlight, boolean isFailing) {
			if (hold == TenantHold.PAUSE || hold == TenantHold.ZERO_RATE) {
				return (hold == TenantHold.PAUSE) ? TenantState.PAUSED : TenantState.ZERO_RATE;
			}
			if (this.isInOutage) {
				return TenantState.DOWN;
			}
			if (hold == TenantHold.BUSY || isFailing) {
				return (hold == TenantHold.BUSY) ? TenantState.BUSY : TenantState.FAILING;
			}
			long waiting = this.inMemory + this.inLog - inFlight;
			if (waiting > 0 && hold == TenantHold.UNKNOWN_RATE) {
				return TenantState.UNKNOWN_RATE;
			}
			if (waiting > 0 && (hold == TenantHold.RATE
					|| (this.queued != null && this.queued.waitsFor() == WaitReason.TENANT))) {
				return TenantState.LIMITED;
			}
			return (inFlight > 0) ? TenantState.RUNNING : (waiting > 0) ? TenantState.WAITING : TenantState.IDLE;
		}

		private @Nullable Double perSecond(TenantState state) {
			if (this.lane.isCrowded && (this.load == null || this.load.isNew()) && !state.isHeld()) {
				return null;
			}
			return (this.load != null) ? Math.round(this.load.perSecond() * 10) / 10.0 : 0;
		}

	}

}
