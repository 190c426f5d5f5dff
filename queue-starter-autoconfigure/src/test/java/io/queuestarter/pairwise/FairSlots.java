package io.queuestarter.pairwise;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.setting.QueueProperties;

/**
 * The rule that tenants share the slots, judged by the handlers that run.
 */
final class FairSlots {

	private FairSlots() {
	}

	/** Checks a call that has just started. It is among those that run. */
	static void require(Rules rules, World world, List<Handler.Run> call, List<Handler.Run> running) {
		Handler.Run first = call.get(0);
		QueueProperties settings = rules.lane(first.trip()).properties();
		if (settings.sharingHeader() == null) {
			return;
		}
		Map<String, Long> slots = running.stream()
			.filter((run) -> run.instance() == first.instance() && run.trip().lane.equals(first.trip().lane))
			.collect(Collectors.groupingBy((run) -> run.trip().tenant, Collectors.counting()));
		rules
			.require(
					Collections.max(slots.values()) <= Objects
						.requireNonNullElse(settings.dispatch().tenantMaxInFlight(), Integer.MAX_VALUE),
					"Fair slots: %s exceed the limit", slots);
		if (!rules.coverage.applies(Coverage.Rule.FAIR_SLOTS, exemption(first, settings, world))) {
			return;
		}
		long before = slots.get(first.trip().tenant) - 1;
		for (OpenRecords partition : (before > 0) ? first.instance().queue.records() : List.<OpenRecords>of()) {
			for (OpenRecord open : partition.first(30)) {
				Trip other = (open.waitsFor() == WaitReason.SLOT && open.record().value() != null)
						? world.tripOf(open.record().value()) : null;
				rules.require(
						other == null || !areEqual(first.trip(), other)
								|| slots.getOrDefault(other.tenant, 0L) >= before,
						"Fair slots: %s passes %s with %s", first.trip(), other, slots);
			}
		}
	}

	/**
	 * A slow lane holds a tiny window or buffer with records that do not move:
	 * maintainers/tenants.md, "When quick records still wait".
	 */
	static Set<String> lanesThatHoldOthers(World world) {
		boolean hasLimit = world.settings.properties().dispatch().tenantMaxInFlight() != null;
		IntakeLimits limits = world.settings.limits();
		boolean isTiny = limits.capacity() <= 100 || limits.bytes() <= 100_000;
		return !isTiny ? Set.of()
				: world.trips.stream()
					.filter((trip) -> !trip.isFinished() && (hasLimit || trip.millis >= 1_000 || isMovedBacklog(trip)))
					.map((trip) -> trip.lane)
					.collect(Collectors.toSet());
	}

	private static boolean isMovedBacklog(Trip trip) {
		return trip.lastCopy != null && trip.due == 0 && trip.retryAfter == 0;
	}

	/**
	 * Why the call may pass a tenant with fewer slots, or null: maintainers/tenants.md,
	 * "With other features". A batch takes slots for records that its handler may not
	 * get.
	 */
	private static String exemption(Handler.Run run, QueueProperties settings, World world) {
		if (settings.batch() != null) {
			return "batch";
		}
		if (settings.dispatch().rate().applies()) {
			return "rate";
		}
		if (!isNew(run.trip())) {
			return "retry";
		}
		return mayPreferFreshRecords(run.instance(), world) ? "fresh-first" : null;
	}

	private static boolean mayPreferFreshRecords(Instance instance, World world) {
		String live = world.operator.liveValue(LiveSetting.FRESH_FIRST);
		return (live != null) ? !live.equals("off") || world.millis() <= instance.learnsUntil
				: world.settings.properties().freshFirst().applies();
	}

	/** Priority, zone and the share of retries decide first. */
	private static boolean areEqual(Trip one, Trip other) {
		return isNew(other) && one.lane.equals(other.lane) && one.topic.equals(other.topic)
				&& Objects.equals(one.zone, other.zone);
	}

	/** A merged letter uses the share of retries, also if it was too old to start. */
	private static boolean isNew(Trip trip) {
		return trip.starts.isEmpty() && !trip.isMerged;
	}

}
