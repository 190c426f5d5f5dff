package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * Reads and writes the commits whose metadata stores the operators' commands for one
 * queue. They belong to a consumer group that nobody joins, and are on partitions of the
 * queue's side or source topics.
 * <p>
 * The committed offsets say nothing about the commands. They are moved to the ends of
 * their partitions, so that lag monitors show no lag for the group. Since format version
 * 3, the metadata starts with a heading: a line that names the queue and the latest
 * changes. <em>Not thread-safe.</em>
 */
final class CommandCommits {

	private static final Logger LOGGER = LoggerFactory.getLogger(CommandCommits.class);

	/**
	 * Metadata that is unchanged for this long counts as stable. It is longer than a
	 * request may take, and than any instance needs to see a change.
	 */
	static final Duration STABLE_AFTER = Duration.ofSeconds(15);

	/**
	 * Authors and reasons are cut to each of these lengths in turn, until the broker
	 * accepts the commit.
	 */
	private static final List<Integer> TEXT_LENGTHS = List.of(AckedSetCodec.MAX_LENGTH, 400, 200, 100, 50, 25);

	/**
	 * The wait for end offsets is short, because a command must also work while a
	 * partition has no leader.
	 */
	private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

	private final String group;

	private final CommandPartitions commandPartitions;

	private final TimeSource time;

	/** The commits as they were last read or written. */
	private final Map<TopicPartition, Stored> stored = new HashMap<>();

	CommandCommits(String group, CommandPartitions commandPartitions, TimeSource time) {
		this.group = group;
		this.commandPartitions = commandPartitions;
		this.time = time;
	}

	private KafkaCluster cluster() {
		return this.commandPartitions.cluster().get();
	}

	/**
	 * Reads the commits of the group, and returns the metadata that belongs to this
	 * queue.
	 * @param isQuiet whether to leave out a request that was denied recently
	 */
	Map<TopicPartition, CommandMetadata> read(boolean isQuiet) {
		GroupAdmin groups = cluster().groups();
		Map<TopicPartition, CommandMetadata> metadataByPartition = new HashMap<>();
		(isQuiet ? groups.withDenialBackoff() : groups).commits(this.group).forEach((partition, commit) -> {
			CommandMetadata metadata = CommandMetadata.of(commit);
			if (this.commandPartitions.owns(partition, metadata)) {
				metadataByPartition.put(partition, metadata);
				remember(partition, commit, metadata);
			}
		});
		this.stored.keySet().retainAll(metadataByPartition.keySet());
		return metadataByPartition;
	}

	private void remember(TopicPartition partition, OffsetAndMetadata commit, CommandMetadata metadata) {
		Stored last = this.stored.get(partition);
		long since = (last != null && last.metadata().equals(metadata)) ? last.sinceNanos() : this.time.nanoTime();
		this.stored.put(partition, new Stored(commit, metadata, since));
	}

	/**
	 * Whether this instance has seen the metadata of a partition unchanged for at least
	 * the given time.
	 */
	boolean isUnchangedFor(TopicPartition partition, Duration time) {
		Stored last = this.stored.get(partition);
		return last != null && this.time.nanoTime() - last.sinceNanos() >= time.toNanos();
	}

	/**
	 * Whether an unreadable line of a commit may be a pause, in which case the queue
	 * starts no record. That is so if the line contains the word PAUSE, or if the format
	 * of the whole commit is unknown. A commit without a heading has a known format only
	 * if it has offset 0 and is on a source topic, as format version 2 writes it.
	 */
	boolean mayHidePause(TopicPartition partition) {
		Stored last = this.stored.get(partition);
		return last != null && (last.metadata().mayHidePause() || (last.isUnknown()
				&& (last.commit().offset() > 0 || !this.commandPartitions.isOnSource(partition, last.metadata()))));
	}

	/**
	 * Whether a commit shows that a topic has had records: by an offset above 0 or, as
	 * early formats stored it, by empty metadata.
	 */
	boolean showsRecords(String topic) {
		return this.stored.entrySet()
			.stream()
			.filter((entry) -> entry.getKey().topic().equals(topic))
			.map((entry) -> entry.getValue().commit())
			.anyMatch((commit) -> commit.offset() > 0 || commit.metadata().isEmpty());
	}

	/** Reads the ends of those partitions whose leader answers. */
	Map<TopicPartition, Long> ends(Collection<TopicPartition> partitions) {
		return partitions.isEmpty() ? Map.of()
				: cluster().topics()
					.withTimeout(END_TIMEOUT)
					.knownOffsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
	}

	/** Reads the ends of the partitions that have a commit and match the filter. */
	Map<TopicPartition, Long> ends(Predicate<TopicPartition> filter) {
		return ends(this.stored.keySet().stream().filter(filter).toList());
	}

	/**
	 * Commits metadata. The broker's size limit cannot be read without a permission for
	 * the cluster, so authors and reasons are shortened step by step until the commit is
	 * accepted.
	 * @param reservesPause whether space must remain for a pause of the whole queue
	 * @return the metadata as it was stored, or nothing if even the shortest form is too
	 * large
	 */
	Optional<CommandMetadata> write(TopicPartition partition, CommandMetadata metadata, boolean reservesPause) {
		Stored last = this.stored.get(partition);
		long offset = (last != null) ? last.commit().offset() : ends(List.of(partition)).getOrDefault(partition, 0L);
		for (CommandMetadata form : TEXT_LENGTHS.stream().map(metadata::shortened).distinct().toList()) {
			String text = form.text(reservesPause);
			if (text.length() <= AckedSetCodec.MAX_LENGTH
					&& tryCommit(partition, new OffsetAndMetadata(offset, text))) {
				return Optional.of(form);
			}
		}
		return Optional.empty();
	}

	private boolean tryCommit(TopicPartition partition, OffsetAndMetadata commit) {
		try {
			commit(Map.of(partition, commit));
			return true;
		}
		catch (ClusterException ex) {
			if (!(ex.getCause() instanceof OffsetMetadataTooLarge)) {
				throw ex;
			}
			LOGGER.debug("The broker refused {} characters of commands", commit.metadata().length(), ex);
			return false;
		}
	}

	/**
	 * Raises committed offsets to the ends of their partitions. An offset beyond the end
	 * is lowered only by {@link #renew}, because another instance may have read a later
	 * end.
	 */
	void advance(Map<TopicPartition, Long> ends) {
		recommit(ends, (last, end) -> last.commit().offset() < end);
	}

	/**
	 * Sets the offsets to the ends of their partitions, and commits all non-empty
	 * metadata again so that it does not expire.
	 */
	void renew(Map<TopicPartition, Long> ends) {
		recommit(ends, (last, end) -> last.commit().offset() != end || !last.metadata().isEmpty(this.time.brokerNow()));
	}

	/**
	 * Commits the stored metadata again, with the end of its partition as the offset.
	 * @param isDue gets a stored commit and its new offset, and decides whether to write
	 * it
	 */
	private void recommit(Map<TopicPartition, Long> ends, BiPredicate<Stored, Long> isDue) {
		Map<TopicPartition, OffsetAndMetadata> due = new HashMap<>();
		this.stored.forEach((partition, last) -> {
			long offset = last.isUnknown() ? last.commit().offset()
					: ends.getOrDefault(partition, last.commit().offset());
			if (!isDue.test(last, offset)) {
				return;
			}
			if (last.metadata().queue() != null || !last.metadata().isEmpty(this.time.brokerNow())) {
				due.put(partition, new OffsetAndMetadata(offset, last.commit().metadata()));
			}
			else if (isUnchangedFor(partition, STABLE_AFTER)) {
				// An empty commit gets a heading here. This write might overwrite
				// another instance's change, and that instance repeats its change only
				// if it finds a heading.
				due.put(partition, new OffsetAndMetadata(offset,
						CommandMetadata.emptyOf(this.commandPartitions.queue()).text(false)));
			}
		});
		if (!due.isEmpty()) {
			commit(due);
		}
	}

	private void commit(Map<TopicPartition, OffsetAndMetadata> commits) {
		cluster().groups().commit(this.group, commits);
		commits.forEach((partition, commit) -> remember(partition, commit, CommandMetadata.of(commit)));
	}

	/** Needs the permission DELETE on the group. */
	void delete(Set<TopicPartition> partitions) {
		cluster().groups().deleteCommits(this.group, partitions);
		this.stored.keySet().removeAll(partitions);
	}

	/** The shell commands with which an operator deletes commits. */
	String deletion(Collection<TopicPartition> partitions) {
		return partitions.stream()
			.map((partition) -> cluster().scripts()
				.deleteOffsets(this.group, partition.topic(), List.of(partition.partition())))
			.sorted()
			.collect(Collectors.joining("\n"));
	}

	String group() {
		return this.group;
	}

	/**
	 * A commit, its parsed metadata, and since when this instance has seen that metadata.
	 */
	private record Stored(OffsetAndMetadata commit, CommandMetadata metadata, long sinceNanos) {

		/**
		 * Whether the commit has an unknown format. Its offset may then have a meaning,
		 * and must not be changed.
		 */
		boolean isUnknown() {
			return this.metadata.queue() == null && !this.metadata.unreadable().isEmpty();
		}

	}

}
