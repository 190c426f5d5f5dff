package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.GroupDescription;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.crash.CrashHost;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * What a consumer needs from its queue: settings, state that all consumers of the queue
 * share, and callbacks by which a consumer reports its events. <em>Thread-safe; never
 * blocks</em>, except {@link #copiesToSkip} and {@link #waitBehindWorkers}.
 */
public interface ConsumerHost {

	/** Id of the queue. */
	String id();

	Duration commitInterval();

	/** Maximum wait for records in flight when the queue stops. */
	Duration drainTimeout();

	/** Maximum wait for records in flight when partitions are revoked. */
	default Duration rebalanceTimeout() {
		return drainTimeout();
	}

	/**
	 * Whether the application's rebalance listener runs before the last commit, so that
	 * it can still acknowledge.
	 */
	default boolean revokesBeforeCommit() {
		return false;
	}

	/**
	 * Tracks the calls that continue after their partitions have moved to another owner.
	 * Null for a consumer without a queue.
	 */
	default @Nullable Handovers handovers() {
		return null;
	}

	/**
	 * Waits while the workers of push queues, which deliver to an endpoint, are waiting
	 * for a processor.
	 */
	default void waitBehindWorkers(long maxNanos) {
	}

	/** Whether partitions may move before their calls have ended. */
	default boolean mayKeepCalls() {
		return false;
	}

	/**
	 * Finds the copies in side and schedule topics that are skipped when these source
	 * topics start at their end. Only sources for which the group has no commit count.
	 * Waits for the broker.
	 */
	default List<SkippedCopies> copiesToSkip(Set<String> sources) {
		return List.of();
	}

	/**
	 * Reports the commits from which partitions start. A partition without a commit has
	 * no entry, or the value null.
	 */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
	}

	SideTopics sideTopics();

	/**
	 * Whether topics of a higher priority go first now.
	 * @return {@code false} without priorities, and while they are suspended
	 */
	default boolean appliesPriorities() {
		return false;
	}

	/**
	 * The age of a waiting record from which its partition jumps to the newest records,
	 * or null while {@code fresh-first} is off.
	 */
	default @Nullable Duration freshFirst() {
		return null;
	}

	/**
	 * Whether later records of a topic may run before earlier records were read. That is
	 * not so in the queue's own topics, or with ordering or a delay.
	 */
	default boolean mayHaveGaps(String topic) {
		return false;
	}

	/**
	 * Whether all lanes are paused by an operator or an outage, so that no record can
	 * start.
	 */
	default boolean isHalted() {
		return false;
	}

	/** Maximum number of records in flight, over all lanes. */
	default int slots() {
		return 1;
	}

	/**
	 * Reports whether the gaps of partitions could be read.
	 * @param error the cause of the failure, or {@code null}
	 */
	default void gapsRead(@Nullable RuntimeException error) {
	}

	/** Tracks whether topics were deleted and recreated. */
	TopicIdTracker topicIds();

	/** Progress of partitions that were revoked from or lost by this instance. */
	PartitionMemory memory();

	/**
	 * What the search for a record that crashes the process needs, or null if the search
	 * is off.
	 */
	default @Nullable CrashHost crashHost() {
		return null;
	}

	/**
	 * Reports that partitions were assigned.
	 * @param subscription topics that the consumer subscribes to
	 * @param partitionsOf returns the number of partitions of a topic
	 */
	void assigned(Collection<TopicPartition> partitions, Set<String> subscription, ToIntFunction<String> partitionsOf);

	/**
	 * Reports that partitions were started or ended. The consumer's snapshots already
	 * show the change.
	 */
	default void assignmentChanged() {
	}

	/** Whether a partition is paused, so that none of its records may start. */
	default boolean isPaused(TopicPartition partition) {
		return false;
	}

	/**
	 * Reports that Spring Kafka's container has paused or resumed partitions.
	 * @param consumer identifies the caller among the consumers of the queue
	 * @param partitions all partitions of that consumer that the container now pauses
	 */
	default void pausedByContainer(Object consumer, Set<TopicPartition> partitions) {
	}

	/**
	 * Time without an answer of the group after which no record may start.
	 * @return somewhat less than the session timeout
	 */
	default Duration longestSilence() {
		return Duration.ofDays(1);
	}

	/** Asks the coordinator about the queue's group, without waiting. */
	default CompletableFuture<GroupDescription> describeGroup() {
		return new CompletableFuture<>();
	}

	/**
	 * Reports that a consumer has lost or regained contact with its group. Without
	 * contact, no record may start, because another instance may own the partitions.
	 * @param consumer identifies the caller among the consumers of the queue
	 * @param partitions all partitions of that consumer, or none if it has contact again
	 */
	default void cutOff(Object consumer, Set<TopicPartition> partitions) {
	}

	/**
	 * Whether the pauses of operators were read.
	 * @return {@code false} while no polled record may be dispatched or moved
	 */
	default boolean arePausesKnown() {
		return true;
	}

	/** Reports a successful poll. */
	void polled(Instant now);

	/**
	 * Reports whether the consumer for side and schedule topics could be created.
	 * @param error the cause of the failure, or {@code null}
	 */
	default void readerOpened(@Nullable RuntimeException error) {
	}

	/**
	 * Reports the result of a commit.
	 * @param problem the cause of the failure, or {@code null} if it succeeded
	 */
	void committed(@Nullable String problem);

	/** Last known start and end of a partition's log. */
	LogBounds logBounds(TopicPartition partition);

	/**
	 * Reports that a consumer is being replaced because of a problem. The problem is
	 * shown until the successor has joined the group.
	 */
	default void awaitsSuccessor(String problem) {
	}

	/** Reports that the consumer with this signal was closed. */
	void closed(ConsumerSignal signal);

}
