package io.queuestarter.internal.control.renewal;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.UnreadableCommits;
import io.queuestarter.internal.control.jobs.lock.JobLock;
import io.queuestarter.internal.control.jobs.lock.OldestJobAssignor;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * An idle member of the consumer group whose commits store which dead letters of a queue
 * are resolved. Its only purpose is to keep these commits from expiring. It reads
 * nothing, and loses its partitions to any job that joins the group.
 * <em>Thread-safe.</em>
 * <p>
 * Committing again would not keep these offsets. Once a job has joined the group, Kafka
 * counts their retention from when its last member left. While a member subscribes to
 * their topics, they do not expire.
 */
public final class ResolvedGroupMember {

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

	private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);

	private final Queue queue;

	private final String instance;

	@GuardedBy("this")
	private @Nullable Member member;

	@GuardedBy("this")
	private boolean isClosed;

	/**
	 * Whether the group had no commits at the last check. Nothing can expire then, so an
	 * idle queue skips every other check. Only the thread that calls
	 * {@link #joinIfNeeded()} uses it.
	 */
	private boolean hadNoCommits;

	ResolvedGroupMember(Queue queue, String instance) {
		this.queue = queue;
		this.instance = instance;
	}

	/**
	 * Joins the group if it has offsets and no member. First stops the member of this
	 * instance if its topics or cluster have changed, or if it would do harm. Waits for
	 * the broker.
	 * @throws KafkaException if the previous member has failed; the next call starts a
	 * new member
	 */
	void joinIfNeeded() {
		if (this.hadNoCommits && QueueControl.of(this.queue).idle().skips("keeper")) {
			return;
		}
		KafkaCluster cluster = this.queue.cluster();
		String group = Resolved.group(this.queue.group());
		Map<TopicPartition, OffsetAndMetadata> commits = cluster.groups().withDenialBackoff().commits(group);
		this.hadNoCommits = commits.isEmpty();
		Set<String> topics = (commits.isEmpty() || mustStayOut(cluster, commits)) ? Set.of()
				: JobLock.subscription(cluster, group, Set.of());
		if (!keepOrStopMember(cluster, topics) && !topics.isEmpty() && cluster.groups().members(group).isEmpty()) {
			join(new Member(cluster, group, topics));
		}
	}

	/**
	 * Whether a member would do harm, because a dead-letter topic may not be read or a
	 * commit is damaged. While a group has a member, the old offsets of topics to which
	 * no member subscribes expire at once, and operators cannot delete damaged offsets.
	 */
	private boolean mustStayOut(KafkaCluster cluster, Map<TopicPartition, OffsetAndMetadata> commits) {
		TopicAdmin admin = cluster.topics().withDenialBackoff();
		// A member subscribes to the topics of the group's other queues, too.
		Collection<TopicState> committed = admin.states(commits.keySet().stream().map(TopicPartition::topic).toList())
			.values();
		return admin.states(this.queue.topics().deadLetters())
			.values()
			.stream()
			.anyMatch((topic) -> topic.isDenied() || (topic.exists() && !topic.allows(AclOperation.READ)))
				|| !UnreadableCommits.find(committed, commits).stream().allMatch(UnreadableCommits::isNewer);
	}

	/**
	 * Keeps the member of this instance and returns true, if it is running with this
	 * cluster and these topics. Otherwise stops the member, and throws its error, if any.
	 */
	private synchronized boolean keepOrStopMember(KafkaCluster cluster, Set<String> topics) {
		Member current = this.member;
		if (current == null) {
			return false;
		}
		if (current.thread.isAlive() && current.cluster.equals(cluster) && current.topics.equals(topics)) {
			return true;
		}
		this.member = null;
		current.isWanted = false;
		current.awaitEnd();
		if (current.failure != null) {
			throw current.failure;
		}
		return false;
	}

	private synchronized void join(Member next) {
		if (!this.isClosed) {
			this.member = next;
			next.thread.start();
		}
	}

	/** Leaves the group for good, without waiting. */
	synchronized void close() {
		this.isClosed = true;
		if (this.member != null) {
			this.member.isWanted = false;
		}
	}

	/** Waits until the group is left, so that no job waits for a session timeout. */
	synchronized void awaitClosed() {
		if (this.member != null) {
			this.member.awaitEnd();
		}
	}

	private record PauseOnAssignment(Consumer<?, ?> consumer) implements ConsumerRebalanceListener {

		@Override
		public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
			this.consumer.pause(partitions);
		}

		@Override
		public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
			// Nothing was read.
		}

	}

	private final class Member {

		private final KafkaCluster cluster;

		private final Set<String> topics;

		private final Thread thread;

		/** Volatile; cleared once. */
		private volatile boolean isWanted = true;

		/** Volatile; set once by the member's thread. */
		private volatile @Nullable KafkaException failure;

		Member(KafkaCluster cluster, String group, Set<String> topics) {
			this.cluster = cluster;
			this.topics = topics;
			this.thread = cluster.threads().create("queue-keeper-" + group, () -> run(group));
		}

		private void run(String group) {
			try {
				JobLock.withAcceptedSession(ResolvedGroupMember.this.queue,
						(session) -> pollUntilStopped(group, session));
			}
			catch (KafkaException ex) {
				// After a wakeup, the next renewal starts another member.
				this.failure = (ex instanceof WakeupException) ? null : ex;
			}
		}

		private void pollUntilStopped(String group, Duration session) {
			// The queue makes the client id unique.
			Map<String, Object> settings = JobLock.settings(group, JobLock.KEEPER,
					ResolvedGroupMember.this.instance + "/" + ResolvedGroupMember.this.queue.id(), 0, session);
			settings.put(OldestJobAssignor.JOB, OldestJobAssignor.NO_JOB);
			try (Consumer<byte[], byte[]> consumer = this.cluster.newConsumer(settings)) {
				consumer.subscribe(this.topics, new PauseOnAssignment(consumer));
				while (this.isWanted) {
					consumer.poll(POLL_TIMEOUT);
				}
			}
		}

		private void awaitEnd() {
			try {
				this.thread.join(LEAVE_TIMEOUT.toMillis());
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}

	}

}
