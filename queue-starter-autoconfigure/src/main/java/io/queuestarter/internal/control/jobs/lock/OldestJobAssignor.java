package io.queuestarter.internal.control.jobs.lock;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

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
		Map<String, List<TopicPartition>> given = new HashMap<>();
		members.keySet().forEach((member) -> given.put(member, new ArrayList<>()));
		members.values().stream().flatMap((member) -> member.topics().stream()).distinct().forEach((topic) -> {
			String owner = ownerOf(topic, members);
			List<PartitionInfo> partitions = metadata.partitionsForTopic(topic);
			for (PartitionInfo partition : partitions) {
				given.computeIfAbsent(owner, (member) -> new ArrayList<>())
					.add(new TopicPartition(topic, partition.partition()));
			}
		});
		Map<String, Assignment> assignments = new HashMap<>();
		given.forEach((member, partitions) -> assignments.put(member, new Assignment(partitions)));
		return new GroupAssignment(assignments);
	}

	/**
	 * Chooses the subscriber with the lowest rank: a current owner first, then by start
	 * time, then by member id.
	 */
	private static String ownerOf(String topic, Map<String, Subscription> members) {
		String owner = null;
		String lowestRank = "";
		for (Map.Entry<String, Subscription> entry : members.entrySet()) {
			Subscription member = entry.getValue();
			if (member.topics().contains(topic)) {
				boolean owns = member.ownedPartitions().stream().anyMatch((owned) -> owned.topic().equals(topic));
				String rank = (owns ? "0 " : "1 ") + text(member.userData()) + " " + entry.getKey();
				if (owner == null || rank.compareTo(lowestRank) < 0) {
					owner = entry.getKey();
					lowestRank = rank;
				}
			}
		}
		return String.valueOf(owner);
	}

	private static String text(@Nullable ByteBuffer data) {
		return (data != null) ? StandardCharsets.UTF_8.decode(data.duplicate()).toString() : "";
	}

}
