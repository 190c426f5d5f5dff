package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.engine.consumer.host.CommitAuthor;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Notes which source partitions have had a commit with the queue's mark. If such a
 * partition has a commit without it, its offset was reset. <em>Not thread-safe</em>,
 * except {@link #resets}.
 * <p>
 * Each source has one note, with a bit for each partition. It is stored among the
 * commands, and looks like a command for an unknown job, which all versions keep and
 * ignore. A note may be missing or outdated, so no record may be skipped because of it.
 */
public final class MarkNotes {

	private static final Logger LOGGER = LoggerFactory.getLogger(MarkNotes.class);

	/** A consumer waits for the notes. */
	private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);

	private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

	private final Queue queue;

	private final CommandPartitions commandPartitions;

	private @Nullable Deadline nextWrite;

	MarkNotes(Queue queue, CommandPartitions commandPartitions) {
		this.queue = queue;
		this.commandPartitions = commandPartitions;
	}

	/**
	 * The source partitions whose offsets are known to be reset or lost. Waits for the
	 * broker if a commit does not tell.
	 */
	public static Set<TopicPartition> resets(Queue queue, Collection<TopicPartition> partitions,
			Map<TopicPartition, OffsetAndMetadata> commits) {
		List<TopicPartition> sources = partitions.stream()
			.filter((partition) -> queue.topics().consumes(partition.topic()))
			.toList();
		boolean isInDoubt = sources.stream()
			.anyMatch((source) -> CommitAuthor.of(commits.get(source)) == CommitAuthor.UNKNOWN);
		List<Command> notes = isInDoubt ? read(queue) : List.of();
		return sources.stream().filter((source) -> switch (CommitAuthor.of(commits.get(source))) {
			case QUEUE -> false;
			case TOOL -> true;
			case UNKNOWN -> noted(notes, source.topic()).get(source.partition());
		}).collect(Collectors.toSet());
	}

	private static List<Command> read(Queue queue) {
		try {
			return queue.cluster()
				.groups()
				.withDenialBackoff()
				.withTimeout(READ_TIMEOUT)
				.commits(CommandStore.groupOf(queue.group()))
				.values()
				.stream()
				.flatMap((commit) -> CommandMetadata.of(commit).commands().stream())
				.toList();
		}
		catch (ClusterException ex) {
			LOGGER.debug("Queue '{}' cannot tell whether its offsets were reset", queue.id(), ex);
			return List.of();
		}
	}

	private static BitSet noted(List<Command> commands, String source) {
		BitSet partitions = new BitSet();
		commands.stream()
			.filter((command) -> command.target().equals(targetOf(source)))
			.map((note) -> Objects.toString(note.value(), ""))
			.filter((bits) -> bits.matches("[0-9a-f]*") && bits.length() % 2 == 0)
			.forEach((bits) -> partitions.or(BitSet.valueOf(HexFormat.of().parseHex(bits))));
		return partitions;
	}

	private static String targetOf(String source) {
		return "/marked/" + source + "/";
	}

	/**
	 * Adds this instance's partitions to the notes. If another instance overwrites that,
	 * the next call adds them again. Call it after the store was read. Waits for the
	 * broker.
	 */
	void addOwn(CommandStore store) {
		if (this.nextWrite != null && !this.nextWrite.isOver()) {
			return;
		}
		Map<String, BitSet> marked = new TreeMap<>();
		for (PartitionView view : this.queue.partitions()) {
			TopicPartition partition = view.partition();
			if (view.commit().metadataLength() > 0 && needsNote(partition.topic())) {
				marked.computeIfAbsent(partition.topic(), (source) -> new BitSet()).set(partition.partition());
			}
		}
		marked.forEach((source, own) -> {
			own.andNot(noted(store.commands(), source));
			if (!own.isEmpty() && !add(store, source, own)) {
				this.nextWrite = new Deadline(AFTER_FAILURE, this.queue.time()::nanoTime);
			}
		});
	}

	/** Without order, a reset concerns only the copies in the side topic. */
	private boolean needsNote(String topic) {
		SideTopics side = this.queue.topics().sideTopics();
		return this.queue.topics().consumes(topic) && side.partitions(topic) > 0
				&& (this.queue.settings().properties().isOrdered() || side.isRead(side.nameFor(topic)));
	}

	/** A note is never stored on the source, where it would show lag for ever. */
	private boolean add(CommandStore store, String source, BitSet partitions) {
		try {
			TopicPartition first = this.commandPartitions.candidates(new TopicPartition(source, 0).toString()).get(0);
			if (first.topic().equals(source)) {
				return false;
			}
			CommandMetadata.Source identity = this.commandPartitions.source(source);
			store.read();
			if (store.mayHidePause()) {
				return false;
			}
			partitions.or(noted(store.commands(), source));
			Command note = new Command(Command.Action.CANCEL_JOB, targetOf(source), this.queue.time().brokerNow(), null,
					"queue", "", HexFormat.of().formatHex(partitions.toByteArray()));
			return store.put(List.of(first), identity, note.target(), List.of(note)).isPresent();
		}
		catch (QueueException ex) {
			LOGGER.debug("Queue '{}' could not note that its commits of '{}' are marked", this.queue.id(), source, ex);
			return false;
		}
	}

}
