package io.queuestarter.internal.control.jobs.lock;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.TopicPartition;

/**
 * Assigns all partitions of a dead-letter topic to one job: the current owner, or else
 * the job that started first. This turns the consumer group into a lock. A crashed
 * instance loses it after the session timeout. Created by Kafka, for internal use only.
 */
public final class OldestJobAssignor implements ConsumerPartitionAssignor, Configurable {

	/** Consumer property with the start time and id of the job. */
	public static final String JOB = "kafka-queue.job";

	/**
	 * The value of {@link #JOB} for a member that is no job, and must lose its partitions
	 * to any job. It sorts after all start times.
	 */
	public static final String NO_JOB = "none";

	private String job = "";

	/**
	 * Creates an assignor; called by Kafka.
	 */
	public OldestJobAssignor() {
	}

	@Override
	public void configure(Map<String, ?> configs) {
		Object configured = configs.get(JOB);
		this.job = (configured != null) ? configured.toString() : "";
	}

	@Override
	public String name() {
		return "queue-oldest-job";
	}

	@Override
	public List<RebalanceProtocol> supportedProtocols() {
		// A member without a job is eager. It releases its partitions before each
		// rebalance, so it never wins as their current owner.
		return List.of(this.job.equals(NO_JOB) ? RebalanceProtocol.EAGER : RebalanceProtocol.COOPERATIVE);
	}

	@Override
	public ByteBuffer subscriptionUserData(Set<String> topics) {
		return ByteBuffer.wrap(this.job.getBytes(StandardCharsets.UTF_8));
	}

	@Override
	public GroupAssignment assign(Cluster metadata, GroupSubscription groupSubscription) {
		Map<String, Subscription> members = groupSubscription.groupSubscription();
		Map<String, Assignment> assignments = new HashMap<>();
		members.forEach((id, member) -> assignments.put(id,
				new Assignment(member.topics()
					.stream()
					.filter((topic) -> ownerOf(topic, members).equals(id))
					.flatMap((topic) -> metadata.partitionsForTopic(topic).stream())
					.map((partition) -> new TopicPartition(partition.topic(), partition.partition()))
					.toList())));
		return new GroupAssignment(assignments);
	}

	/**
	 * Chooses the subscriber with the lowest rank: a current owner first, then by start
	 * time, then by member id.
	 */
	private static String ownerOf(String topic, Map<String, Subscription> members) {
		return members.entrySet()
			.stream()
			.filter((member) -> member.getValue().topics().contains(topic))
			.min(Comparator.comparing((member) -> rankOf(member.getValue(), topic) + " " + member.getKey()))
			.orElseThrow()
			.getKey();
	}

	private static String rankOf(Subscription member, String topic) {
		boolean owns = member.ownedPartitions().stream().anyMatch((owned) -> owned.topic().equals(topic));
		ByteBuffer job = member.userData();
		return (owns ? "0 " : "1 ") + ((job != null) ? StandardCharsets.UTF_8.decode(job.duplicate()) : "");
	}

}
