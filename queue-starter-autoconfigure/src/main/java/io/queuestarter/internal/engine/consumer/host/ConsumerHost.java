package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.GroupDescription;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * What the poll loop of a Kafka consumer needs from its queue: settings, state that all
 * consumers of the queue share, and callbacks for the consumer's events. The queue
 * implements this interface, and turns the events into pauses, findings and its status.
 * The default methods switch their feature off, so that tests and benchmarks can run a
 * consumer without a whole queue.
 * <p>
 * <em>Thread-safe; never blocks</em>, except {@link #waitBehindWorkers}.
 */
public interface ConsumerHost {

	/** Id of the queue. */
	String id();

	PollLoopSettings settings();

	SharedState shared();

	default StartEvents startEvents() {
		return new StartEvents() {
		};
	}

	/**
	 * Lets the workers of push queues use the CPU first. A consumer calls this while all
	 * its partitions are paused, because waking hundreds of consumers for each settled
	 * record would take CPU time from the workers. It blocks until the workers that now
	 * wait for a CPU have had their turn. It returns at once if none waits, or if this is
	 * no push queue.
	 */
	default void waitBehindWorkers(long maxNanos) {
	}

	/** The number of queues in the process. */
	default int queueCount() {
		return 1;
	}

	/** Is called between all polls while the consumer has unsettled records. */
	default void holdsRecords() {
	}

	default boolean isOrdered() {
		return false;
	}

	/** The attempts of an ordered queue whose handler has not returned. */
	default List<Attempt> callsWithKeys() {
		return List.of();
	}

	/** A number that rises whenever the queue is started or closed. */
	default int runNumber() {
		return 0;
	}

	/**
	 * Has the merged letters checked whose turn has come.
	 * @param owned finds the partitions of the calling consumer
	 * @return these letters
	 */
	default List<Delivery> checkLetters(Function<TopicPartition, @Nullable PartitionRanges> owned) {
		return List.of();
	}

	/** A number that rises whenever a pause by an operator ends. */
	default int endedPauses() {
		return 0;
	}

	/**
	 * Whether a revoked partition may be handed over while its calls continue here. If
	 * not, the consumer waits for the calls. That is necessary with ordering, an adopted
	 * listener or a rebalance listener.
	 */
	default boolean mayKeepCalls() {
		return false;
	}

	/**
	 * Whether the queue must know which records an earlier owner may have run, because
	 * {@code max-age} can end them without an attempt, and no inbox can tell.
	 */
	default boolean tracksEarlierRuns() {
		return false;
	}

	/**
	 * The queue's side and schedule topics, and which of their partitions must be read.
	 */
	SideTopics sideTopics();

	/**
	 * Whether topics of a higher priority go first now.
	 * @return {@code false} without priorities, and while they are suspended so that a
	 * lower priority does not starve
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
	 * Whether {@code fresh-first} may jump over old records of a topic. It may not in
	 * side and schedule topics, or with ordering or a delay.
	 */
	default boolean mayHaveGaps(String topic) {
		return false;
	}

	/**
	 * Whether all lanes are paused by an operator or an outage. No record can start then,
	 * so {@code fresh-first} does not jump.
	 */
	default boolean isHalted() {
		return false;
	}

	/** Maximum number of records in flight, over all lanes. */
	default int slots() {
		return 1;
	}

	/**
	 * Reports that a consumer outside the group cannot read.
	 * @param reader the name of that consumer
	 * @param consequence what that means for its records
	 * @param error a failure, which the queue shows as a finding, or {@code null} to end
	 * that finding
	 */
	default void readFailed(String reader, String consequence, @Nullable RuntimeException error) {
	}

	/**
	 * Reports that partitions were assigned, before they start.
	 * @param partitionsOf returns the number of partitions of a topic, from which the
	 * queue computes this instance's share of the group's limits
	 */
	void assigned(Collection<TopicPartition> partitions, Set<String> subscription, ToIntFunction<String> partitionsOf);

	/**
	 * Reports that partitions were started or ended, so that the queue updates this
	 * instance's share of the group's limits. The consumer's snapshots already show the
	 * change.
	 */
	default void assignmentChanged() {
	}

	/** Whether a partition is paused, so that none of its records may start. */
	default boolean isPaused(TopicPartition partition) {
		return false;
	}

	/**
	 * Reports that Spring Kafka's container has paused or resumed partitions. The queue
	 * then also holds back their records that were polled already.
	 * @param consumer identifies the caller among the consumers of the queue
	 * @param partitions all partitions of that consumer that the container now pauses
	 */
	default void pausedByContainer(Object consumer, Set<TopicPartition> partitions) {
	}

	/**
	 * The times of the consumers' sessions, which decide when one is {@linkplain #cutOff
	 * cut off}.
	 */
	default SessionPolicy sessionPolicy() {
		return () -> Duration.ofDays(1);
	}

	/**
	 * Asks the coordinator about the queue's group, without waiting. If heartbeats stop,
	 * the answer shows whether the consumer is only waiting in a rebalance.
	 */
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
	 * Whether the queue has read the operators' pauses from the control group. Until
	 * then, the consumer dispatches and moves no record, because the record may be
	 * paused.
	 */
	default boolean arePausesKnown() {
		return true;
	}

	/** Whether commits must show that an operator's pause is in force. */
	default boolean marksPauses() {
		return false;
	}

	/** Reports a successful poll. */
	void polled(Instant now);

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

	/**
	 * Reports that a consumer was closed, so that the queue forgets it. The signal only
	 * identifies that consumer.
	 */
	void closed(ConsumerSignal signal);

}
