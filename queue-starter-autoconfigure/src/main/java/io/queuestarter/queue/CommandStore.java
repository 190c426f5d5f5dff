package io.queuestarter.queue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.cluster.GroupAdmin;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.ledger.AckedSetCodec;

/**
 * Stores operators' commands as the commit metadata of a consumer group that nobody
 * joins. So instances need neither a topic nor a connection between them. <em>Not
 * thread-safe.</em>
 */
/*
 * A command for a partition or record is stored as the commit of that partition. So
 * instances that receive commands for several partitions at the same time do not
 * overwrite each other. If the topic is deleted, Kafka deletes the commit, and the
 * command does not reach a record of the next topic with that name.
 *
 * The offset of a commit is its revision. A change raises it, a renewal does not. If a
 * renewal by one instance overwrites a change by another, the revision falls, and whoever
 * has seen the change writes it again. Offset 0 means that the writer has no revisions.
 */
final class CommandStore {

	private final String group;

	private final Supplier<KafkaCluster> cluster;

	/** The partition whose commit holds the commands for a target, or null if unknown. */
	private final Function<String, @Nullable TopicPartition> places;

	private Map<TopicPartition, OffsetAndMetadata> known = new HashMap<>();

	/** Known commits that the cluster does not hold. */
	private final Set<TopicPartition> unsaved = new HashSet<>();

	CommandStore(String group, Supplier<KafkaCluster> cluster, Function<String, @Nullable TopicPartition> places) {
		this.group = groupOf(group);
		this.cluster = cluster;
		this.places = places;
	}

	/** The group that stores the commands for a queue's group. */
	static String groupOf(String group) {
		return group + ".control";
	}

	/** Commands in force after the last request. */
	List<Command> commands() {
		return this.known.values().stream().flatMap((commit) -> inForce(commit).stream()).toList();
	}

	private static List<Command> inForce(@Nullable OffsetAndMetadata commit) {
		Instant now = Instant.now();
		return (commit != null)
				? Command.read(commit.metadata()).stream().filter((command) -> !command.isOver(now)).toList()
				: List.of();
	}

	/** Reads the commands, in a background check. */
	void read() {
		read(this.cluster.get().groups().quietly());
	}

	private void read(GroupAdmin groups) {
		Map<TopicPartition, OffsetAndMetadata> stored = groups.commits(this.group);
		this.unsaved.clear();
		List<Command> forgotten = new ArrayList<>();
		this.known.forEach((place, mine) -> {
			OffsetAndMetadata theirs = stored.get(place);
			if (theirs == null) {
				inForce(mine).stream()
					.filter((command) -> command.action() == Command.Action.PAUSE)
					.forEach(forgotten::add);
			}
			else if (theirs.offset() > 0 && theirs.offset() < mine.offset()) {
				stored.put(place, mine);
				this.unsaved.add(place);
			}
		});
		// A pause outlives the topic that held it.
		for (Command pause : forgotten) {
			TopicPartition place = place(pause.target());
			stored.put(place, changed(stored.get(place), pause.target(), List.of(pause)));
			this.unsaved.add(place);
		}
		this.known = stored;
	}

	/** Writes again what the last read found lost. */
	void repair() {
		Map<TopicPartition, OffsetAndMetadata> lost = new HashMap<>(this.known);
		lost.keySet().retainAll(this.unsaved);
		writeExisting(lost);
	}

	/** Commits the commands in force again, so that they do not expire. */
	void renew() {
		read();
		Map<TopicPartition, OffsetAndMetadata> needed = new HashMap<>(this.known);
		needed.values().removeIf((commit) -> inForce(commit).isEmpty());
		writeExisting(needed);
	}

	/** Replaces the commands for a target. */
	void change(String target, List<Command> added) {
		read(this.cluster.get().groups());
		Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
		this.known.forEach((place, commit) -> {
			if (inForce(commit).stream().anyMatch((command) -> command.target().equals(target))) {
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
	}

	/** Revisions follow the clock, so that they also rise after a commit has expired. */
	private static OffsetAndMetadata changed(@Nullable OffsetAndMetadata commit, String target, List<Command> added) {
		Stream<Command> others = inForce(commit).stream().filter((other) -> !other.target().equals(target));
		long revision = Math.max(System.currentTimeMillis(), (commit != null) ? commit.offset() + 1 : 0);
		return new OffsetAndMetadata(revision, Command.write(Stream.concat(others, added.stream()).toList()));
	}

	private TopicPartition place(String target) {
		TopicPartition place = this.places.apply(target);
		if (place == null) {
			throw new QueueException("The queue has no topic yet", null);
		}
		return place;
	}

	/** A pause of a deleted partition stays in memory, in case that is created again. */
	private void writeExisting(Map<TopicPartition, OffsetAndMetadata> commits) {
		Map<TopicPartition, OffsetAndMetadata> existing = new HashMap<>(commits);
		existing.keySet()
			.removeIf((place) -> this.unsaved.contains(place)
					&& !this.cluster.get().topics().quietly().state(place.topic()).partitions().contains(place));
		write(existing);
		this.known.putAll(commits);
	}

	private void write(Map<TopicPartition, OffsetAndMetadata> commits) {
		if (!commits.isEmpty()) {
			this.cluster.get().groups().commit(this.group, commits);
			this.known.putAll(commits);
		}
	}

}
