package io.queuestarter.pairwise;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.errors.GroupAuthorizationException;

import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * Faults of clocks, Kafka clients and stored offsets, and what each excuses in the
 * {@link Rules}.
 */
final class Faults {

	/** Time in which an instance notices that its clock was set back. */
	private static final long NOTICE_MILLIS = 1_500;

	private static final long WRITE_DELAY_MILLIS = 10_000;

	/** The most by which any clock has been ahead. */
	long mostAheadMillis;

	/** The most by which any clock has been behind. */
	long mostBehindMillis;

	private final World world;

	/** Whether a clock has jumped on an instance that had no acknowledged report. */
	private boolean wereReportsMissing;

	/** The number of instances in the last restart. */
	private int restarted;

	Faults(World world) {
		this.world = world;
	}

	/** Lets a clock be ahead by some time, or with a negative time behind. */
	void setClock(Instance instance, long offsetMillis) {
		this.world.history.add("the clock of %s is ahead by %d ms".formatted(instance, offsetMillis));
		instance.clock.set(offsetMillis);
		this.wereReportsMissing |= offsetMillis != 0 && !instance.clients.hasReported;
		this.mostAheadMillis = Math.max(this.mostAheadMillis, offsetMillis);
		this.mostBehindMillis = Math.max(this.mostBehindMillis, -offsetMillis);
		this.world.rules.disturbed(NOTICE_MILLIS);
	}

	/** The consumer of an instance has a fatal error, and commits nothing more. */
	void breakConsumer(Instance instance) {
		this.world.history.add("the consumer of " + instance + " is broken");
		instance.member.fail(new GroupAuthorizationException("Denied"));
		this.world.rules.crashed(instance);
		this.world.rules.regrouped();
		this.world.rules.disturbed(World.SESSION_MILLIS);
	}

	/**
	 * Writes are stored, but not acknowledged for some time.
	 * @param isOutage whether the cluster shows why; otherwise the queue may give them up
	 */
	void withholdAnswers(long millis, boolean isOutage) {
		FakeKafka kafka = this.world.kafka;
		kafka.withholdsAnswers = (topic) -> true;
		kafka.lacksReplicas = isOutage;
		// concepts/commits.md, row "the outcome of a write stays unknown".
		kafka.onUnknownOutcome = (copy, isClosed) -> {
			if (!copy.topic().equals(World.REPORTS) && isClosed && (!isOutage || haveClocksDiffered())) {
				this.world.tripOf(copy.value()).causesToRepeat++;
				// A write that the queue has given up is repeated after a delay.
				this.world.rules.writesFail(WRITE_DELAY_MILLIS / 2);
			}
		};
		// Otherwise no delay follows, for which the rules would allow as much time again.
		this.world.rules.writesFail(millis / 2 + 1_000);
		this.world.plan(millis, () -> {
			kafka.withholdsAnswers = (topic) -> false;
			kafka.lacksReplicas = false;
		});
	}

	/** Stops all instances, changes the cluster, and starts as many again. */
	void restart(OffsetReset reset, Runnable meanwhile) {
		this.restarted = this.world.instances.size();
		List.copyOf(this.world.instances).forEach(this.world::leave);
		meanwhile.run();
		this.world.offsetReset = reset;
		for (int started = 0; started < this.restarted; started++) {
			this.world.join();
		}
	}

	/**
	 * concepts/commits.md, row "offsets are lost or reset": each record and each copy
	 * runs once more.
	 */
	void expectEachCopyAgain(Predicate<Trip> which) {
		this.world.kafka.ids.keySet()
			.stream()
			.filter((topic) -> !topic.equals(World.REPORTS) && !topic.endsWith("-dlq"))
			.flatMap((topic) -> this.world.kafka.records(topic).stream())
			.map((copy) -> this.world.tripOf(copy.value()))
			.filter(which)
			.forEach((trip) -> trip.causesToRepeat++);
	}

	boolean haveClocksDiffered() {
		return this.mostAheadMillis + this.mostBehindMillis > 0;
	}

	/**
	 * By how much a stored time may be misjudged: maintainers/rare-limits.md, "Time and
	 * rates". With reports, that is the time of a write.
	 */
	long clockErrorMillis() {
		long differences = this.mostAheadMillis + this.mostBehindMillis;
		return this.wereReportsMissing ? differences : Math.min(differences, 2 * this.world.step);
	}

	/** By how much a clock is behind now, at most. */
	long behindMillis() {
		return Math.max(0,
				-this.world.instances.stream().mapToLong((instance) -> instance.clock.offsetMillis).min().orElse(0));
	}

	/**
	 * An operator runs {@code --reset-offsets --to-earliest --all-topics} while no
	 * instance runs.
	 */
	void resetToEarliest() {
		resetToEarliest(false);
	}

	/** With a leader epoch, that is {@code rpk group seek --to start}. */
	void resetToEarliest(boolean withEpoch) {
		this.world.history
			.add("the offsets of all topics are reset to the earliest" + (withEpoch ? ", with a leader epoch" : ""));
		expectEachCopyAgain((trip) -> true);
		restart(OffsetReset.BY_CLIENT, () -> {
			this.world.kafka.commits.replaceAll(
					(partition, commit) -> new OffsetAndMetadata(0, withEpoch ? Optional.of(0) : Optional.empty(), ""));
			this.world.trips.forEach((trip) -> trip.isMergedBeforeReset = trip.isMerged);
		});
	}

	/** An operator deletes the group while no instance runs. */
	void loseOffsets(OffsetReset reset) {
		this.world.history.add("the group is deleted, and starts with " + reset);
		restart(reset, () -> {
			this.world.kafka.commits.clear();
			this.world.trips.forEach((trip) -> trip.isMergedBeforeReset = trip.isMerged);
			expectEachCopyAgain(this::seemsToWait);
		});
	}

	/**
	 * maintainers/offsets.md: a record that has run early, or straight from the schedule
	 * topic, looks unfinished.
	 */
	private boolean seemsToWait(Trip trip) {
		ConsumerRecord<byte[], byte[]> copy = trip.lastCopy;
		if (trip.ranFromScheduleTopic) {
			return true;
		}
		if (copy == null || !trip.isFinished() || Schedule.dueMillis(copy, this.world) == 0) {
			return false;
		}
		// Without reports, nothing proves that a delay has passed since the last copy.
		// Nor do they count if another instance already consumes another topic.
		long lastWrite = this.world.kafka.records(copy.topic())
			.stream()
			.mapToLong(ConsumerRecord::timestamp)
			.max()
			.orElseThrow();
		boolean hasLastReport = this.world.hasReports && (this.world.sources.size() == 1 || this.restarted == 1);
		if (!hasLastReport && Schedule.dueMillis(copy, this.world) > lastWrite) {
			return true;
		}
		// With a second copy or with other clocks, the timestamps do not tell the latest.
		return copy.topic().endsWith("-scheduled") || Schedule.millisUntilDue(copy, this.world) > 0
				|| trip.causesToRepeat > 0 || haveClocksDiffered();
	}

}
