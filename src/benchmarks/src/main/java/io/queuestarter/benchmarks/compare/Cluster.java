package io.queuestarter.benchmarks.compare;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The broker, as the benchmark itself uses it.
 */
final class Cluster implements AutoCloseable {

	private final String address;

	private final Admin admin;

	Cluster(String address) {
		this.address = address;
		this.admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, address));
	}

	String address() {
		return this.address;
	}

	static byte[] key(int key) {
		return Integer.toString(key).getBytes(StandardCharsets.US_ASCII);
	}

	private static <T> T get(KafkaFuture<T> future) {
		try {
			return future.get();
		}
		catch (ExecutionException ex) {
			throw new IllegalStateException(ex.getCause());
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/**
	 * A producer with one request at a time: on a new topic the first ones may overtake
	 * each other, and it would repeat them until they expire.
	 */
	KafkaProducer<byte[], byte[]> producer() {
		return producer(64 * 1024);
	}

	KafkaProducer<byte[], byte[]> producer(int batchBytes) {
		return new KafkaProducer<>(Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, this.address,
				ProducerConfig.ACKS_CONFIG, "all", ProducerConfig.LINGER_MS_CONFIG, 0,
				ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1, ProducerConfig.BATCH_SIZE_CONFIG, batchBytes,
				ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 8 * 1024 * 1024), new ByteArraySerializer(),
				new ByteArraySerializer());
	}

	void create(String topic, int partitions) {
		get(this.admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1)
			.configs(Map.of("max.message.bytes", Integer.toString(8 * 1024 * 1024))))).all());
	}

	/** Creates a topic that holds the backlog of a scenario. */
	void create(String topic, Load load) {
		create(topic, load.partitions());
		if (!load.broker()) {
			return;
		}
		IntUnaryOperator keys = load.keys().byNumber();
		AtomicReference<Exception> failure = new AtomicReference<>();
		try (KafkaProducer<byte[], byte[]> producer = producer()) {
			for (int number = 0; number < load.backlog(); number++) {
				int key = keys.applyAsInt(number);
				int partition = (load.keys() == Keys.EVEN) ? load.partitionOf(number) : key % load.partitions();
				producer.send(new ProducerRecord<>(topic, partition, key(key), load.value(number)),
						(metadata, error) -> {
							if (error != null) {
								failure.set(error);
							}
						});
			}
		}
		if (failure.get() != null) {
			throw new IllegalStateException(failure.get());
		}
	}

	void delete(String topic) {
		get(this.admin.deleteTopics(List.of(topic)).all());
	}

	void deleteAll(Predicate<String> topics) {
		get(this.admin.deleteTopics(get(this.admin.listTopics().names()).stream().filter(topics).toList()).all());
	}

	/** Share groups read what is there, as the consumer groups do. */
	void readFromBeginning(String shareGroup) {
		configureGroup(shareGroup, Map.of("share.auto.offset.reset", "earliest"));
	}

	void configureGroup(String group, Map<String, String> settings) {
		List<AlterConfigOp> changes = settings.entrySet()
			.stream()
			.map((setting) -> new AlterConfigOp(new ConfigEntry(setting.getKey(), setting.getValue()),
					AlterConfigOp.OpType.SET))
			.toList();
		get(this.admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes))
			.all());
	}

	/** Number of a group's members that have partitions. */
	long busyMembers(String group) {
		try {
			return get(this.admin.describeConsumerGroups(List.of(group)).all()).values()
				.stream()
				.flatMap((description) -> description.members().stream())
				.filter((member) -> !member.assignment().topicPartitions().isEmpty())
				.count();
		}
		catch (IllegalStateException ex) {
			if (ex.getCause() instanceof GroupIdNotFoundException) {
				return 0;
			}
			throw ex;
		}
	}

	/** Number of records in a topic; 0 if it does not exist. */
	long size(String topic) {
		if (!get(this.admin.listTopics().names()).contains(topic)) {
			return 0;
		}
		Map<TopicPartition, OffsetSpec> ends = get(this.admin.describeTopics(List.of(topic)).allTopicNames()).values()
			.stream()
			.flatMap((description) -> description.partitions().stream())
			.collect(Collectors.toMap((info) -> new TopicPartition(topic, info.partition()),
					(info) -> OffsetSpec.latest()));
		return get(this.admin.listOffsets(ends).all()).values().stream().mapToLong((end) -> end.offset()).sum();
	}

	/** Sum of a group's offsets. */
	long committed(String group) {
		return get(this.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata()).values()
			.stream()
			.mapToLong((offset) -> (offset != null) ? offset.offset() : 0)
			.sum();
	}

	@Override
	public void close() {
		this.admin.close();
	}

}
