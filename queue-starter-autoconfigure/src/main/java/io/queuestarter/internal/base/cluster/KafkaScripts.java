package io.queuestarter.internal.base.cluster;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.springframework.util.StringUtils;

/**
 * Builds the text of shell commands such as {@code kafka-topics.sh --create}, so that a
 * message can show operators how to repair a problem. It runs nothing.
 *
 * @param server a bootstrap server
 */
public record KafkaScripts(String server) {

	/**
	 * Maximum number of partitions in one reassignment, to keep it readable. Once these
	 * are repaired, the next message lists the next partitions.
	 */
	private static final int MAX_PARTITIONS = 50;

	/**
	 * Command that grants permissions on a topic or group. It reads the user from {@code
	 * $PRINCIPAL}.
	 */
	public String grant(ResourceType type, String name, Collection<AclOperation> operations) {
		return script("acls") + " --add --allow-principal \"$PRINCIPAL\""
				+ operations.stream()
					.map((operation) -> " --operation " + name(operation))
					.collect(Collectors.joining())
				+ " --" + type.name().toLowerCase(Locale.ROOT) + " " + quoted(name);
	}

	private static String name(AclOperation operation) {
		return Stream.of(operation.name().toLowerCase(Locale.ROOT).split("_"))
			.map(StringUtils::capitalize)
			.collect(Collectors.joining());
	}

	/** Command that creates a topic with one combination of {@link TopicChoices}. */
	public String create(String topic, int partitions, Map<String, String> choice) {
		Map<String, String> settings = new TreeMap<>(choice);
		String replicas = settings.remove(TopicChoices.REPLICAS);
		return script("topics") + " --create --topic " + quoted(topic) + " --partitions " + partitions
				+ ((replicas != null) ? " --replication-factor " + replicas : "") + " --config "
				+ join(settings, " --config ");
	}

	/**
	 * Command that adds partitions to a topic.
	 * @param partitions number of partitions afterwards
	 */
	public String addPartitions(String topic, int partitions) {
		return script("topics") + " --alter --topic " + topic + " --partitions " + partitions;
	}

	/** Command that deletes commits. */
	public String deleteOffsets(String group, String topic, Collection<Integer> partitions) {
		return script("consumer-groups") + " --delete-offsets --group " + quoted(group) + " --topic " + topic + ":"
				+ partitions.stream().map(String::valueOf).collect(Collectors.joining(","));
	}

	/** Command that sets the offsets of a group without members to the end of a topic. */
	public String resetToEnd(String group, String topic) {
		return script("consumer-groups") + " --reset-offsets --to-latest --execute --group " + quoted(group)
				+ " --topic " + topic;
	}

	/** Command that deletes a topic. */
	public String delete(String topic) {
		// Dots are escaped, because the script takes a regular expression.
		return script("topics") + " --delete --topic " + quoted(topic.replace(".", "\\."));
	}

	/** Command that changes settings of a topic. */
	public String configure(String topic, Map<String, String> settings) {
		return script("configs") + " --alter --entity-type topics --entity-name " + topic + " --add-config "
				+ join(settings, ",");
	}

	/**
	 * Commands that give a topic as many replicas as its source. Each partition keeps its
	 * replicas, and gains brokers of a source partition.
	 */
	String addReplicas(TopicState topic, TopicState source) {
		int wanted = source.replicas();
		String partitions = topic.partitionInfos()
			.stream()
			.filter((partition) -> partition.replicas().size() < wanted)
			.limit(MAX_PARTITIONS)
			.map((partition) -> {
				TopicPartitionInfo sourcePartition = source.partitionInfos()
					.get(partition.partition() % source.partitionInfos().size());
				List<Integer> brokers = Stream
					.concat(partition.replicas().stream(), sourcePartition.replicas().stream())
					.map(Node::id)
					.distinct()
					.limit(wanted)
					.toList();
				return "{\"topic\":\"" + topic.name() + "\",\"partition\":" + partition.partition() + ",\"replicas\":"
						+ brokers + "}";
			})
			.collect(Collectors.joining(","));
		return "echo '{\"version\":1,\"partitions\":[" + partitions + "]}' > replicas.json\n"
				+ script("reassign-partitions") + " --execute --additional --reassignment-json-file replicas.json";
	}

	private String script(String name) {
		return "kafka-" + name + ".sh --bootstrap-server " + quoted(this.server) + " --command-config admin.properties";
	}

	private static String join(Map<String, String> settings, String separator) {
		return settings.entrySet()
			.stream()
			.map((setting) -> setting.getKey() + "=" + setting.getValue())
			.collect(Collectors.joining(separator));
	}

	private static String quoted(String text) {
		return text.matches("[\\w.:/-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
	}

}
