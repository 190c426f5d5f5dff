package io.queuestarter.internal.base.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster says about a topic: it exists, it does not exist, or it is denied,
 * which means that the application lacks the permission to describe it.
 *
 * @param description its description, or {@code null} if it is absent or denied
 * @param allowed operations that the application may use on an existing topic
 */
public record TopicState(String name, @Nullable TopicDescription description, boolean isDenied,
		Set<AclOperation> allowed) {

	/**
	 * Maximum length of a topic name.
	 */
	public static final int MAX_NAME_LENGTH = 249;

	/** Sorts partitions by the name of their topic, and then by their number. */
	public static final Comparator<TopicPartition> PARTITION_ORDER = Comparator.comparing(TopicPartition::topic)
		.thenComparingInt(TopicPartition::partition);

	static TopicState of(TopicDescription topic) {
		// Some clusters do not list the allowed operations. Then assume all, because
		// only a request shows what is allowed.
		Set<AclOperation> listed = topic.authorizedOperations();
		return new TopicState(topic.name(), topic, false,
				(listed == null || listed.isEmpty()) ? EnumSet.allOf(AclOperation.class) : listed);
	}

	static TopicState absent(String name) {
		return new TopicState(name, null, false, Set.of());
	}

	static TopicState denied(String name) {
		return new TopicState(name, null, true, Set.of());
	}

	/**
	 * Whether the topic exists.
	 * @return {@code false} only if the cluster says so
	 * @throws ClusterException if the topic is denied
	 */
	public boolean exists() {
		if (this.isDenied) {
			throw denial("READ or WRITE");
		}
		return this.description != null;
	}

	/**
	 * Whether the cluster says that the topic does not exist. A denied topic may exist.
	 */
	public boolean isAbsent() {
		return !this.isDenied && this.description == null;
	}

	/** Whether the topic exists and the application has a permission for it. */
	public boolean allows(AclOperation operation) {
		return this.allowed.contains(operation);
	}

	/**
	 * Requires a permission, unless the topic is known to be absent.
	 * @throws ClusterException if the permission is missing
	 */
	public void require(AclOperation operation) {
		if (this.isDenied || (this.description != null && !allows(operation))) {
			throw denial(operation.name());
		}
	}

	private ClusterException denial(String operation) {
		return new ClusterException("use topic '" + this.name + "'",
				new TopicAuthorizationException("Grant this application " + operation + " on the topic"));
	}

	/**
	 * Id of the topic, which changes if it is deleted and created again.
	 * @return the id, or {@code null} if the topic does not exist
	 * @throws ClusterException if the topic is denied
	 */
	public @Nullable Uuid id() {
		return exists() ? Objects.requireNonNull(this.description).topicId() : null;
	}

	/**
	 * Returns what distinguishes a topic from a recreated or mirrored one: its id, or its
	 * name if the cluster has no topic ids.
	 */
	public static String identity(TopicDescription topic) {
		return identity(topic.topicId(), topic.name());
	}

	public static String identity(Uuid id, String name) {
		return Uuid.ZERO_UUID.equals(id) ? name : id.toString();
	}

	/** Returns the id of this topic as text, or its name if no id is known. */
	public String identity() {
		return (this.description != null) ? identity(this.description) : this.name;
	}

	/**
	 * Partitions of the topic.
	 * @return the partitions; none if it does not exist
	 * @throws ClusterException if the topic is denied
	 */
	public List<TopicPartition> partitions() {
		return partitionInfos().stream()
			.map((partition) -> new TopicPartition(this.name, partition.partition()))
			.toList();
	}

	/** The partitions of those topics that exist and are not denied. */
	public static List<TopicPartition> visiblePartitionsOf(Collection<TopicState> topics) {
		return topics.stream()
			.filter((topic) -> !topic.isDenied)
			.flatMap((topic) -> topic.partitions().stream())
			.toList();
	}

	List<TopicPartitionInfo> partitionInfos() {
		return exists() ? Objects.requireNonNull(this.description).partitions() : List.of();
	}

	/**
	 * Returns the replication factor. It takes the minimum over all partitions, because a
	 * partition has extra replicas while it is reassigned.
	 */
	int replicas() {
		return partitionInfos().stream().mapToInt((partition) -> partition.replicas().size()).min().orElse(0);
	}

	/**
	 * Combines this state with what the user of the application's producers sees, and
	 * adds that user's permission to write. Nothing changes if that user is denied, or
	 * sees a topic with another id.
	 */
	TopicState with(TopicState writer) {
		if (writer.isDenied || (!this.isDenied && !Objects.equals(id(), writer.id()))) {
			return this;
		}
		Set<AclOperation> both = new HashSet<>(this.allowed);
		if (writer.allows(AclOperation.WRITE)) {
			both.add(AclOperation.WRITE);
		}
		return new TopicState(this.name, writer.description, false, both);
	}

	/** Replaces each character that Kafka does not allow in a topic name with '_'. */
	public static String toLegalName(String text) {
		return text.replaceAll("[^a-zA-Z0-9._-]", "_");
	}

	/**
	 * Whether a text has only the characters and the length that a topic name may have.
	 */
	public static boolean isLegalName(String text) {
		return text.matches("[a-zA-Z0-9._-]{1," + MAX_NAME_LENGTH + "}");
	}

}
