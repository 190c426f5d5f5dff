package io.queuestarter.internal.control.topics;

import java.util.Collection;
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

import io.queuestarter.internal.engine.queue.Queue;

/**
 * Warns once if a queue continues from the offsets of a plain consumer, and {@code
 * ordering} is not set. <em>Confined to its task</em>, except {@link #startsFrom}.
 */
public final class TakeoverCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(TakeoverCheck.class);

	private final Queue queue;

	/** The commits of the first assigned source partitions. */
	private final AtomicReference<@Nullable List<OffsetAndMetadata>> first = new AtomicReference<>();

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
		return !sources.isEmpty() && this.first.compareAndSet(null,
				sources.stream().flatMap((source) -> Stream.ofNullable(commits.get(source))).toList());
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

	/** Runs the check if it is due. */
	void checkIfDue() {
		List<OffsetAndMetadata> commits = this.first.get();
		if (this.isDone || commits == null) {
			return;
		}
		this.isDone = true;
		if (this.queue.settings().isDefault("ordering") && areOfPlainConsumer(commits)) {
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

	private record Survey(boolean lackedTopics, boolean hadOnlySourceCommits) {
	}

}
