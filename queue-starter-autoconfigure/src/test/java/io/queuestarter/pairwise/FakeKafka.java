package io.queuestarter.pairwise;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * A cluster in memory. One of its groups has members; like Kafka's sticky assignors, it
 * balances the number of partitions over all subscribed topics.
 * {@link KafkaContractTests} holds it to a real broker.
 */
final class FakeKafka {

	final Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();

	/** The commits of all groups; those above are of the one with members. */
	final Map<String, Map<TopicPartition, OffsetAndMetadata>> groups = new HashMap<>(Map.of(World.GROUP, this.commits));

	final Map<String, Uuid> ids = new TreeMap<>();

	/** The settings that were chosen for each topic. */
	final Map<String, Map<String, String>> configs = new HashMap<>();

	/** The answer to each request for the settings of a topic. */
	Errors configError = Errors.NONE;

	/** Number of offsets that all consumers have polled. */
	long polled;

	/** The brokers' {@code offset.metadata.max.bytes}. */
	int metadataLimit = 4096;

	/** Whether the sizes of partitions may be read. */
	boolean revealsSizes = true;

	final List<FakeConsumer> members = new ArrayList<>();

	/** The member that is to own a partition. */
	final Map<TopicPartition, FakeConsumer> targets = new LinkedHashMap<>();

	/** The member that owns it, until that one has handed it over. */
	final Map<TopicPartition, FakeConsumer> owners = new HashMap<>();

	/** Topics that accept no write. */
	Predicate<String> refuses = (topic) -> false;

	/** The error with which a topic refuses one record, or null. */
	Function<ProducerRecord<byte[], byte[]>, Exception> refusal = (record) -> null;

	/** Topics that store a write, but do not acknowledge it for now. */
	Predicate<String> withholdsAnswers = (topic) -> false;

	/** Whether each partition shows too few replicas in sync. */
	boolean lacksReplicas;

	/** Whether a rebalance waits for a member, so that the others send no heartbeats. */
	boolean awaitsMember;

	/**
	 * Hears of a stored write that its producer has failed, and whether that was closed.
	 */
	BiConsumer<ConsumerRecord<byte[], byte[]>, Boolean> onUnknownOutcome = (record, isClosed) -> {
	};

	/** Whether consumers outside the group fail to poll. */
	boolean isFetchDenied;

	/** The operations that a description lists. Other topics list none, and allow all. */
	final Map<String, Set<AclOperation>> grants = new HashMap<>();

	/** Whether no further consumer can be created. */
	boolean isUnresolvable;

	/** Whether the application may create no topic. */
	boolean isCreateDenied;

	/** Whether a consumer has ever joined the group. */
	boolean hasHadMembers;

	/** A group whose commits cannot be read, or null. */
	String silentGroup;

	/** A group that the application may not read, or null. */
	String deniedGroup;

	String clusterId = "fake";

	/** Leader epoch of further records. */
	int epoch;

	/** Partitions whose end cannot be asked for. */
	final Set<TopicPartition> leaderless = new HashSet<>();

	/** Number of times that a member has gained or lost partitions. */
	int rebalances;

	java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> onAppend = (record) -> {
	};

	java.util.function.Consumer<Map<TopicPartition, OffsetAndMetadata>> onCommit = (offsets) -> {
	};

	/** Consumers that are open and are no members. */
	final List<FakeConsumer> readers = new ArrayList<>();

	/** Records that compaction has removed. */
	final Set<ConsumerRecord<byte[], byte[]>> removed = new HashSet<>();

	final FakeTier tier = new FakeTier();

	final TimeSource time;

	private final Map<String, List<List<ConsumerRecord<byte[], byte[]>>>> topics = new HashMap<>();

	private int createdTopics;

	/** Answers to writes, until {@link #answer()}. */
	final Deque<Runnable> answers = new ArrayDeque<>();

	FakeKafka(TimeSource time) {
		this.time = time;
	}

	void create(String topic, int partitions) {
		this.ids.computeIfAbsent(topic, (name) -> new Uuid(1, ++this.createdTopics));
		this.topics.computeIfAbsent(topic,
				(name) -> Stream.<List<ConsumerRecord<byte[], byte[]>>>generate(ArrayList::new)
					.limit(partitions)
					.toList());
	}

	/** Kafka also deletes the commits of the topic. */
	void delete(String topic) {
		Stream.of(this.topics, this.ids, this.configs).forEach((byTopic) -> byTopic.remove(topic));
		this.groups.values().forEach((group) -> group.keySet().removeIf((partition) -> !exists(partition)));
	}

	boolean allows(OffsetAndMetadata commit) {
		return commit.metadata().length() <= this.metadataLimit;
	}

	boolean exists(TopicPartition partition) {
		return partition.partition() < this.topics.getOrDefault(partition.topic(), List.of()).size();
	}

	List<TopicPartition> partitions(String topic) {
		TopicPartition[] partitions = new TopicPartition[this.topics.getOrDefault(topic, List.of()).size()];
		Arrays.setAll(partitions, (number) -> new TopicPartition(topic, number));
		return Arrays.asList(partitions);
	}

	List<ConsumerRecord<byte[], byte[]>> log(TopicPartition partition) {
		return exists(partition) ? this.topics.get(partition.topic()).get(partition.partition()) : List.of();
	}

	List<ConsumerRecord<byte[], byte[]>> records(String topic) {
		return this.topics.getOrDefault(topic, List.of()).stream().flatMap(List::stream).toList();
	}

	boolean isEmpty(String topic) {
		return this.topics.getOrDefault(topic, List.of()).stream().allMatch(List::isEmpty);
	}

	Consumer<byte[], byte[]> reader(Map<String, ?> properties) {
		if (this.isUnresolvable) {
			throw new KafkaException("Failed to construct kafka consumer");
		}
		FakeConsumer reader = new FakeConsumer(this, properties);
		this.readers.add(reader);
		return reader.proxy();
	}

	/**
	 * Records behind the commits, in all topics but those of dead letters and reports.
	 */
	long lag() {
		long lag = 0;
		for (String topic : this.topics.keySet()) {
			if (!topic.endsWith("-dlq") && !topic.equals(World.REPORTS)) {
				for (TopicPartition partition : partitions(topic)) {
					OffsetAndMetadata commit = this.commits.get(partition);
					lag += log(partition).size() - ((commit != null) ? commit.offset() : 0);
				}
			}
		}
		return lag;
	}

	private boolean setsTimestamps(String topic) {
		return "LogAppendTime".equals(this.configs.getOrDefault(topic, Map.of()).get("message.timestamp.type"));
	}

	/** From 4.0 on, a broker refuses timestamps that are over an hour ahead. */
	boolean accepts(String topic, long timestamp) {
		return setsTimestamps(topic) || timestamp <= this.time.now().plusSeconds(3_600).toEpochMilli();
	}

	ConsumerRecord<byte[], byte[]> append(ProducerRecord<byte[], byte[]> sent) {
		int partition = (sent.partition() != null) ? sent.partition()
				: Math.floorMod(Arrays.hashCode(sent.key()), partitions(sent.topic()).size());
		List<ConsumerRecord<byte[], byte[]>> log = log(new TopicPartition(sent.topic(), partition));
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(sent.topic(), partition, log.size(),
				(sent.timestamp() == null || setsTimestamps(sent.topic())) ? this.time.now().toEpochMilli()
						: sent.timestamp(),
				setsTimestamps(sent.topic()) ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
				(sent.key() != null) ? sent.key().length : -1, (sent.value() != null) ? sent.value().length : -1,
				sent.key(), sent.value(), new RecordHeaders(sent.headers().toArray()), Optional.of(this.epoch));
		log.add(record);
		this.onAppend.accept(record);
		return record;
	}

	/**
	 * A new leader lacks the end of a log. Kafka's client notices that by the leader
	 * epoch, and goes back.
	 */
	void truncate(TopicPartition partition, int end) {
		log(partition).subList(end, log(partition).size()).clear();
		this.epoch++;
		Stream.concat(this.members.stream(), this.readers.stream()).forEach((each) -> each.rewind(partition, end));
	}

	void answer() {
		for (int count = this.answers.size(); count > 0; count--) {
			this.answers.remove().run();
		}
	}

	List<PartitionInfo> describe(String topic) {
		return partitions(topic).stream()
			.map((partition) -> new PartitionInfo(topic, partition.partition(),
					this.leaderless.contains(partition) ? null : new Node(1, "broker", 9092), null, null))
			.toList();
	}

	/** The group notices that a member has left. */
	void remove(FakeConsumer member) {
		this.members.remove(member);
		this.owners.values().removeIf(member::equals);
		rebalance();
	}

	void rebalance() {
		this.hasHadMembers |= !this.members.isEmpty();
		this.targets.entrySet()
			.removeIf((target) -> !this.members.contains(target.getValue())
					|| !target.getValue().subscription.contains(target.getKey().topic()));
		List<TopicPartition> all = this.members.stream()
			.flatMap((member) -> member.subscription.stream())
			.distinct()
			.flatMap((topic) -> partitions(topic).stream())
			.toList();
		all.forEach((partition) -> this.targets.computeIfAbsent(partition, this::leastLoaded));
		boolean moved = true;
		while (moved) {
			moved = false;
			for (TopicPartition partition : all) {
				FakeConsumer least = leastLoaded(partition);
				if (load(this.targets.get(partition)) > load(least) + 1) {
					this.targets.put(partition, least);
					moved = true;
				}
			}
		}
	}

	private FakeConsumer leastLoaded(TopicPartition partition) {
		return this.members.stream()
			.filter((member) -> member.subscription.contains(partition.topic()))
			.min(Comparator.comparingInt(this::load))
			.orElseThrow();
	}

	private int load(FakeConsumer member) {
		return Collections.frequency(this.targets.values(), member);
	}

}
