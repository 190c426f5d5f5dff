package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;

/**
 * Moves stored pauses and limits from commits on source topics to commits on side topics,
 * and deletes the commits that are then empty. Commands of operators are stored as commit
 * metadata, and a commit on a source topic shows a growing lag while no instance runs. A
 * commit on a side topic does not, because only the queue writes there. <em>Not
 * thread-safe.</em>
 */
/*
 * There are three steps: copy the command, remove the original, and delete the empty
 * commit. Each step waits until the result of the previous step has been unchanged for a
 * while, because another instance may overwrite it. So any instance can continue, and a
 * crash loses nothing. Every instance reads the commits on both topics.
 */
final class CommandMigration {

	private static final Logger LOGGER = LoggerFactory.getLogger(CommandMigration.class);

	/**
	 * A denied deletion is repeated only after this time, because each denied request
	 * adds a line to the brokers' audit log.
	 */
	private static final Duration AFTER_DENIAL = Duration.ofMinutes(10);

	private final CommandStore store;

	private final CommandPartitions commandPartitions;

	private final TimeSource time;

	private @Nullable Long deniedNanos;

	CommandMigration(CommandStore store, CommandPartitions commandPartitions, TimeSource time) {
		this.store = store;
		this.commandPartitions = commandPartitions;
		this.time = time;
	}

	/**
	 * Takes the steps that are due. Call it after the store was read. Waits for the
	 * broker.
	 */
	void proceed() {
		// Commands are never changed while an unreadable commit may hold a pause.
		if (this.store.mayHidePause()) {
			return;
		}
		// An instance repeats an overwritten change on top of the existing commit. So an
		// empty commit stays for as long as changes are remembered.
		Map<TopicPartition, CommandMetadata> empty = onSources(CommandStore.REMEMBER_CHANGES_FOR);
		empty.values().removeIf((metadata) -> !metadata.isEmpty(this.time.brokerNow()));
		delete(empty.keySet());
		if (this.commandPartitions.sideTopics().areConfigured()) {
			onSources(CommandCommits.STABLE_AFTER)
				.forEach((partition, metadata) -> metadata.inForce(this.time.brokerNow())
					.stream()
					.filter((command) -> command.action().lasts())
					.forEach((command) -> move(partition, command)));
		}
	}

	/** The metadata on source partitions that has not changed for the given time. */
	private Map<TopicPartition, CommandMetadata> onSources(Duration unchanged) {
		Map<TopicPartition, CommandMetadata> metadataByPartition = new HashMap<>(this.store.metadataByPartition());
		metadataByPartition.entrySet()
			.removeIf((entry) -> !this.commandPartitions.isOnSource(entry.getKey(), entry.getValue())
					|| !this.store.commits().isUnchangedFor(entry.getKey(), unchanged));
		return metadataByPartition;
	}

	/**
	 * Copies a command to a side partition, or removes the original if its copy has
	 * become stable.
	 */
	private void move(TopicPartition from, Command command) {
		List<TopicPartition> side = this.commandPartitions.candidates(command.target())
			.stream()
			.filter((partition) -> !this.commandPartitions.isOnSource(partition, CommandMetadata.EMPTY))
			.toList();
		if (side.isEmpty()) {
			return;
		}
		CommandMetadata.Source source = this.commandPartitions.source(side.get(0).topic());
		this.store.read();
		// Stop if the commits have just needed a repair or become unreadable, or if the
		// command has ended meanwhile. The next call starts over.
		if (this.store.repair() || this.store.mayHidePause() || !commandsAt(from).contains(command)) {
			return;
		}
		// A newer command for the same target also counts as the copy, because it must
		// not be overwritten.
		Optional<TopicPartition> copy = side.stream()
			.filter((partition) -> commandsAt(partition).stream()
				.anyMatch(
						(other) -> other.target().equals(command.target()) && !other.since().isBefore(command.since())))
			.findAny();
		if (copy.isEmpty()) {
			this.store.put(side, source, command.target(), List.of(command))
				.ifPresent((to) -> undoIfEnded(from, to, command));
		}
		else if (this.store.commits().isUnchangedFor(copy.get(), CommandCommits.STABLE_AFTER)) {
			this.store.remove(from, command.target());
		}
	}

	/**
	 * Removes a new copy again if the original is gone. Another instance may have ended
	 * the command meanwhile. That instance removes only a copy on the first candidate
	 * partition, and only if it still runs.
	 */
	private void undoIfEnded(TopicPartition from, TopicPartition to, Command command) {
		this.store.read();
		// A missing commit or a stable copy may mean that another instance has completed
		// the move. The copy must stay then.
		if (this.store.metadataByPartition().containsKey(from) && commandsAt(from).stream().noneMatch(command::isSame)
				&& commandsAt(to).stream().anyMatch(command::isSame)
				&& !this.store.commits().isUnchangedFor(to, CommandCommits.STABLE_AFTER)) {
			this.store.remove(to, command.target());
		}
	}

	private List<Command> commandsAt(TopicPartition partition) {
		return this.store.metadataByPartition()
			.getOrDefault(partition, CommandMetadata.EMPTY)
			.inForce(this.time.brokerNow());
	}

	private void delete(Set<TopicPartition> empty) {
		Long denied = this.deniedNanos;
		if (empty.isEmpty() || (denied != null && this.time.nanoTime() - denied < AFTER_DENIAL.toNanos())) {
			return;
		}
		try {
			this.store.commits().delete(empty);
		}
		catch (ClusterException ex) {
			if (!ex.isDenied() && !ex.isUnsupported()) {
				throw ex;
			}
			this.deniedNanos = this.time.nanoTime();
			if (denied == null) {
				LOGGER.info(
						"Queue '{}' may not delete the empty commits of group '{}'. They show lag while no instance runs. To delete them, run:\n{}",
						this.commandPartitions.queue(), this.store.commits().group(),
						this.store.commits().deletion(empty));
			}
		}
	}

}
