package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.header.Header;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * The {@link Rules} about what becomes of records: which are dead-lettered, which run
 * again, and how many are unfinished. Each exemption names its page of the guide.
 */
final class Accounts {

	/** Crashes in which a record runs alone before it is dead-lettered. */
	private static final int CRASHES_IN_ONE_RECORD = 2;

	/** Age of a snapshot of a partition, at most. */
	private static final long SNAPSHOT_MILLIS = 200;

	/**
	 * Time in which the other instances learn that a side or schedule topic is in use.
	 */
	private static final long DISCOVERY_MILLIS = Operator.LEARN_MILLIS;

	private final World world;

	private final Rules rules;

	/** The latest records that were processed or copied, the oldest first. */
	private final Deque<Settled> recent = new ArrayDeque<>();

	/** Number of records that had been sent at each of the latest polls. */
	private final Deque<Integer> sent = new ArrayDeque<>();

	/**
	 * Consumers commit and take snapshots only when they poll, so polls are their clock.
	 */
	private long polls;

	/** Stored copies whose writer has no answer yet, the oldest first. */
	private final Deque<Unanswered> unanswered = new ArrayDeque<>();

	private long truncatedAt = Long.MAX_VALUE;

	/** The calls that have succeeded after their partition has moved. */
	private final List<Handler.Run> handedOver = new ArrayList<>();

	Accounts(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	void polled() {
		this.polls++;
		long uncommitted = pollsIn(this.world.settings.properties().ledger().commitInterval().toMillis());
		while (!this.recent.isEmpty() && this.recent.peek().poll() < this.polls - uncommitted) {
			this.recent.remove();
		}
		this.sent.add(this.world.trips.size());
		while (this.sent.size() > pollsIn(SNAPSHOT_MILLIS)) {
			this.sent.remove();
		}
	}

	/** A write takes one more poll until it is answered, and one until that is seen. */
	private long pollsIn(long millis) {
		return millis / this.world.step + 2;
	}

	/** The causes are the rows of concepts/commits.md, "When records run again". */
	void started(Trip trip) {
		trip.ranFromScheduleTopic |= trip.lastCopy != null && trip.lastCopy.topic().endsWith("-scheduled");
		this.rules.coverage.appliesUnless(Coverage.Rule.NO_REPEAT, trip.causesToRepeat > 0, "cause in the guide");
		this.rules.require(trip.successes <= trip.causesToRepeat + ((trip.offset >= this.truncatedAt) ? 1 : 0),
				"Finished work stays finished: %s runs again", trip);
	}

	void processed(Handler.Run run) {
		// Rows "timed out", "rebalance or shutdown" and "full window": the result is too
		// late.
		if (!run.isOver()) {
			run.trip().successes++;
			run.trip().succeeded = this.world.millis();
			run.trip().processedBy = run.instance();
			this.rules.attempts.succeeded(run);
			settled(run.trip(), run.instance());
			if (this.world.kafka.owners.get(run.trip().source()) != run.instance().member) {
				this.handedOver.add(run);
			}
		}
	}

	/**
	 * Row "a handover of slow calls fails": the new owner moves a record whose call
	 * continues on the former one: maintainers/engine.md, "Handovers".
	 */
	void moved(Trip trip) {
		if (this.rules.runsLongOnFormerOwner(trip)) {
			trip.causesToRepeat++;
		}
	}

	private boolean isCommitted(Handler.Run run) {
		long offset = run.attempt().delivery().offset();
		OffsetAndMetadata commit = this.world.kafka.commits.get(run.attempt().delivery().range().partition());
		return commit != null && (offset < commit.offset() || AckedSetCodec.decode(commit.offset(), commit.metadata())
			.filter((set) -> set.settled().contains(offset))
			.isPresent());
	}

	/** The figures may still count a merged letter that was just given back. */
	void leftOut(Trip trip) {
		this.recent.add(new Settled(trip, null, this.polls));
	}

	void settled(Trip trip, Instance instance) {
		this.recent.add(new Settled(trip, instance, this.polls));
		// Row "Kafka was unreachable".
		trip.causesToRepeat += (instance.member.isCutOff || instance.member.isBroken || !instance.member.isMember()) ? 1
				: 0;
	}

	/** Row "an instance crashed": records settled within the commit interval. */
	void crashed(Instance instance) {
		gaveUpPartitions(instance.member);
		// Row "a handover of slow calls fails": the new owner has not read that far.
		this.handedOver.stream()
			.filter((run) -> this.world.kafka.owners.get(run.trip().source()) == instance.member && !isCommitted(run))
			.forEach((run) -> run.trip().causesToRepeat++);
		this.recent.stream()
			.filter((settled) -> settled.instance() == instance)
			.forEach((settled) -> settled.trip().causesToRepeat++);
	}

	/**
	 * Notes a write, and returns what follows from its answer.
	 */
	Runnable written(Trip trip, Instance instance) {
		settled(trip, instance);

		Unanswered write = new Unanswered(trip, instance);
		this.unanswered.add(write);
		return () -> {
			if (this.unanswered.remove(write)) {
				this.recent.add(new Settled(trip, instance, this.polls));
				trip.causesToRepeat += (instance.member.isCutOff || !instance.member.isMember()) ? 1 : 0;
			}
		};
	}

	/**
	 * Row "the outcome of a write stays unknown": an instance no longer waits for the
	 * answers.
	 */
	void gaveUpPartitions(FakeConsumer member) {
		this.unanswered.stream()
			.filter((write) -> write.instance().member == member)
			.forEach((write) -> write.trip().causesToRepeat++);

	}

	/** Row "an unclean leader election". */
	void truncated(long offset) {
		this.truncatedAt = offset;
	}

	void deadLettered(Trip trip) {
		String reason = new String(trip.letter.headers().lastHeader(DeadLetterHeaders.REASON).value(),
				StandardCharsets.UTF_8);
		trip.wasTooOld = reason.equals("too_old");
		if (trip.wasTooOld) {
			this.world.history.add(trip, "is dead-lettered as too old");
			this.rules.slots.expired(trip);
			// After lost offsets, the original of a merged letter may be read again.
			Header merges = trip.letter.headers().lastHeader(DeadLetterHeaders.MERGES);
			this.rules.require(merges == null || merges.value()[0] == '0', "Healthy: merged %s is too old", trip);
			// With reports, the brokers' clock counts, within two seconds.
			this.rules.require(
					this.rules.isTooOld(trip,
							1 + Math.min(this.world.faults.clockErrorMillis(),
									this.world.hasReports ? 2_000 : Long.MAX_VALUE)),
					"Healthy: %s is dead-lettered as too old, but is not", trip);
			return;
		}
		if (reason.equals("retention")) {
			Deletions.requireThreat(this.world, trip);
			return;
		}
		// start/failures.md, rule 3: an outage of an hour, while other records succeed.
		boolean isGivenUp = this.rules.attempts.isPastGiveUp(trip);
		// concepts/failures.md, "Records that kill the process": it looks like one in
		// every
		// way.
		boolean isBlamed = reason.equals("crash") && trip.interruptions >= CRASHES_IN_ONE_RECORD;
		// operate/commands.md, "Skip or retry a stuck record".
		boolean isCommanded = trip.command == Command.Action.DEAD_LETTER;
		this.rules.require(trip.hasFailed || isGivenUp || isBlamed || isCommanded,
				"Healthy: %s is dead-lettered as %s, although it is not at fault and give-up-after has not passed",
				trip, reason);
		this.world.history.add(trip, "is dead-lettered as %s", reason);
		this.rules.attempts.deadLettered(trip, reason);
	}

	/**
	 * The figure must be exact, except for records that have just been sent, settled or
	 * moved: reference/meters.md gives the age of the figures.
	 */
	void requireCounted() {
		List<PartitionView> views = this.world.instances.stream()
			.flatMap((instance) -> instance.queue.partitions().stream())
			.toList();
		long counted = views.stream().mapToLong(PartitionView::unfinished).sum();
		List<Trip> changed = this.recent.stream()
			.filter((settled) -> settled.poll() >= this.polls - pollsIn(SNAPSHOT_MILLIS))
			.map(Settled::trip)
			.toList();
		Set<Trip> moving = new HashSet<>(changed);
		undiscovered(views).forEach(moving::add);
		// operate/dead-letters.md, "Jobs": the job counts the letters that it merges.
		long least = 0;
		for (Trip trip : this.world.trips.subList(0, this.sent.element())) {
			least += (trip.isFinished() || trip.isMerged || moving.contains(trip)) ? 0 : 1;
		}
		long most = changed.size() + this.world.trips.stream().mapToLong(Trip::mostOpenCopies).sum()
				+ this.rules.runningRepeats();
		this.rules.require(least <= counted && counted <= most,
				"Accounted for: %d records count as unfinished, but %d to %d are", counted, least, most);
	}

	private Stream<Trip> undiscovered(List<PartitionView> views) {
		long lately = this.world.clock.now().toEpochMilli() - DISCOVERY_MILLIS - this.world.faults.mostBehindMillis;
		return this.world.sources.stream()
			.flatMap((source) -> Stream.of(source + "-billing-retry", source + "-billing-retry-scheduled"))
			.flatMap((topic) -> this.world.kafka.partitions(topic).stream())
			.filter((partition) -> views.stream().noneMatch((view) -> view.partition().equals(partition)))
			.flatMap((partition) -> this.world.kafka.log(partition).stream())
			.filter((copy) -> copy.timestamp() > lately)
			.map((copy) -> this.world.tripOf(copy.value()));
	}

	private record Unanswered(Trip trip, Instance instance) {
	}

	private record Settled(Trip trip, Instance instance, long poll) {
	}

}
