package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * When a crash search may keep a record from an idle slot: failure-details.md, "Records
 * that kill the process". Slow suspects prolong a search, but it must go on.
 */
record CrashSearches(World world, Rules rules) {

	/** Whether a search delays a record, while records still start. */
	boolean delay(Trip trip, Instance owner, long idleMillis) {
		if (!this.rules.hasCrashed()) {
			return false;
		}
		long since = this.world.millis() - idleMillis - this.world.settings.properties().timeout().toMillis();
		return (hasSuspects(trip, owner) && hasStarted(trip.source(), since))
				|| (markOf(trip.source()).step() != CrashMark.Step.NONE && runsASuspectAlone(owner, since));
	}

	private boolean hasSuspects(Trip trip, Instance owner) {
		List<OpenRecord> open = new ArrayList<>();
		owner.queue.records().forEach((records) -> open.addAll(records.first(this.world.trips.size())));
		return open.stream()
			.anyMatch((waiting) -> waiting.waitsFor() == WaitReason.SUSPECT
					&& List.of(trip.topic, trip.topic + "-billing-retry").contains(waiting.record().topic())
					&& waiting.record().partition() == trip.partition);
	}

	/**
	 * Whether a commit of this instance names one record as the suspect. That record runs
	 * alone, or it would be blamed for a crash in another partition.
	 */
	private boolean runsASuspectAlone(Instance owner, long since) {
		List<TopicPartition> owned = this.world.kafka.owners.keySet()
			.stream()
			.filter((partition) -> this.world.kafka.owners.get(partition) == owner.member)
			.toList();
		// The suspect may wait for a slot or a rate that other records use.
		return owned.stream().anyMatch((partition) -> markOf(partition).offset() >= 0)
				&& owned.stream().anyMatch((partition) -> hasStarted(partition, since));
	}

	private boolean hasStarted(TopicPartition partition, long since) {
		return this.world.trips.stream()
			.filter((trip) -> trip.source().equals(partition))
			.anyMatch((trip) -> trip.starts.stream().anyMatch((start) -> start > since));
	}

	private CrashMark markOf(TopicPartition partition) {
		OffsetAndMetadata commit = this.world.kafka.commits.get(partition);
		return (commit != null)
				? AckedSetText.read(commit.offset(), commit.metadata()).map(AckedSetText::mark).orElse(CrashMark.NONE)
				: CrashMark.NONE;
	}

}
