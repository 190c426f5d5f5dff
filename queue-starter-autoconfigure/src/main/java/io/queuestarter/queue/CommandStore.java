package io.queuestarter.queue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueException;
import io.queuestarter.cluster.GroupAdmin;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.cluster.UnreadableException;
import io.queuestarter.ledger.AckedSetCodec;

/**
 * Stores operators' commands as the commit metadata of a consumer group that nobody
 * joins. So instances need neither a topic nor a connection between them. <em>Not
 * thread-safe.</em>
 */
/*
 * A command for a partition or record is stored as the commit of that partition. If the
 * topic is deleted, Kafka deletes the commit, and the command does not reach a record of
 * the next topic with that name.
 *
 * Kafka has no conditional commit, so one instance can overwrite what another has just
 * written. Two rules repair that. The offset of a commit is its revision, which a change
 * raises and a renewal does not; whoever sees it fall writes the later commit again. And
 * a commit lists the changes that it follows; an instance that misses its own applies it
 * again. Format version 2 has neither: its offset is 0.
 */
final class CommandStore {

	/** Longer than another instance can take from its read to its write. */
	private static final long WATCH_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final String group;

	private final Supplier<KafkaCluster> cluster;

	private final Owner owner;

	private final String writer = Integer.toUnsignedString(UUID.randomUUID().hashCode(), Character.MAX_RADIX);

	private Map<TopicPartition, OffsetAndMetadata> known = new HashMap<>();

	/** Known commits that the cluster does not hold. */
	private final Set<TopicPartition> unsaved = new HashSet<>();

	/** Recent changes by this instance, oldest first. */
	private final List<Change> watched = new ArrayList<>();

	private long revision;

	CommandStore(String group, Supplier<KafkaCluster> cluster, Owner owner) {
		this.group = groupOf(group);
		this.cluster = cluster;
		this.owner = owner;
	}

	/** The group that stores the commands for a queue's group. */
	static String groupOf(String group) {
		return group + ".control";
	}

	/** Commands in force after the last request. */
	List<Command> commands() {
		return this.known.values().stream().flatMap((commit) -> CommandSheet.of(commit).inForce().stream()).toList();
	}

	/** Whether the queue may be paused by a command that cannot be read. */
	boolean mayHidePause() {
		return this.known.values().stream().anyMatch(CommandStore::mayHidePause);
	}

	/** Whether the last request has found nothing that could expire. */
	boolean isEmpty() {
		return this.known.values().stream().allMatch((commit) -> CommandSheet.of(commit).isEmpty());
	}

	/** Topics that had a commit at the last read. */
	Set<String> topics() {
		return this.known.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
	}

	/** Commits for a topic that has no commit yet, without a command. */
	void mark(String topic) {
		write(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)));
	}

	/**
	 * A commit with a revision had a heading. If that is gone, so may be anything else.
	 */
	private static boolean mayHidePause(@Nullable OffsetAndMetadata commit) {
		CommandSheet sheet = CommandSheet.of(commit);
		return sheet.mayHidePause()
				|| (commit != null && commit.offset() > 0 && sheet.queue() == null && !sheet.unreadable().isEmpty());
	}

	/** Describes the commands that cannot be read, with the fix. */
	Optional<String> unreadable() {
		String places = this.known.entrySet()
			.stream()
			.filter((commit) -> !CommandSheet.of(commit.getValue()).unreadable().isEmpty())
			.map((commit) -> this.cluster.get()
				.scripts()
				.deleteOffsets(this.group, commit.getKey().topic(), List.of(commit.getKey().partition())))
			.sorted()
			.collect(Collectors.joining("\n"));
		return places.isEmpty() ? Optional.empty()
				: Optional.of("group '" + this.group + "' stores a command that this version cannot read. "
						+ (mayHidePause() ? "It may be a pause, so no record starts and no command is accepted. "
								: "It is kept, but not carried out. ")
						+ "Use the version of Queue Starter that wrote it, or delete it:\n" + places);
	}

	/** Reads the commands, in a background check. */
	void read() {
		read(this.cluster.get().groups().quietly());
	}

	private void read(GroupAdmin groups) {
		Map<TopicPartition, OffsetAndMetadata> stored = groups.commits(this.group);
		stored.entrySet().removeIf((commit) -> !this.owner.owns(commit.getKey(), CommandSheet.of(commit.getValue())));
		this.unsaved.clear();
		this.watched.removeIf((change) -> System.nanoTime() - change.nanos() > WATCH_NANOS
				|| CommandSheet.of(stored.get(change.place())).queue() == null);
		List<Command> forgotten = new ArrayList<>();
		this.known.forEach((place, mine) -> {
			OffsetAndMetadata theirs = stored.get(place);
			if (theirs == null) {
				CommandSheet.of(mine)
					.inForce()
					.stream()
					.filter((command) -> command.action().lasts())
					.forEach(forgotten::add);
			}
			else if (theirs.offset() > 0 && theirs.offset() < mine.offset()
					&& CommandSheet.of(mine).covers(CommandSheet.of(theirs))) {
				stored.put(place, mine);
				this.unsaved.add(place);
			}
		});
		this.watched.stream()
			.filter((change) -> !CommandSheet.of(stored.get(change.place())).follows(this.writer, change.revision()))
			.filter((change) -> !change.isOutdatedBy(CommandSheet.of(stored.get(change.place()))))
			.toList()
			.forEach((lost) -> redo(stored, lost.place(), lost.target(), lost.added()));
		// A pause or limit outlives the topic that held it.
		forgotten.forEach((pause) -> redo(stored, place(pause.target()), pause.target(), List.of(pause)));
		this.known = stored;
	}

	private void redo(Map<TopicPartition, OffsetAndMetadata> stored, TopicPartition place, String target,
			List<Command> added) {
		if (!mayHidePause(stored.get(place))) {
			stored.put(place, changed(stored.get(place), target, added));
			this.unsaved.add(place);
		}
	}

	/** Writes again what the last read found lost. Returns whether there was any. */
	boolean repair() {
		Map<TopicPartition, OffsetAndMetadata> lost = new HashMap<>(this.known);
		lost.keySet().retainAll(this.unsaved);
		return writeExisting(lost);
	}

	/**
	 * Throws if an instance of format version 2 has overwritten a change. Nothing repairs
	 * that, because it may have been on purpose.
	 */
	void requireKept(String target, List<Command> added) {
		OffsetAndMetadata commit = this.known.get(place(target));
		CommandSheet sheet = CommandSheet.of(commit);
		List<Command.Action> stored = sheet.commands()
			.stream()
			.filter((command) -> command.target().equals(target))
			.map(Command::action)
			.toList();
		if (commit != null && sheet.queue() == null && !stored.equals(added.stream().map(Command::action).toList())) {
			throw new QueueException("An older instance changed the commands of queue '" + this.owner.id()
					+ "' at the same time; this one does not hold", null);
		}
	}

	/** Commits the commands again, also unreadable ones, so that they do not expire. */
	void renew() {

		read();
		Map<TopicPartition, OffsetAndMetadata> needed = new HashMap<>(this.known);
		needed.values().removeIf((commit) -> CommandSheet.of(commit).isEmpty());
		writeExisting(needed);
	}

	/** Replaces the commands for a target. */
	void change(String target, List<Command> added) {
		read(this.cluster.get().groups());
		if (mayHidePause()) {
			throw new UnreadableException(StringUtils.capitalize(unreadable().orElseThrow()));
		}
		Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
		this.known.forEach((place, commit) -> {
			if (CommandSheet.of(commit).inForce().stream().anyMatch((command) -> command.target().equals(target))) {
				changes.put(place, changed(commit, target, List.of()));
			}
		});
		TopicPartition place = place(target);
		OffsetAndMetadata own = changed(this.known.get(place), target, added);
		if (own.metadata().length() > AckedSetCodec.MAX_LENGTH) {
			throw new QueueException("Too many commands for '" + place + "' at the same time; try again in a minute",
					null);
		}
		changes.put(place, own);
		if (added.isEmpty()) {
			writeExisting(changes);
		}
		else {
			write(changes);
		}
		changes.forEach((changed, commit) -> this.watched.add(new Change(changed, target,
				changed.equals(place) ? added : List.of(), commit.offset(), System.nanoTime())));
	}

	/** Revisions follow the clock, so that they also rise after a commit has expired. */
	private OffsetAndMetadata changed(@Nullable OffsetAndMetadata commit, String target, List<Command> added) {
		this.revision = Math.max(System.currentTimeMillis(),
				Math.max(this.revision, (commit != null) ? commit.offset() : 0) + 1);
		return new OffsetAndMetadata(this.revision,
				CommandSheet.of(commit).with(target, added).signed(this.owner.id(), this.writer, this.revision).text());
	}

	private TopicPartition place(String target) {
		TopicPartition place = this.owner.places().apply(target);
		if (place == null) {
			throw new QueueException("The queue has no topic yet", null);
		}
		return place;
	}

	/** A pause of a deleted partition stays in memory, in case that is created again. */
	private boolean writeExisting(Map<TopicPartition, OffsetAndMetadata> commits) {
		Map<TopicPartition, OffsetAndMetadata> existing = new HashMap<>(commits);
		existing.keySet()
			.removeIf((place) -> this.unsaved.contains(place)
					&& !this.cluster.get().topics().quietly().state(place.topic()).partitions().contains(place));
		write(existing);
		this.known.putAll(commits);
		return !existing.isEmpty();
	}

	private void write(Map<TopicPartition, OffsetAndMetadata> commits) {
		if (!commits.isEmpty()) {
			this.cluster.get().groups().commit(this.group, commits);
			this.known.putAll(commits);
		}
	}

	/**
	 * The queue that the commands are for.
	 *
	 * @param id its id
	 * @param reads whether it reads a topic
	 * @param places the partition whose commit holds the commands for a target, or null
	 * if unknown
	 */
	record Owner(String id, Predicate<String> reads, Function<String, @Nullable TopicPartition> places) {

		/**
		 * Queues of one group share no topic. A queue keeps its commands if either its id
		 * or its topics change.
		 */
		boolean owns(TopicPartition place, CommandSheet sheet) {
			return this.reads.test(place.topic()) || this.id.equals(sheet.queue());
		}

	}

	private record Change(TopicPartition place, String target, List<Command> added, long revision, long nanos) {

		/**
		 * Whether somebody gave a later command for the target.
		 */
		boolean isOutdatedBy(CommandSheet sheet) {
			return sheet.inForce()
				.stream()
				.anyMatch(
						(other) -> other.target().equals(this.target) && other.since().toEpochMilli() > this.revision);
		}

	}

}
