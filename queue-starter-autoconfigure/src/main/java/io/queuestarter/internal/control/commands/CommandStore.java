package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.base.repeatable.Randomness;

/**
 * Stores operators' commands as the commit metadata of a consumer group that nobody
 * joins. So instances need neither a topic nor a connection between them. <em>Not
 * thread-safe.</em>
 */
/*
 * A command has a target: the queue, a lane, a partition, a record or a limit. The group
 * has one commit for each partition that CommandPartitions offers, and each commit holds
 * as many commands as fit.
 *
 * Invariant: for each target, all instances end up following the latest change, and a
 * change for one target does not undo a change for another. Kafka has no conditional
 * commit, so a write can break this for a moment. The next read repairs it, provided that
 * an instance that knows of the lost change still runs.
 *
 * Step 1, change: read all commits, replace the commands of one target, sign the metadata
 * and commit it. Signing stores this instance's id with a new, higher revision, and keeps
 * the revisions of other instances. So a commit lists the changes that it includes. The
 * instance remembers its change for a minute.
 *
 * Step 2, read: each instance reads all commits regularly, and looks for three kinds of
 * loss. If a revision has fallen, another instance has renewed an outdated commit, so the
 * newer metadata stays in force. If a remembered change is not listed, another instance
 * wrote at the same time, so the change is applied again on top of that write. If a
 * commit has vanished with its topic, its pauses and limits move to another partition.
 *
 * Step 3, repair: commit what step 2 has restored.
 *
 * For example, instances A and B both read an empty commit. A writes "pause lane east",
 * and B overwrites that with "rate 100". At its next read, A misses its revision, and
 * writes both commands.
 *
 * Metadata without a queue id has no signatures, so it never counts as an overwrite. It
 * is missing, unreadable, or was stored in format version 2.
 */
public final class CommandStore {

	/**
	 * How long a change is remembered: longer than another instance can take from its
	 * read to its write.
	 */
	static final Duration REMEMBER_CHANGES_FOR = Duration.ofMinutes(1);

	private final CommandPartitions commandPartitions;

	private final CommandCommits commits;

	private final TimeSource time;

	/** Random id with which this instance signs its changes. */
	private final String writer;

	/** The metadata that was last read or written, with what was restored. */
	private Map<TopicPartition, CommandMetadata> known = new HashMap<>();

	/** Partitions whose metadata was restored in memory, but is not committed yet. */
	private final Set<TopicPartition> unsaved = new HashSet<>();

	/**
	 * Vanished metadata whose commands were moved to another partition. It may return,
	 * because Kafka only hides the commits of a denied topic. Its commands are outdated
	 * then.
	 */
	private final Map<TopicPartition, CommandMetadata> replaced = new HashMap<>();

	/** Recent changes by this instance, oldest first. */
	private final List<Change> recentChanges = new ArrayList<>();

	private long revision;

	/** When the last successful read began. */
	private long readNanos;

	CommandStore(String group, CommandPartitions commandPartitions, TimeSource time, Randomness randomness) {
		this.writer = Integer.toUnsignedString(randomness.generator().nextInt(), Character.MAX_RADIX);
		this.commandPartitions = commandPartitions;
		this.commits = new CommandCommits(groupOf(group), commandPartitions, time);
		this.time = time;
	}

	/** The group that stores the commands for a queue's group. */
	public static String groupOf(String group) {
		return group + ".control";
	}

	CommandCommits commits() {
		return this.commits;
	}

	/** The metadata of all commits, as of the last read or write. */
	Map<TopicPartition, CommandMetadata> metadataByPartition() {
		return OrderedCopy.of(this.known);
	}

	/** Commands in force after the last request; for each target the latest. */
	List<Command> commands() {
		Map<String, Command> latest = new LinkedHashMap<>();
		this.known.values()
			.stream()
			.flatMap((metadata) -> metadata.inForce(this.time.brokerNow()).stream())
			.sorted(Comparator.comparing(Command::since))
			.forEach((command) -> latest.put(command.target(), command));
		return List.copyOf(latest.values());
	}

	/** Whether the queue may be paused by a command that cannot be read. */
	boolean mayHidePause() {
		return this.known.keySet().stream().anyMatch(this.commits::mayHidePause);
	}

	/** Describes the commands that cannot be read, with the fix. */
	Optional<String> unreadable() {
		List<TopicPartition> damaged = partitionsWhere((metadata) -> !metadata.unreadable().isEmpty());
		return damaged.isEmpty() ? Optional.empty()
				: Optional.of("group '" + this.commits.group() + "' stores a command that this version cannot read. "
						+ (mayHidePause() ? "It may be a pause, so no record starts and no command is accepted. "
								: "It is kept, but not carried out. ")
						+ "Use the version of Queue Starter that wrote it, or delete it:\n"
						+ this.commits.deletion(damaged));
	}

	private List<TopicPartition> partitionsWhere(Predicate<CommandMetadata> which) {
		return this.known.keySet().stream().filter((partition) -> which.test(at(this.known, partition))).toList();
	}

	private static CommandMetadata at(Map<TopicPartition, CommandMetadata> metadataByPartition,
			TopicPartition partition) {
		return metadataByPartition.getOrDefault(partition, CommandMetadata.EMPTY);
	}

	/**
	 * Reads the commits, and restores lost changes in memory (step 2). If the request was
	 * denied recently, it fails without being sent again.
	 */
	void read() {
		read(true);
	}

	private void read(boolean isQuiet) {
		long start = this.time.nanoTime();
		Map<TopicPartition, CommandMetadata> stored = this.commits.read(isQuiet);
		Map<TopicPartition, CommandMetadata> metadataByPartition = new HashMap<>(stored);
		restoreOverwritten(metadataByPartition);
		restoreVanished(metadataByPartition);
		metadataByPartition.replaceAll((partition, metadata) -> withoutDeletedRecords(metadata));
		this.known = metadataByPartition;
		this.readNanos = start;
		this.unsaved.clear();
		metadataByPartition.keySet()
			.stream()
			.filter((partition) -> at(metadataByPartition, partition).revision() != at(stored, partition).revision())
			.forEach(this.unsaved::add);
	}

	/**
	 * Corrects the metadata that was just read for the first two kinds of loss: a
	 * revision that has fallen, and a recent change of this instance that is not listed.
	 * Such a change is not applied again if its target has got a newer command since.
	 */
	private void restoreOverwritten(Map<TopicPartition, CommandMetadata> metadataByPartition) {
		this.recentChanges.removeIf((change) -> isTooOldToRemember(change.nanos())
				|| at(metadataByPartition, change.partition()).queue() == null);
		metadataByPartition.replaceAll((partition, theirs) -> {
			CommandMetadata mine = at(this.known, partition);
			return (theirs.queue() != null && theirs.revision() < mine.revision() && mine.covers(theirs)) ? mine
					: theirs;
		});
		this.recentChanges.stream()
			.filter((change) -> !at(metadataByPartition, change.partition()).includesChange(this.writer,
					change.revision()))
			.filter((change) -> !change
				.isOutdatedBy(at(metadataByPartition, change.partition()).inForce(this.time.brokerNow())))
			.toList()
			.forEach((lost) -> redo(metadataByPartition, lost.partition(), lost.target(), lost.added()));
	}

	private boolean isTooOldToRemember(long nanos) {
		return this.time.nanoTime() - nanos >= REMEMBER_CHANGES_FOR.toNanos();
	}

	/**
	 * Adds the pauses and limits of vanished commits to the metadata of another
	 * partition, unless their target has a command there or elsewhere. Kafka deletes
	 * commits together with their topic, but deleting the side topic must not end a
	 * pause.
	 */
	private void restoreVanished(Map<TopicPartition, CommandMetadata> metadataByPartition) {
		metadataByPartition.replaceAll((partition, metadata) -> metadata.equals(this.replaced.get(partition))
				? signed(metadata.with(List.of())) : metadata);
		Map<TopicPartition, CommandMetadata> vanished = new HashMap<>(this.known);
		vanished.entrySet()
			.removeIf((mine) -> metadataByPartition.containsKey(mine.getKey())
					|| wasCleanedUp(mine.getKey(), mine.getValue()));
		vanished.values()
			.stream()
			.flatMap((metadata) -> metadata.inForce(this.time.brokerNow()).stream())
			.filter((command) -> command.action().lasts() && metadataByPartition.values()
				.stream()
				.noneMatch((metadata) -> metadata.has(command.target(), this.time.brokerNow())))
			.toList()
			.forEach((command) -> redo(metadataByPartition, this.commandPartitions.candidates(command.target()).get(0),
					command.target(), List.of(command)));
		vanished.entrySet()
			.removeIf((mine) -> metadataByPartition.containsKey(mine.getKey()) || mine.getValue().revision() == 0);
		this.replaced.putAll(vanished);
	}

	/**
	 * Whether a vanished commit may have been deleted on purpose, so that its commands
	 * must not be restored. {@link CommandMigration} deletes a commit on a source topic
	 * after it has been empty for a minute. So this instance can have missed the end of
	 * the commands only if its last read is at least that old. The topic must also still
	 * be the same, because otherwise the commit has vanished with its topic.
	 */
	private boolean wasCleanedUp(TopicPartition partition, CommandMetadata metadata) {
		return isTooOldToRemember(this.readNanos) && !this.unsaved.contains(partition)
				&& this.commandPartitions.isOnSource(partition, metadata)
				&& ((metadata.source() != null)
						? this.commandPartitions.source(partition.topic()).equals(metadata.source())
						: this.commandPartitions.exists(partition));
	}

	/**
	 * Drops commands for single records if their topic was recreated, because the offsets
	 * now name other records.
	 */
	private CommandMetadata withoutDeletedRecords(CommandMetadata metadata) {
		CommandMetadata.Source source = metadata.source();
		return (source != null
				&& metadata.inForce(this.time.brokerNow()).stream().anyMatch(metadata::isForSourceRecord))
						? metadata.forSource(this.commandPartitions.source(source.topic())) : metadata;
	}

	/**
	 * Applies a lost change again in memory, for {@link #repair()} to commit. A commit
	 * that may hold an unreadable pause is never overwritten.
	 */
	private void redo(Map<TopicPartition, CommandMetadata> metadataByPartition, TopicPartition partition, String target,
			List<Command> added) {
		if (!this.commits.mayHidePause(partition)) {
			CommandMetadata metadata = added.isEmpty() ? at(metadataByPartition, partition)
					: at(metadataByPartition, partition).forSource(this.commandPartitions.source(partition.topic()));
			metadataByPartition.put(partition, signed(metadata.with(target, added, this.time.brokerNow())));
		}
	}

	/**
	 * Lists this instance in the metadata with a new revision. Revisions follow the
	 * brokers' clock in milliseconds, so that they also rise after a commit has expired.
	 */
	private CommandMetadata signed(CommandMetadata metadata) {
		this.revision = Math.max(this.time.brokerNow().toEpochMilli(),
				Math.max(this.revision, metadata.revision()) + 1);
		return metadata.signed(this.commandPartitions.queue(), this.writer, this.revision);
	}

	/** Writes again what the last read found lost. Returns whether there was any. */
	boolean repair() {
		List<TopicPartition> lost = this.unsaved.stream().filter(this.commandPartitions::exists).toList();
		for (TopicPartition partition : lost) {
			if (!write(partition, at(this.known, partition), false)) {
				spread(partition);
			}
		}
		return !lost.isEmpty();
	}

	/**
	 * Distributes commands that are too many for one commit over several partitions,
	 * pauses first.
	 */
	private void spread(TopicPartition partition) {
		CommandMetadata metadata = at(this.known, partition);
		this.known.put(partition, metadata.with(List.of()));
		for (Command command : metadata.inForce(this.time.brokerNow())
			.stream()
			.sorted(Comparator.comparing(Command::action))
			.toList()) {
			List<TopicPartition> candidates = this.commandPartitions.candidates(command.target());
			require(put(candidates, this.commandPartitions.source(candidates.get(0).topic()), command.target(),
					List.of(command))
				.isPresent());
		}
	}

	/** Commits the commands again, also unreadable ones, so that they do not expire. */
	void renew() {
		// First, so that little time passes between the read and the write.
		Map<TopicPartition, Long> ends = this.commits.ends((partition) -> true);
		read();
		this.commits.renew(ends);
		repair();
	}

	/** Replaces the commands for a target (step 1). An empty list ends them. */
	void change(String target, List<Command> added) {
		List<TopicPartition> candidates = this.commandPartitions.candidates(target);
		CommandMetadata.Source source = this.commandPartitions.source(candidates.get(0).topic());
		read(false);
		if (mayHidePause()) {
			throw new UnreadableException(StringUtils.capitalize(unreadable().orElseThrow()));
		}
		Set<TopicPartition> former = new HashSet<>(
				partitionsWhere((metadata) -> metadata.has(target, this.time.brokerNow())));
		if (!added.isEmpty()) {
			Optional<TopicPartition> partition = put(candidates, source, target, added);
			require(partition.isPresent());
			former.remove(partition.orElseThrow());
			rememberChange(partition.orElseThrow(), target, added);
		}
		else if (!former.isEmpty() && !former.contains(candidates.get(0))
				&& this.commandPartitions.exists(candidates.get(0))) {
			// CommandMigration on another instance may be copying the ended command to
			// this partition. So the removal is stored and remembered here too, and the
			// next read repeats it if the copy overwrites it.
			put(candidates.subList(0, 1), source, target, added)
				.ifPresent((partition) -> rememberChange(partition, target, added));
		}
		for (TopicPartition partition : former) {
			remove(partition, target);
			rememberChange(partition, target, List.of());
		}
	}

	private void rememberChange(TopicPartition partition, String target, List<Command> added) {
		this.recentChanges.add(new Change(partition, target, added, this.revision, this.time.nanoTime()));
	}

	/**
	 * Stores commands in the first partition whose commit can hold them, and returns that
	 * partition.
	 */
	Optional<TopicPartition> put(List<TopicPartition> candidates, CommandMetadata.Source source, String target,
			List<Command> added) {
		TopicPartition last = candidates.getLast();
		for (TopicPartition partition : candidates) {
			CommandMetadata metadata = signed(
					at(this.known, partition).forSource(source).with(target, added, this.time.brokerNow()));
			// Other commands leave space on partition 0 of the source, so that a pause
			// of the whole queue, whose target is empty, always fits there.
			boolean reservesPause = !target.isEmpty() && partition.equals(new TopicPartition(source.topic(), 0));
			try {
				if (write(partition, metadata, reservesPause)) {
					return Optional.of(partition);
				}
			}
			catch (ClusterException ex) {
				// Some clusters do not tell beforehand what they allow.
				if (!(ex.getCause() instanceof TopicAuthorizationException) || partition.equals(last)) {
					throw ex;
				}
			}
		}
		return Optional.empty();
	}

	/** Commits metadata without commands, unless the partition has a commit already. */
	void touch(TopicPartition partition, CommandMetadata.Source source) {
		if (!this.known.containsKey(partition)) {
			require(write(partition, signed(CommandMetadata.EMPTY.forSource(source)), false));
		}
	}

	/**
	 * Removes the commands for a target from one partition. The commands of a deleted
	 * partition are only in memory.
	 */
	void remove(TopicPartition partition, String target) {
		CommandMetadata metadata = signed(at(this.known, partition).with(target, List.of(), this.time.brokerNow()));
		if (this.unsaved.contains(partition) && !this.commandPartitions.exists(partition)) {
			this.known.put(partition, metadata);
		}
		else {
			require(write(partition, metadata, false));
		}
	}

	private boolean write(TopicPartition partition, CommandMetadata metadata, boolean reservesPause) {
		Optional<CommandMetadata> written = this.commits.write(partition, metadata, reservesPause);
		written.ifPresent((form) -> {
			this.known.put(partition, form);
			this.unsaved.remove(partition);
		});
		return written.isPresent();
	}

	private void require(boolean fits) {
		if (!fits) {
			throw new QueueException("Too many commands for queue '" + this.commandPartitions.queue()
					+ "': they exceed the broker's offset.metadata.max.bytes. "
					+ "End a limit, a pause or an action on a key or tenant, or try again in a minute", null);
		}
	}

	/**
	 * A write of this instance, which is repeated if another instance overwrites it. If
	 * {@code added} is empty, the write has ended the commands for the target.
	 */
	private record Change(TopicPartition partition, String target, List<Command> added, long revision, long nanos) {

		/**
		 * Whether somebody gave a later command for the target. The revision serves as
		 * the time of this change.
		 */
		boolean isOutdatedBy(List<Command> stored) {
			return stored.stream()
				.anyMatch(
						(other) -> other.target().equals(this.target) && other.since().toEpochMilli() > this.revision);
		}

	}

}
