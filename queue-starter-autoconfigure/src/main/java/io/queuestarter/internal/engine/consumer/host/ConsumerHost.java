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
 * The queue, as its consumers see it. <em>Thread-safe; never blocks</em>, except
 * {@link #copiesToSkip} and {@link #waitBehindWorkers}.
 */
public interface ConsumerHost {

	/**
	 * Id of the queue.
	 * @return the id
	 */
	String id();

	/**
	 * Commit interval.
	 * @return the interval
	 */
	Duration commitInterval();

	/**
	 * Maximum wait for records in flight before a revocation or stop.
	 * @return the timeout
	 */
	Duration drainTimeout();

	/** The same in a rebalance. */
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
	 * The calls that go on after their partitions have moved, or null for a consumer
	 * without a queue.
	 */
	default @Nullable Handovers handovers() {
		return null;
	}

	/** Waits while the workers of push queues are short of processors. */
	default void waitBehindWorkers(long mostNanos) {
	}

	/** Whether partitions may move before their calls have ended. */
	default boolean mayKeepCalls() {
		return false;
	}

	/**
	 * Finds the copies to skip for those sources of which the group has no commit. Waits
	 * for the broker.
	 */
	default List<SkippedCopies> copiesToSkip(Set<String> sources) {
		return List.of();
	}

	/** Partitions start from these commits; one without a commit has none, or null. */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
	}

	/**
	 * Side topics of the queue.
	 * @return the topics
	 */
	SideTopics sideTopics();

	/**
	 * Whether topics of a higher priority go first now.
	 * @return {@code false} without priorities, and while they are suspended
	 */
	default boolean isRanked() {
		return false;
	}

	/**
	 * Age from which a partition is also read from its end.
	 * @return the age, or {@code null} while {@code fresh-first} is off
	 */
	default @Nullable Duration freshFirst() {
		return null;
	}

	/**
	 * Whether later records of a topic may run before earlier ones were read.
	 * @param topic the topic
	 * @return {@code false} for the queue's own topics, and with ordering or a delay
	 */
	default boolean mayHaveGaps(String topic) {
		return false;
	}

	/**
	 * Whether no record can start, because of an operator or an outage.
	 * @return {@code true} if all lanes are paused
	 */
	default boolean isHalted() {
		return false;
	}

	/**
	 * Maximum number of records in flight.
	 * @return the number, over all lanes
	 */
	default int slots() {
		return 1;
	}

	/**
	 * The gaps of partitions were read, or could not be.
	 * @param error the cause of the failure, or {@code null}
	 */
	default void gapsRead(@Nullable RuntimeException error) {
	}

	/**
	 * Tracks whether topics were deleted and recreated.
	 * @return the topics
	 */
	TopicIdTracker topicIds();

	/**
	 * Progress of partitions that were revoked from or lost by this instance.
	 * @return the memory
	 */
	PartitionMemory memory();

	/**
	 * What the search for a deadly record needs.
	 * @return {@code null} if there is no search
	 */
	default @Nullable CrashHost crashes() {
		return null;
	}

	/**
	 * Partitions were assigned.
	 * @param partitions the partitions
	 * @param subscription topics that the consumer subscribes to
	 * @param partitionsOf returns the number of partitions of a topic
	 */
	void assigned(Collection<TopicPartition> partitions, Set<String> subscription, ToIntFunction<String> partitionsOf);

	/** Partitions were started or handed over, and the views show it. */
	default void regrouped() {
	}

	/**
	 * Whether an operator has paused a partition.
	 * @param partition the partition
	 * @return {@code true} if none of its records may start
	 */
	default boolean isPaused(TopicPartition partition) {
		return false;
	}

	/**
	 * The container has paused or resumed partitions.
	 * @param consumer their owner
	 * @param partitions all of its partitions that are paused so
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
	 * Another instance may own partitions by now, or that doubt has ended.
	 * @param consumer their last known owner
	 * @param partitions all of its partitions whose records must not start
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

	/**
	 * A poll succeeded.
	 * @param now current time
	 */
	void polled(Instant now);

	/**
	 * The consumer for side and schedule topics was created, or could not be.
	 * @param error the cause of the failure, or {@code null}
	 */
	default void readerOpened(@Nullable RuntimeException error) {
	}

	/**
	 * A commit succeeded or failed.
	 * @param problem the cause of the failure, or {@code null} if it succeeded
	 */
	void committed(@Nullable String problem);

	/**
	 * Last known start and end of a partition's log.
	 * @param partition the partition
	 * @return its bounds
	 */
	LogBounds log(TopicPartition partition);

	/** A consumer was closed, and this problem lasts until its successor has joined. */
	default void awaitsSuccessor(String problem) {
	}

	/** The consumer with this signal was closed. */
	void closed(ConsumerSignal signal);

}
