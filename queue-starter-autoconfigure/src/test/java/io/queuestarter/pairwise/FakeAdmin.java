package io.queuestarter.pairwise;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ConsumerGroupListing;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DeleteConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsResult;
import org.apache.kafka.clients.admin.DescribeLogDirsResult;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTopicsResult;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.MemberAssignment;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.admin.internals.CoordinatorKey;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ConsumerGroupState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.protocol.Errors;
import org.springframework.beans.BeanUtils;
import org.springframework.test.util.ReflectionTestUtils;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Answers administrative requests to a {@link FakeKafka} at once. It allows everything,
 * and deletes no record.
 *
 * @param kafka the cluster
 * @param isCutOff whether all requests time out
 */
@SuppressWarnings({ "deprecation", "removal", "unchecked" })
record FakeAdmin(FakeKafka kafka, BooleanSupplier isCutOff) implements InvocationHandler {

	private static final Node BROKER = new Node(1, "broker", 9092);

	static final Map<String, String> DEFAULTS = Map.of("cleanup.policy", "delete", "retention.ms", "604800000",
			"retention.bytes", "-1", "delete.retention.ms", "86400000");

	@Override
	public Object invoke(Object proxy, Method method, Object[] args) {
		Object first = args[0];
		return switch (method.getName()) {
			case "describeCluster" ->
				result(DescribeClusterResult.class, null, null, answer(() -> this.kafka.clusterId), null);
			case "listTopics" -> result(ListTopicsResult.class, answer(this::listTopics));
			case "describeTopics" -> (first instanceof TopicCollection.TopicIdCollection ids)
					? result(DescribeTopicsResult.class, each(ids.topicIds(), (id) -> describe(nameOf(id))), null)
					: result(DescribeTopicsResult.class, null, each((Collection<String>) first, this::describe));
			case "describeConfigs" ->
				result(DescribeConfigsResult.class, each((Collection<ConfigResource>) first, this::config));
			case "createTopics" -> result(CreateTopicsResult.class,
					((Collection<NewTopic>) first).stream()
						.collect(Collectors.toMap(NewTopic::name,
								(topic) -> answer(() -> create(topic, (CreateTopicsOptions) args[1])))));
			case "listOffsets" -> offsets((Map<TopicPartition, OffsetSpec>) first);
			case "describeLogDirs" -> result(DescribeLogDirsResult.class, Map.of(BROKER.id(), answer(this::sizes)));
			case "listConsumerGroups" ->
				result(ListConsumerGroupsResult.class, KafkaFuture.completedFuture(listGroups()));
			case "describeConsumerGroups" ->
				new DescribeConsumerGroupsResult(each((Collection<String>) first, this::group));
			case "listConsumerGroupOffsets" -> result(ListConsumerGroupOffsetsResult.class, each(
					((Map<String, ?>) first).keySet().stream().map(CoordinatorKey::byGroupId).toList(), this::commits));
			case "alterConsumerGroupOffsets" -> result(AlterConsumerGroupOffsetsResult.class,
					answer(() -> commit((String) first, (Map<TopicPartition, OffsetAndMetadata>) args[1])));
			case "deleteConsumerGroupOffsets" -> result(DeleteConsumerGroupOffsetsResult.class,
					answer(() -> deleteCommits((String) first, (Set<TopicPartition>) args[1])), args[1]);
			case "close" -> null;
			default -> throw new UnsupportedOperationException(method.getName());
		};
	}

	private Map<String, TopicListing> listTopics() {
		Map<String, TopicListing> topics = new HashMap<>();
		this.kafka.ids.forEach((name, id) -> topics.put(name, new TopicListing(name, id, false)));
		return topics;
	}

	private String nameOf(Uuid id) {
		return this.kafka.ids.keySet()
			.stream()
			.filter((name) -> this.kafka.ids.get(name).equals(id))
			.findAny()
			.orElseThrow(Errors.UNKNOWN_TOPIC_ID::exception);
	}

	private TopicDescription describe(String topic) {
		require(this.kafka.ids.containsKey(topic), Errors.UNKNOWN_TOPIC_OR_PARTITION);
		List<TopicPartitionInfo> partitions = this.kafka.describe(topic)
			.stream()
			.map((partition) -> new TopicPartitionInfo(partition.partition(), partition.leader(), List.of(BROKER),
					this.kafka.lacksReplicas ? List.of() : List.of(BROKER)))
			.toList();
		return new TopicDescription(topic, false, partitions, this.kafka.grants.getOrDefault(topic, Set.of()),
				this.kafka.ids.get(topic));
	}

	private Config config(ConfigResource topic) {
		require(this.kafka.ids.containsKey(topic.name()), Errors.UNKNOWN_TOPIC_OR_PARTITION);
		require(this.kafka.configError == Errors.NONE, this.kafka.configError);
		Map<String, String> values = new HashMap<>(DEFAULTS);
		values.putAll(this.kafka.configs.getOrDefault(topic.name(), Map.of()));
		return new Config(
				values.entrySet().stream().map((entry) -> new ConfigEntry(entry.getKey(), entry.getValue())).toList());
	}

	private Object create(NewTopic topic, CreateTopicsOptions options) {
		require(!this.kafka.isCreateDenied, Errors.TOPIC_AUTHORIZATION_FAILED);
		require(!this.kafka.ids.containsKey(topic.name()), Errors.TOPIC_ALREADY_EXISTS);
		if (options.shouldValidateOnly()) {
			return null;
		}
		this.kafka.create(topic.name(), topic.numPartitions());
		this.kafka.configs.put(topic.name(), topic.configs());
		return null;
	}

	private ListOffsetsResult offsets(Map<TopicPartition, OffsetSpec> specs) {
		return new ListOffsetsResult(each(specs.keySet(), (partition) -> {
			require(this.kafka.exists(partition), Errors.UNKNOWN_TOPIC_OR_PARTITION);
			require(!this.kafka.leaderless.contains(partition), Errors.REQUEST_TIMED_OUT);
			if (specs.get(partition) instanceof OffsetSpec.TimestampSpec spec) {
				long from = (long) ReflectionTestUtils.getField(spec, "timestamp");
				return this.kafka.log(partition)
					.stream()
					.filter((record) -> record.timestamp() >= from)
					.map((record) -> new ListOffsetsResult.ListOffsetsResultInfo(record.offset(), record.timestamp(),
							Optional.empty()))
					.findFirst()
					.orElse(new ListOffsetsResult.ListOffsetsResultInfo(-1, -1, Optional.empty()));
			}
			long offset = (specs.get(partition) instanceof OffsetSpec.EarliestSpec) ? 0
					: this.kafka.log(partition).size();
			long timestamp = (specs.get(partition) instanceof OffsetSpec.MaxTimestampSpec)
					? this.kafka.log(partition).stream().mapToLong(ConsumerRecord::timestamp).max().orElse(-1) : -1;
			return new ListOffsetsResult.ListOffsetsResultInfo(offset, timestamp, Optional.empty());
		}));
	}

	/** A topic with a {@code compression.type} takes a tenth of the space. */
	private Map<String, LogDirDescription> sizes() {
		require(this.kafka.revealsSizes, Errors.CLUSTER_AUTHORIZATION_FAILED);
		Map<TopicPartition, ReplicaInfo> replicas = new HashMap<>();
		for (String topic : this.kafka.ids.keySet()) {
			int ratio = this.kafka.configs.getOrDefault(topic, Map.of()).containsKey("compression.type") ? 10 : 1;
			this.kafka.partitions(topic)
				.forEach((partition) -> replicas.put(partition, new ReplicaInfo(
						this.kafka.log(partition).stream().mapToLong(FakeAdmin::sizeOf).sum() / ratio, 0, false)));
		}
		return Map.of("logs", new LogDirDescription(null, replicas));
	}

	/** The bytes of a record in a batch of its own, without its headers. */
	static long sizeOf(ConsumerRecord<byte[], byte[]> record) {
		return 68L + Math.max(0, record.serializedKeySize()) + Math.max(0, record.serializedValueSize());
	}

	/** Kafka lists errors among the groups. */
	private List<?> listGroups() {
		return this.isCutOff.getAsBoolean() ? List.of(Errors.REQUEST_TIMED_OUT.exception())
				: this.kafka.groups.keySet().stream().map((name) -> new ConsumerGroupListing(name, false)).toList();
	}

	private ConsumerGroupDescription group(String name) {
		require(this.kafka.groups.containsKey(name), Errors.GROUP_ID_NOT_FOUND);
		List<MemberDescription> members = this.kafka.members.stream()
			.filter((member) -> name.equals(World.GROUP))
			.map(this::member)
			.toList();
		return new ConsumerGroupDescription(name, !name.equals(World.GROUP) || !this.kafka.hasHadMembers, members,
				"sticky",
				members.isEmpty() ? ConsumerGroupState.EMPTY
						: this.kafka.awaitsMember ? ConsumerGroupState.PREPARING_REBALANCE : ConsumerGroupState.STABLE,
				BROKER);
	}

	private MemberDescription member(FakeConsumer member) {
		Set<TopicPartition> owned = this.kafka.owners.keySet()
			.stream()
			.filter((partition) -> this.kafka.owners.get(partition) == member)
			.collect(Collectors.toSet());
		return new MemberDescription(member.toString(), member.toString(), member.toString(),
				new MemberAssignment(owned));
	}

	private Map<TopicPartition, OffsetAndMetadata> commits(CoordinatorKey group) {
		require(!group.idValue.equals(this.kafka.silentGroup), Errors.REQUEST_TIMED_OUT);
		require(!group.idValue.equals(this.kafka.deniedGroup), Errors.GROUP_AUTHORIZATION_FAILED);
		return OrderedCopy.of(this.kafka.groups.getOrDefault(group.idValue, Map.of()));
	}

	private Map<TopicPartition, Errors> commit(String group, Map<TopicPartition, OffsetAndMetadata> commits) {
		require(!group.equals(World.GROUP) || this.kafka.members.isEmpty(), Errors.UNKNOWN_MEMBER_ID);
		Map<TopicPartition, Errors> errors = new HashMap<>();
		commits.forEach((partition, commit) -> {
			errors.put(partition, !this.kafka.exists(partition) ? Errors.UNKNOWN_TOPIC_OR_PARTITION
					: !this.kafka.allows(commit) ? Errors.OFFSET_METADATA_TOO_LARGE : Errors.NONE);
			if (errors.get(partition) == Errors.NONE) {
				this.kafka.groups.computeIfAbsent(group, (name) -> new HashMap<>()).put(partition, commit);
			}
		});
		return errors;
	}

	private Map<TopicPartition, Errors> deleteCommits(String group, Set<TopicPartition> partitions) {
		require(this.kafka.groups.containsKey(group), Errors.GROUP_ID_NOT_FOUND);
		this.kafka.groups.get(group).keySet().removeAll(partitions);
		return partitions.stream().collect(Collectors.toMap(Function.identity(), (partition) -> Errors.NONE));
	}

	private static void require(boolean holds, Errors otherwise) {
		if (!holds) {
			throw otherwise.exception();
		}
	}

	private <K, V> Map<K, KafkaFuture<V>> each(Collection<K> keys, Function<K, V> value) {
		Map<K, KafkaFuture<V>> answers = new HashMap<>();
		keys.forEach((key) -> answers.put(key, answer(() -> value.apply(key))));
		return answers;
	}

	private <V> KafkaFuture<V> answer(Supplier<V> value) {
		KafkaFutureImpl<V> answer = new KafkaFutureImpl<>();
		try {
			require(!this.isCutOff.getAsBoolean(), Errors.REQUEST_TIMED_OUT);
			answer.complete(value.get());
		}
		catch (ApiException ex) {
			answer.completeExceptionally(ex);
		}
		return answer;
	}

	/** Most of Kafka's results have no public constructor. */
	private static Object result(Class<?> type, Object... parts) {
		Constructor<?> constructor = Stream.of(type.getDeclaredConstructors())
			.filter((each) -> each.getParameterCount() == parts.length)
			.findAny()
			.orElseThrow();
		return BeanUtils.instantiateClass(constructor, parts);
	}

}
