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
 * Prevents Kafka from deleting the commits of queues after {@code
 * offsets.retention.minutes}. A queue stores three things in commits. Its offsets and the
 * commands of operators are committed again regularly. The list of resolved (merged,
 * replayed or purged) dead letters is kept by a {@link ResolvedGroupMember}, an idle
 * member of the group that stores the list. <em>Thread-safe.</em>
 */
public final class CommitRenewal implements AutoCloseable {

	/**
	 * Time between two renewals: a third of one minute, which is the shortest possible
	 * {@code offsets.retention.minutes}. Reading the actual value would need a permission
	 * for the whole cluster.
	 */
	public static final Duration INTERVAL = Duration.ofSeconds(20);

	private static final String CHECK = "renewal";

	private final Map<Queue, ResolvedGroupMember> members = new ConcurrentHashMap<>();

	private final String instance;

	/**
	 * Creates the renewal.
	 * @param instance name of this instance
	 */
	public CommitRenewal(String instance) {
		this.instance = instance;
	}

	/**
	 * Registers a queue, and returns a task that renews its commits once. The task waits
	 * for the broker.
	 */
	public Runnable add(Queue queue) {
		ResolvedGroupMember member = this.members.computeIfAbsent(queue,
				(added) -> new ResolvedGroupMember(queue, this.instance));
		return () -> renew(queue, member);
	}

	/** Ends the renewals of a removed queue. */
	public void remove(Queue queue) {
		ResolvedGroupMember member = this.members.remove(queue);
		if (member != null) {
			member.close();
		}
	}

	private static void renew(Queue queue, ResolvedGroupMember member) {
		RuntimeException commitFailure = failureOf(queue, QueueControl.of(queue)::renewCommits);
		RuntimeException memberFailure = queue.topics().writesDeadLetters() ? failureOf(queue, member::joinIfNeeded)
				: null;
		RuntimeException failure = (commitFailure != null) ? commitFailure : memberFailure;
		if (failure != null) {
			queue.findings()
				.reportFailedCheck(CHECK,
						"pauses or resolved dead letters could not be renewed, and Kafka forgets them after offsets.retention.minutes",
						failure);
		}
		else {
			queue.findings().report(CHECK, List.of());
		}
	}

	/**
	 * Runs a renewal, and returns its error if that should be reported. An error is
	 * ignored if the queue is not started, or if it is a denial and a finding already
	 * reports missing permissions.
	 */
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
		this.members.values().forEach(ResolvedGroupMember::close);
		this.members.values().forEach(ResolvedGroupMember::awaitClosed);
	}

}
