package io.queuestarter.internal.control.jobs.lock;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.model.PlanEnds;

/**
 * Checks that a job may move its dead letters. The job's consumer must own all their
 * partitions, which is the lock against other jobs. Their topics also must not have been
 * deleted or created again since the job or its plan (dry run) began. <em>Job thread
 * only.</em>
 */
public final class JobGuard implements ConsumerRebalanceListener {

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

	/** The wait for the assignment, beyond the session of a crashed member. */
	private static final Duration ASSIGNMENT_MARGIN = Duration.ofSeconds(50);

	private final Job job;

	private final String group;

	private final KafkaCluster cluster;

	/**
	 * Ids of the topics that existed at first. Kafka's consumers and commits do not
	 * notice that a topic was deleted and created again. Offsets resolved in the old
	 * topic would hide dead letters in the new one.
	 */
	private final Map<String, Uuid> ids = new HashMap<>();

	private final List<TopicPartition> partitions;

	/** The topics that the job needs exclusively; other topics may be revoked. */
	private final Collection<String> topics;

	private final Set<TopicPartition> owned = new HashSet<>();

	/** Whether this member has received an assignment, even an empty one. */
	private boolean hasAssignment;

	private boolean lost;

	/**
	 * Reads the topics from the broker.
	 * @throws JobFailedException if none of them exists
	 */
	public JobGuard(Job job, String group, Collection<String> topics, KafkaCluster cluster) {
		this.job = job;
		this.group = group;
		this.cluster = cluster;
		this.topics = OrderedCopy.of(topics);
		PlanEnds planned = job.request().ends();
		Map<String, Uuid> known = (planned != null) ? planned.topics() : Map.of();
		for (String topic : topics) {
			Uuid id = known.containsKey(topic) ? known.get(topic) : idOf(topic);
			if (id != null) {
				this.ids.put(topic, id);
			}
		}
		this.partitions = cluster.topics().partitions(topics);
		if (this.partitions.isEmpty()) {
			throw new JobFailedException("No dead-letter topic found for queue '" + job.queue() + "'", null);
		}
	}

	/** Partitions of all topics. */
	public List<TopicPartition> partitions() {
		return this.partitions;
	}

	@Override
	public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
		this.hasAssignment = true;
		this.owned.addAll(partitions);
	}

	@Override
	public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
		this.lost |= this.hasAssignment
				&& partitions.stream().anyMatch((partition) -> this.topics.contains(partition.topic()));
		this.owned.removeAll(partitions);
	}

	/**
	 * Whether all partitions are assigned to this job and were never revoked. After a
	 * revocation, another job may have worked on them, so this job's state is stale.
	 */
	private boolean ownsAll() {
		return !this.lost && this.owned.containsAll(this.partitions);
	}

	/**
	 * Waits until all partitions are assigned to this job. Fails if another job owns
	 * them.
	 * @return {@code false} if the job was cancelled
	 */
	public boolean await(Consumer<byte[], byte[]> consumer, Duration session) {
		Duration timeout = session.plus(ASSIGNMENT_MARGIN);
		long deadlineNanos = this.job.time().nanoTime() + timeout.toNanos();
		while (!ownsAll()) {
			if (this.job.isCancelled()) {
				return false;
			}
			// The assignment lacks partitions. If no other job is in the group, a later
			// rebalance may still bring them.
			if (this.hasAssignment) {
				JobLock.Owner owner = owner();
				if (owner != null) {
					throw lost(owner);
				}
			}
			if (this.job.time().nanoTime() - deadlineNanos > 0) {
				throw new JobFailedException(
						"Group '" + this.group + "' did not assign the dead-letter topics within " + timeout, null);
			}
			consumer.poll(POLL_TIMEOUT);
			consumer.pause(consumer.assignment());
		}
		return true;
	}

	/**
	 * Throws if partitions were revoked. The check itself needs no request to the broker.
	 */
	public void check() {
		if (!ownsAll()) {
			throw lost(owner());
		}
	}

	/**
	 * Throws if partitions were revoked, or if a topic was deleted or created again.
	 * Waits for the broker.
	 */
	public void checkAll() {
		check();
		this.ids.forEach((topic, id) -> {
			if (!id.equals(idOf(topic))) {
				throw new JobFailedException(
						"Topic '" + topic
								+ "' was deleted or created again since the job or its plan was created; the job stops",
						null);
			}
		});
	}

	private @Nullable Uuid idOf(String topic) {
		return this.cluster.topics().state(topic).id();
	}

	private JobLock.@Nullable Owner owner() {
		return JobLock.owner(this.cluster.groups(), this.group, this.job.id());
	}

	private static JobFailedException lost(JobLock.@Nullable Owner owner) {
		if (owner == null) {
			return new JobFailedException(
					"The dead-letter topics are not assigned to this job. Another job has had them, or this instance has lost contact with Kafka. Start the job again.",
					null);
		}
		return new JobFailedException("The dead-letter topics are assigned to another job: " + owner.job() + " on "
				+ owner.instance() + ", host " + owner.host(), null);
	}

}
