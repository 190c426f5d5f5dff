package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps the number of records that each action on keys or on a tenant has ended on this
 * instance. A count outlasts its command by a minute, so that operators see how the
 * action has ended. <em>Thread-safe.</em>
 */
public final class ActionCounts {

	private static final Logger LOGGER = LoggerFactory.getLogger(ActionCounts.class);

	/** Bounds the report if a script starts action after action. */
	private static final int MAX_PAST = 200;

	private final Queue queue;

	/** When this instance last got each partition. */
	private final Map<TopicPartition, Long> assignedNanos = new ConcurrentHashMap<>();

	/** By the id of the command, the oldest first. */
	@GuardedBy("this")
	private final Map<String, Tally> tallies = new LinkedHashMap<>();

	ActionCounts(Queue queue) {
		this.queue = queue;
	}

	/** Notes newly assigned partitions. Never blocks. */
	public void assigned(Collection<TopicPartition> partitions) {
		partitions.forEach((partition) -> this.assignedNanos.put(partition, this.queue.time().nanoTime()));
	}

	/** Takes over the commands in force. */
	synchronized void follow(List<Command> inForce) {
		long now = this.queue.time().nanoTime();
		Set<String> ids = new HashSet<>();
		for (Command stored : inForce) {
			if (stored.action() == Command.Action.END_TENANT
					|| (stored.action().keyOutcome() != null && KeysCommand.partitionOf(stored.target()) != null)) {
				ids.add(stored.id());
				tallyOf(stored).leftNanos = null;
			}
		}
		for (Tally tally : this.tallies.values()) {
			if (tally.leftNanos == null && !ids.contains(tally.stored.id())) {
				tally.leftNanos = now;
				if (!tally.isDone && tally.ended.count() > 0) {
					LOGGER.warn("Queue '{}' has stopped an action by {}, which has {} {} records on this instance",
							this.queue.id(), Text.oneLine(tally.stored.by()), outcomeOf(tally.stored).pastTense(),
							tally.ended.count());
				}
			}
		}
		Collection<Tally> all = this.tallies.values();
		all.removeIf((tally) -> tally.leftNanos != null
				&& (all.size() > ids.size() + MAX_PAST || now - tally.leftNanos >= KeyCommands.SHOWN_FOR.toNanos()));
	}

	@GuardedBy("this")
	private Tally tallyOf(Command stored) {
		return this.tallies.computeIfAbsent(stored.id(), (id) -> new Tally(stored));
	}

	private static KeyOutcome outcomeOf(Command stored) {
		KeyOutcome outcome = stored.action().keyOutcome();
		return (outcome != null) ? outcome : TenantPlan.required(stored).outcome();
	}

	/** The counter for the directives of a command. */
	synchronized EndedRecords of(Command stored) {
		return tallyOf(stored).ended;
	}

	/** Notes whether a command has no record left to end. */
	synchronized void setDone(Command stored, boolean isDone) {
		tallyOf(stored).isDone = isDone;
	}

	public synchronized ActionReport report() {
		Map<String, ActionReport.Count> counts = new LinkedHashMap<>();
		List<ActionReport.Done> done = new ArrayList<>();
		List<TopicPartition> owned = this.queue.partitions().stream().map(PartitionView::partition).toList();
		for (Tally tally : this.tallies.values()) {
			Command stored = tally.stored;
			List<TopicPartition> own = owned.stream().filter((partition) -> concerns(stored, partition)).toList();
			long records = tally.ended.count();
			if (records > 0 || !own.isEmpty()) {
				counts.put(stored.id(), new ActionReport.Count(records,
						own.stream().anyMatch((partition) -> isAssignedAfter(partition, stored.since()))));
			}
			KeyCommand command = tally.isDone ? KeyCommand.of(stored) : null;
			if (command != null) {
				done.add(new ActionReport.Done(command.text(), stored.since(), stored.by(), stored.reason()));
			}
		}
		return new ActionReport(counts, done);
	}

	/** Whether the command of an action may end records in a partition. */
	public static boolean concerns(Command stored, @Nullable TopicPartition partition) {
		TopicPartition only = KeysCommand.partitionOf(stored.target());
		return only == null || only.equals(partition);
	}

	private boolean isAssignedAfter(TopicPartition partition, Instant since) {
		Long nanos = this.assignedNanos.get(partition);
		TimeSource time = this.queue.time();
		return nanos == null || time.brokerNow().minusNanos(time.nanoTime() - nanos).isAfter(since);
	}

	private static final class Tally {

		private final Command stored;

		private final EndedRecords ended;

		private boolean isDone;

		/** When the command has left the store, or null while it is in force. */
		private @Nullable Long leftNanos;

		Tally(Command stored) {
			this.stored = stored;
			this.ended = new EndedRecords(outcomeOf(stored));
		}

	}

}
