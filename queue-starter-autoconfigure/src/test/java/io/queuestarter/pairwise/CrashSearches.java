package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * When a crash search may keep a record from an idle slot: concepts/failures.md, "Records
 * that kill the process". Slow suspects prolong a search, but it must go on.
 */
record CrashSearches(World world, Rules rules) {

	/** Time for which a new owner waits for the record of the last crash to be polled. */
	private static final long ARRIVAL_MILLIS = 10_000;

	/**
	 * Whether the partition of a record has suspects, and its records still start or wait
	 * for a slot.
	 */
	boolean delay(Trip trip, Instance owner, long idleMillis) {
		// Partitions that have just been assigned wait while a suspect of another must
		// run alone.
		if (this.rules.hasCrashed() && this.rules.regroupedWithin(World.SESSION_MILLIS + ARRIVAL_MILLIS + idleMillis)
				&& owner.queue.partitions()
					.stream()
					.anyMatch((view) -> view.head() != null && view.head().waitsFor() == WaitReason.SUSPECT)) {
			return true;
		}
		long since = this.world.millis() - idleMillis - this.world.settings.properties().timeout().toMillis();
		return this.rules.hasCrashed() && has(WaitReason.SUSPECT, trip, owner)
				&& (has(WaitReason.SLOT, trip, owner)
						|| this.rules.regroupedWithin(World.SESSION_MILLIS + ARRIVAL_MILLIS + idleMillis)
						|| this.world.trips.stream()
							.filter((other) -> other.source().equals(trip.source()))
							.anyMatch((other) -> other.starts.stream().anyMatch((start) -> start > since)));
	}

	boolean has(WaitReason reason, Trip trip, Instance owner) {
		List<OpenRecord> open = new ArrayList<>();
		owner.queue.records().forEach((records) -> open.addAll(records.first(this.world.trips.size())));
		return open.stream()
			.anyMatch((waiting) -> waiting.waitsFor() == reason
					&& List.of(trip.topic, trip.topic + "-billing-retry").contains(waiting.record().topic())
					&& waiting.record().partition() == trip.partition);
	}

}
