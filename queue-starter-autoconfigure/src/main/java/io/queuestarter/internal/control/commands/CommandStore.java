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
import io.queuestarter.delivery.TimeSource;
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
 * Instances of format version 2 sign nothing, so what they overwrite is not repaired.
 * Their metadata is recognized by having no queue id.
 */
public final class CommandStore {

	/**
	 * How long a change is remembered: longer than another instance can take from its
	 * read to its write.
	 */
	static final Duration WATCH = Duration.ofMinutes(1);

	private final CommandPartitions places;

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
	private final List<Change> watched = new ArrayList<>();

	private long revision;

	private long readNanos;

	CommandStore(String group, CommandPartitions places, TimeSource time, Randomness randomness) {
		this.writer = Integer.toUnsignedString(randomness.generator().nextInt(), Character.MAX_RADIX);
		this.places = places;
		this.commits = new CommandCommits(groupOf(group), places, time);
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
	Map<TopicPartition, CommandMetadata> sheets() {
		return OrderedCopy.of(this.known);
	}

	/** Commands in force after the last request; for each target the latest. */
	List<Command> commands() {
		Map<String, Command> latest = new LinkedHashMap<>();
		this.known.values()
			.stream()
			.flatMap((sheet) -> sheet.inForce(this.time.brokerNow()).stream())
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
		List<TopicPartition> damaged = placesOf((sheet) -> !sheet.unreadable().isEmpty());
		return damaged.isEmpty() ? Optional.empty()
				: Optional.of("group '" + this.commits.group() + "' stores a command that this version cannot read. "
						+ (mayHidePause() ? "It may be a pause, so no record starts and no command is accepted. "
								: "It is kept, but not carried out. ")
						+ "Use the version of Queue Starter that wrote it, or delete it:\n"
						+ this.commits.deletion(damaged));
	}

	private List<TopicPartition> placesOf(Predicate<CommandMetadata> which) {
		return this.known.keySet().stream().filter((place) -> which.test(at(this.known, place))).toList();
	}

	private static CommandMetadata at(Map<TopicPartition, CommandMetadata> sheets, TopicPartition place) {
		return sheets.getOrDefault(place, CommandMetadata.EMPTY);
	}

	/** Reads the commands, in a background check. */
	void read() {
		read(true);
	}

	private void read(boolean isQuiet) {
		long start = this.time.nanoTime();
		Map<TopicPartition, CommandMetadata> stored = this.commits.read(isQuiet);
		Map<TopicPartition, CommandMetadata> sheets = new HashMap<>(stored);
		restoreOverwritten(sheets);
		restoreVanished(sheets);
		sheets.replaceAll((place, sheet) -> withoutDeletedRecords(sheet));
		this.known = sheets;
		this.readNanos = start;
		this.unsaved.clear();
		sheets.keySet()
			.stream()
			.filter((place) -> at(sheets, place).revision() != at(stored, place).revision())
			.forEach(this.unsaved::add);
	}

	private void restoreOverwritten(Map<TopicPartition, CommandMetadata> sheets) {
		this.watched.removeIf((change) -> isPast(change.nanos()) || at(sheets, change.place()).queue() == null);
		sheets.replaceAll((place, theirs) -> {
			CommandMetadata mine = at(this.known, place);
			return (theirs.queue() != null && theirs.revision() < mine.revision() && mine.covers(theirs)) ? mine
					: theirs;
		});
		this.watched.stream()
			.filter((change) -> !at(sheets, change.place()).follows(this.writer, change.revision()))
			.filter((change) -> !change.isOutdatedBy(at(sheets, change.place()).inForce(this.time.brokerNow())))
			.toList()
			.forEach((lost) -> redo(sheets, lost.place(), lost.target(), lost.added()));
	}

	private boolean isPast(long nanos) {
		return this.time.nanoTime() - nanos >= WATCH.toNanos();
	}

	/** A pause or limit outlives the topic that held it. */
	private void restoreVanished(Map<TopicPartition, CommandMetadata> sheets) {
		sheets.replaceAll(
				(place, sheet) -> sheet.equals(this.replaced.get(place)) ? signed(sheet.with(List.of())) : sheet);
		Map<TopicPartition, CommandMetadata> vanished = new HashMap<>(this.known);
		vanished.entrySet()
			.removeIf((mine) -> sheets.containsKey(mine.getKey()) || wasCleanedUp(mine.getKey(), mine.getValue()));
		vanished.values()
			.stream()
			.flatMap((sheet) -> sheet.inForce(this.time.brokerNow()).stream())
			.filter((command) -> command.action().lasts() && sheets.values()
				.stream()
				.noneMatch((sheet) -> sheet.has(command.target(), this.time.brokerNow())))
			.toList()
			.forEach((command) -> redo(sheets, this.places.candidates(command.target()).get(0), command.target(),
					List.of(command)));
		vanished.entrySet().removeIf((mine) -> sheets.containsKey(mine.getKey()) || mine.getValue().revision() == 0);
		this.replaced.putAll(vanished);
	}

	/**
	 * Whether this instance has missed that {@link CommandMigration} deleted a commit
	 * after its commands had ended.
	 */
	private boolean wasCleanedUp(TopicPartition place, CommandMetadata sheet) {
		return isPast(this.readNanos) && !this.unsaved.contains(place) && this.places.isOnSource(place, sheet)
				&& ((sheet.source() != null) ? this.places.source(place.topic()).equals(sheet.source())
						: this.places.exists(place));
	}

	/**
	 * Drops commands for single records if their topic was recreated, because the offsets
	 * now name other records.
	 */
	private CommandMetadata withoutDeletedRecords(CommandMetadata sheet) {
		CommandMetadata.Source source = sheet.source();
		return (source != null && sheet.inForce(this.time.brokerNow()).stream().anyMatch(sheet::isForSourceRecord))
				? sheet.forSource(this.places.source(source.topic())) : sheet;
	}

	private void redo(Map<TopicPartition, CommandMetadata> sheets, TopicPartition place, String target,
			List<Command> added) {
		if (!this.commits.mayHidePause(place)) {
			CommandMetadata sheet = added.isEmpty() ? at(sheets, place)
					: at(sheets, place).forSource(this.places.source(place.topic()));
			sheets.put(place, signed(sheet.with(target, added, this.time.brokerNow())));
		}
	}

	/** Revisions follow the clock, so that they also rise after a commit has expired. */
	private CommandMetadata signed(CommandMetadata sheet) {
		this.revision = Math.max(this.time.brokerNow().toEpochMilli(), Math.max(this.revision, sheet.revision()) + 1);
		return sheet.signed(this.places.queue(), this.writer, this.revision);
	}

	/** Writes again what the last read found lost. Returns whether there was any. */
	boolean repair() {
		List<TopicPartition> lost = this.unsaved.stream().filter(this.places::exists).toList();
		for (TopicPartition place : lost) {
			if (!write(place, at(this.known, place), false)) {
				spread(place);
			}
		}
		return !lost.isEmpty();
	}

	/**
	 * Distributes commands that are too many for one commit over several partitions,
	 * pauses first.
	 */
	private void spread(TopicPartition place) {
		CommandMetadata sheet = at(this.known, place);
		this.known.put(place, sheet.with(List.of()));
		for (Command command : sheet.inForce(this.time.brokerNow())
			.stream()
			.sorted(Comparator.comparing(Command::action))
			.toList()) {
			List<TopicPartition> candidates = this.places.candidates(command.target());
			require(put(candidates, this.places.source(candidates.get(0).topic()), command.target(), List.of(command))
				.isPresent());
		}
	}

	/**
	 * Throws if an instance of format version 2 has overwritten a change. Nothing repairs
	 * that, because it may have been on purpose.
	 */
	void requireKept(String target, List<Command> added) {
		boolean isLost = added.isEmpty()
				? !placesOf((sheet) -> sheet.queue() == null && sheet.has(target, this.time.brokerNow())).isEmpty()
				: this.watched.stream().noneMatch((change) -> change.added().equals(added))
						&& placesOf((sheet) -> sheet.has(target, this.time.brokerNow())).isEmpty();
		if (isLost) {
			throw new QueueException("An older instance changed the commands of queue '" + this.places.queue()
					+ "' at the same time; this one does not hold", null);
		}
	}

	/** Commits the commands again, also unreadable ones, so that they do not expire. */
	void renew() {
		// First, so that little time passes between the read and the write.
		Map<TopicPartition, Long> ends = this.commits.ends((place) -> true);
		read();
		this.commits.renew(ends);
		repair();
	}

	/** Replaces the commands for a target. */
	void change(String target, List<Command> added) {
		List<TopicPartition> candidates = this.places.candidates(target);
		CommandMetadata.Source source = this.places.source(candidates.get(0).topic());
		read(false);
		if (mayHidePause()) {
			throw new UnreadableException(StringUtils.capitalize(unreadable().orElseThrow()));
		}
		Set<TopicPartition> former = new HashSet<>(placesOf((sheet) -> sheet.has(target, this.time.brokerNow())));
		if (!added.isEmpty()) {
			Optional<TopicPartition> place = put(candidates, source, target, added);
			require(place.isPresent());
			former.remove(place.orElseThrow());
			watch(place.orElseThrow(), target, added);
		}
		else if (!former.isEmpty() && !former.contains(candidates.get(0)) && this.places.exists(candidates.get(0))) {
			// Another instance may be copying the command to this partition.
			put(candidates.subList(0, 1), source, target, added).ifPresent((place) -> watch(place, target, added));
		}
		for (TopicPartition place : former) {
			remove(place, target);
			watch(place, target, List.of());
		}
	}

	private void watch(TopicPartition place, String target, List<Command> added) {
		this.watched.add(new Change(place, target, added, this.revision, this.time.nanoTime()));
	}

	/**
	 * Stores commands in the first partition whose commit can hold them, and returns that
	 * partition.
	 */
	Optional<TopicPartition> put(List<TopicPartition> candidates, CommandMetadata.Source source, String target,
			List<Command> added) {
		TopicPartition last = candidates.get(candidates.size() - 1);
		for (TopicPartition place : candidates) {
			CommandMetadata sheet = signed(
					at(this.known, place).forSource(source).with(target, added, this.time.brokerNow()));
			// A pause of the whole queue can always use this partition.
			boolean reservesPause = !target.isEmpty() && place.equals(new TopicPartition(source.topic(), 0));
			try {
				if (write(place, sheet, reservesPause)) {
					return Optional.of(place);
				}
			}
			catch (ClusterException ex) {
				// Some clusters do not tell beforehand what they allow.
				if (!(ex.getCause() instanceof TopicAuthorizationException) || place.equals(last)) {
					throw ex;
				}
			}
		}
		return Optional.empty();
	}

	/** Commits metadata without commands, unless the partition has a commit already. */
	void touch(TopicPartition place, CommandMetadata.Source source) {
		if (!this.known.containsKey(place)) {
			require(write(place, signed(CommandMetadata.EMPTY.forSource(source)), false));
		}
	}

	/**
	 * Removes the commands for a target from one partition. The commands of a deleted
	 * partition are only in memory.
	 */
	void remove(TopicPartition place, String target) {
		CommandMetadata sheet = signed(at(this.known, place).with(target, List.of(), this.time.brokerNow()));
		if (this.unsaved.contains(place) && !this.places.exists(place)) {
			this.known.put(place, sheet);
		}
		else {
			require(write(place, sheet, false));
		}
	}

	private boolean write(TopicPartition place, CommandMetadata sheet, boolean reservesPause) {
		Optional<CommandMetadata> written = this.commits.write(place, sheet, reservesPause);
		written.ifPresent((form) -> {
			this.known.put(place, form);
			this.unsaved.remove(place);
		});
		return written.isPresent();
	}

	private void require(boolean fits) {
		if (!fits) {
			throw new QueueException("Too many commands for queue '" + this.places.queue()
					+ "': they exceed the broker's offset.metadata.max.bytes. "
					+ "End a limit or a pause, or try again in a minute", null);
		}
	}

	private record Change(TopicPartition place, String target, List<Command> added, long revision, long nanos) {

		/**
		 * Whether somebody gave a later command for the target.
		 */
		boolean isOutdatedBy(List<Command> stored) {
			return stored.stream()
				.anyMatch(
						(other) -> other.target().equals(this.target) && other.since().toEpochMilli() > this.revision);
		}

	}

}
