package io.queuestarter.internal.control.renewal;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps everything that queues store in commits from expiring: their offsets, the
 * commands of operators, and the resolved dead letters. <em>Thread-safe.</em>
 */
public final class CommitRenewal implements AutoCloseable {

	/**
	 * A third of the shortest {@code offsets.retention.minutes}. Reading the actual value
	 * would need a permission for the whole cluster.
	 */
	public static final Duration INTERVAL = Duration.ofSeconds(20);

	private static final String CHECK = "renewal";

	private final Map<Queue, ResolvedGroupMember> keepers = new ConcurrentHashMap<>();

	private final String instance;

	/**
	 * Creates the renewal.
	 * @param instance name of this instance
	 */
	public CommitRenewal(String instance) {
		this.instance = instance;
	}

	/** Returns what renews the commits of a queue once. That waits for the broker. */
	public Runnable add(Queue queue) {
		ResolvedGroupMember keeper = this.keepers.computeIfAbsent(queue,
				(added) -> new ResolvedGroupMember(queue, this.instance));
		return () -> renew(queue, keeper);
	}

	/**
	 * Ends the renewals of a removed queue.
	 * @param queue the queue
	 */
	public void remove(Queue queue) {
		ResolvedGroupMember keeper = this.keepers.remove(queue);
		if (keeper != null) {
			keeper.close();
		}
	}

	private static void renew(Queue queue, ResolvedGroupMember keeper) {
		RuntimeException commands = failureOf(queue, QueueControl.of(queue)::renewCommits);
		RuntimeException letters = queue.topics().writesDeadLetters() ? failureOf(queue, keeper::keep) : null;
		RuntimeException failure = (commands != null) ? commands : letters;
		if (failure != null) {
			queue.findings()
				.unknown(CHECK,
						"pauses or resolved dead letters could not be renewed, and Kafka forgets them after offsets.retention.minutes",
						failure);
		}
		else {
			queue.findings().report(CHECK, List.of());
		}
	}

	private static @Nullable RuntimeException failureOf(Queue queue, Runnable renewal) {
		try {
			renewal.run();
			return null;
		}
		catch (QueueException | KafkaException ex) {
			boolean isReported = ex instanceof ClusterException cause && cause.isDenied()
					&& queue.findings().has(Finding.Kind.PERMISSION_MISSING);
			return (isReported || !queue.isStarted()) ? null : ex;
		}
	}

	@Override
	public void close() {
		this.keepers.values().forEach(ResolvedGroupMember::close);
		this.keepers.values().forEach(ResolvedGroupMember::awaitClosed);
	}

}
