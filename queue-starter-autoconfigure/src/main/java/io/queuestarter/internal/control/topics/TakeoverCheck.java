package io.queuestarter.internal.control.topics;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Warns once if a queue seems to replace a plain {@code @KafkaListener}, and behaves
 * differently in one of two ways. Either its group has no offsets while a group named
 * like its id has some, or it continues from a plain consumer's offsets and {@code
 * ordering} is not set. <em>Confined to its task</em>, except {@link #startsFrom}.
 */
public final class TakeoverCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(TakeoverCheck.class);

	private final Queue queue;

	private final AtomicReference<@Nullable Start> first = new AtomicReference<>();

	/** What the first survey of the queue's topics has found; null until then. */
	private @Nullable Survey survey;

	private boolean isDone;

	TakeoverCheck(Queue queue) {
		this.queue = queue;
		// Adopted listeners and dead-letter listeners are never checked.
		this.isDone = queue.settings().adopted() != null || queue.settings().readsLetters();
	}

	/**
	 * Notes the commits of newly assigned partitions, before the queue changes them.
	 * Returns whether this is the first assignment of source partitions, the only one
	 * that is checked.
	 */
	public boolean startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
		List<TopicPartition> sources = partitions.stream()
			.filter((partition) -> this.queue.topics().isSource(partition.topic()))
			.toList();
		return !sources.isEmpty() && this.first.compareAndSet(null, new Start(sources,
				sources.stream().flatMap((source) -> Stream.ofNullable(commits.get(source))).toList()));
	}

	/** Whether {@link #checkIfDue} has anything to do. */
	boolean isDue() {
		return !this.isDone && this.first.get() != null;
	}

	/** Whether {@link #surveyed} still needs a call. */
	boolean awaitsSurvey() {
		return !this.isDone && this.survey == null;
	}

	/**
	 * Notes the state of the group when this instance started. Only the first call
	 * counts.
	 * @param lackedTopics whether the topics that a queue creates at its first start were
	 * all missing, so that the queue has probably never run
	 */
	void surveyed(Map<TopicPartition, OffsetAndMetadata> commits, boolean lackedTopics) {
		if (awaitsSurvey()) {
			Set<String> own = this.queue.topics().sideAndScheduleTopics();
			this.survey = new Survey(lackedTopics, !commits.isEmpty()
					&& commits.keySet().stream().noneMatch((partition) -> own.contains(partition.topic())));
		}
	}

	/** Runs the check if it is due. Waits for the broker. */
	void checkIfDue() {
		Start start = this.first.get();
		if (this.isDone || start == null) {
			return;
		}
		this.isDone = true;
		if (start.commits().isEmpty()) {
			checkGroup(start.partitions());
		}
		else if (this.queue.settings().isDefault("ordering") && areOfPlainConsumer(start.commits())) {
			LOGGER
				.warn("Queue '{}' continues from offsets of group '{}' that seem to be those of a plain consumer, and 'ordering' is not set. "
						+ "Up to {} records now run at once, in any order. If the code relies on order, set ordering to key or partition. "
						+ "If it relies on one thread, also set maxInFlight to 1. Set ordering to 'unordered' to silence this warning",
						this.queue.id(), this.queue.group(), this.queue.configuredLimits().maxInFlight());
		}
	}

	/**
	 * Whether the commits seem to come from a plain consumer. Empty metadata is not
	 * enough, because a queue that has finished all records also commits empty metadata.
	 * So the leader epoch, which a queue commits, must be missing too, unless the queue
	 * has never run. The group must also have had commits when this instance started, or
	 * they are those of an instance that has started beside it.
	 */
	private boolean areOfPlainConsumer(List<OffsetAndMetadata> commits) {
		Survey before = this.survey;
		return before != null && before.hadOnlySourceCommits()
				&& commits.stream().anyMatch((commit) -> commit.offset() > 0)
				&& commits.stream()
					.allMatch((commit) -> commit.metadata().isEmpty()
							&& (before.lackedTopics() || commit.leaderEpoch().isEmpty()));
	}

	private void checkGroup(List<TopicPartition> partitions) {
		String id = this.queue.id();
		GroupAdmin groups = this.queue.cluster().groups().withDenialBackoff();
		try {
			// The list has only groups that this application may see. Checking it first
			// avoids a denied request, which the broker would log.
			if (!id.equals(this.queue.group()) && groups.names().contains(id)
					&& !Collections.disjoint(groups.commits(id).keySet(), partitions)) {
				LOGGER
					.warn("Queue '{}' starts without offsets in group '{}', but group '{}' has offsets for its topics. "
							+ "Unlike that of a @KafkaListener, the id of a queue is not its group, so records may run again or be skipped. "
							+ "To continue from those offsets, set groupId to '{}'", id, this.queue.group(), id, id);
			}
		}
		catch (ClusterException ex) {
			this.isDone = ex.isDenied() || ex.isUnsupported();
			LOGGER.debug("Queue '{}' could not look for a group that is named like it", id, ex);
		}
	}

	private record Survey(boolean lackedTopics, boolean hadOnlySourceCommits) {
	}

	private record Start(List<TopicPartition> partitions, List<OffsetAndMetadata> commits) {

	}

}
