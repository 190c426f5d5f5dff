package io.queuestarter.internal.control.topics;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * The progress of a consumer group in one partition, as the broker knows it.
 *
 * @param partition number of the partition
 * @param reader client id and host of the consumer that reads it, or {@code null} if none
 * does
 * @param committed committed offset, -1 if there is none
 * @param end end offset
 * @param finished number of settled records above the committed offset, which the commit
 * metadata lists
 */
public record GroupPartition(String topic, int partition, @Nullable String reader, long committed, long end,
		long finished) {

	/**
	 * Asks the broker how far a group has read its partitions, and who reads them.
	 * @param sourceBySidePartition for each side and schedule partition, the source
	 * partition whose owner reads it
	 * @return all existing partitions that are assigned or have a committed offset
	 */
	public static List<GroupPartition> all(KafkaCluster cluster, String group,
			Map<TopicPartition, TopicPartition> sourceBySidePartition) {
		Map<TopicPartition, MemberDescription> readers = new HashMap<>();
		cluster.groups()
			.members(group)
			.forEach((member) -> member.assignment().topicPartitions().forEach((read) -> readers.put(read, member)));
		sourceBySidePartition
			.forEach((partition, source) -> readers.computeIfAbsent(partition, (key) -> readers.get(source)));
		Map<TopicPartition, OffsetAndMetadata> commits = cluster.groups().commits(group);
		Set<String> topics = Stream.of(readers, commits)
			.flatMap((known) -> known.keySet().stream())
			.map(TopicPartition::topic)
			.collect(Collectors.toSet());
		List<TopicPartition> partitions = new ArrayList<>(cluster.topics().partitions(topics));
		partitions.removeIf((partition) -> !readers.containsKey(partition) && !commits.containsKey(partition));
		partitions.sort(TopicState.PARTITION_ORDER);
		Map<TopicPartition, Long> ends = cluster.topics().offsets(partitions, OffsetSpec.latest());
		return partitions.stream()
			.map((partition) -> of(partition, readers.get(partition), commits.get(partition),
					ends.getOrDefault(partition, -1L)))
			.toList();
	}

	private static GroupPartition of(TopicPartition partition, @Nullable MemberDescription member,
			@Nullable OffsetAndMetadata commit, long end) {
		long finished = (commit != null) ? AckedSetCodec.decode(commit.offset(), commit.metadata())
			.map((set) -> Math.max(0, set.below(end).settled().count() - set.recordsInBacklogs()))
			.orElse(0L) : 0;
		return new GroupPartition(partition.topic(), partition.partition(),
				(member != null) ? member.clientId() + " at " + member.host().replaceFirst("^/", "") : null,
				(commit != null) ? commit.offset() : -1, end, finished);
	}

}
