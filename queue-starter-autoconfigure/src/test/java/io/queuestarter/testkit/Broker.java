package io.queuestarter.testkit;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupListing;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The broker of this JVM's tests, and an administrator's view of it. Embedded, unless the
 * system property {@code test.broker} names another one.
 */
public final class Broker {

	private static final AtomicInteger TOPICS = new AtomicInteger();

	/** On a busy machine, a thousand partitions take minutes to create or delete. */
	private static final Duration PATIENCE = Duration.ofMinutes(5);

	private Broker() {
	}

	private static String start() {
		Map<String, String> properties = new HashMap<>();
		// Records of 1970 stay, unless a topic says otherwise.
		properties.put("log.retention.ms", "-1");
		properties.put("transaction.state.log.num.partitions", "4");
		properties.put("transaction.state.log.replication.factor", "1");
		properties.put("transaction.state.log.min.isr", "1");
		properties.put("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500");
		// Each round of the cleaner visits the partitions of all tests so far.
		properties.put("log.cleaner.backoff.ms", "2000");
		properties.put("group.consumer.heartbeat.interval.ms", "200");
		properties.put("group.consumer.min.heartbeat.interval.ms", "100");
		// Lets groups choose; what they get without a choice stays as it is.
		properties.put("group.consumer.min.session.timeout.ms", "1000");
		String other = System.getProperty("test.broker", "");
		return other.isEmpty() ? embedded(properties) : process(Path.of(other), properties);
	}

	private static String embedded(Map<String, String> properties) {
		InProcessBroker broker = InProcessBroker.with(properties);
		Runtime.getRuntime().addShutdownHook(new Thread(broker::close));
		return broker.bootstrap();
	}

	/** Another version of Kafka, in a JVM of its own; a file has its class path. */
	private static String process(Path classPath, Map<String, String> properties) {
		try {
			Path folder = Files.createTempDirectory("broker");
			String ours = Path.of(Broker.class.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
			BrokerProcess broker = BrokerProcess.start(folder,
					Files.readString(classPath).trim() + File.pathSeparator + ours, properties);
			Runtime.getRuntime().addShutdownHook(new Thread(() -> {
				broker.close();
				FileSystemUtils.deleteRecursively(folder.toFile());
			}));
			broker.createTopic("first", 1);
			return broker.bootstrap();
		}
		catch (IOException | URISyntaxException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Address of the broker. */
	public static String bootstrap() {
		requireTag();
		return Running.BOOTSTRAP;
	}

	/** Whether groups may choose the consumer protocol, as from Kafka 4.0 on. */
	public static boolean hasConsumerProtocol() {
		return await(Running.ADMIN.describeFeatures().featureMetadata()).finalizedFeatures()
			.containsKey("group.version");
	}

	/** Client of an administrator. */
	public static Admin admin() {
		return Running.ADMIN;
	}

	/** The broker as a queue with these listener properties connects to it. */
	public static KafkaCluster cluster(Map<String, String> properties) {
		return Running.CLUSTERS.of(properties);
	}

	/** Creates a topic of a name not used before. */
	public static String newTopic(String name, int partitions) {
		return newTopic(name, partitions, Map.of());
	}

	/** Creates a topic of a name not used before. */
	public static String newTopic(String name, int partitions, Map<String, String> config) {
		String topic = name + "-" + TOPICS.incrementAndGet();
		createTopic(topic, partitions, config);
		return topic;
	}

	/** Creates a topic. */
	public static void createTopic(String topic, int partitions, Map<String, String> config) {
		requireTag();
		await(Running.ADMIN.createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(config))).all());
		awaitLeaders(topic, partitions);
	}

	/** What sets configuration of a topic. */
	public static Map<ConfigResource, Collection<AlterConfigOp>> topicConfig(String topic, Map<String, String> config) {
		return Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic),
				config.entrySet()
					.stream()
					.map((entry) -> new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()),
							AlterConfigOp.OpType.SET))
					.toList());
	}

	/**
	 * Waits until the broker serves all partitions, which is later than the controller
	 * names their leaders.
	 */
	public static void awaitLeaders(String topic, int partitions) {
		Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
		for (int partition = 0; partition < partitions; partition++) {
			ends.put(new TopicPartition(topic, partition), OffsetSpec.latest());
		}
		QueueApp.eventually()
			.atMost(PATIENCE)
			.ignoreExceptions()
			.until(() -> await(Running.ADMIN.listOffsets(ends).all()).size() == partitions);
	}

	/** Adds partitions to a topic. */
	public static void growTopic(String topic, int partitions) {
		await(Running.ADMIN.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions))).all());
		awaitLeaders(topic, partitions);
	}

	/** Deletes a topic and waits until the broker no longer knows it. */
	public static void deleteTopic(String topic) {
		await(Running.ADMIN.deleteTopics(List.of(topic)).all());
		QueueApp.eventually().atMost(PATIENCE).until(() -> partitionsOf(topic) == 0);
	}

	/** Number of partitions of a topic, or 0 if it does not exist. */
	public static int partitionsOf(String topic) {
		try {
			return await(Running.ADMIN.describeTopics(List.of(topic)).topicNameValues().values().iterator().next())
				.partitions()
				.size();
		}
		catch (IllegalStateException ex) {
			if (ex.getCause() != null && ex.getCause().getCause() instanceof UnknownTopicOrPartitionException) {
				return 0;
			}
			throw ex;
		}
	}

	/** Sends one record of text and waits for the broker. */
	public static RecordMetadata send(String topic, @Nullable String key, @Nullable String value) {
		return send(new ProducerRecord<>(topic, null, bytes(key), bytes(value)));
	}

	/** Sends one record and waits for the broker. */
	public static RecordMetadata send(ProducerRecord<byte[], byte[]> record) {
		return await(Running.PRODUCER.send(record));
	}

	/**
	 * Sends values "0" to "count - 1", to partitions in turn, and waits for the broker.
	 */
	public static void sendNumbers(String topic, int partitions, int count) {
		sendAll(IntStream.range(0, count)
			.mapToObj((i) -> new ProducerRecord<>(topic, i % partitions, null, bytes(Integer.toString(i)))));
	}

	/** Sends many records and waits for the broker. */
	public static void sendAll(Stream<ProducerRecord<byte[], byte[]>> records) {
		List<Future<RecordMetadata>> sends = new ArrayList<>();
		records.forEach((record) -> sends.add(Running.PRODUCER.send(record)));
		Running.PRODUCER.flush();
		sends.forEach(Broker::await);
	}

	/** Text as bytes. */
	public static byte @Nullable [] bytes(@Nullable String text) {
		return (text != null) ? text.getBytes(StandardCharsets.UTF_8) : null;
	}

	/** What a group has committed for a partition, or null. */
	public static @Nullable OffsetAndMetadata committed(String group, String topic, int partition) {
		return await(Running.ADMIN.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
			.get(new TopicPartition(topic, partition));
	}

	/** Offset that a group has committed for a partition, or -1. */
	public static long committedOffset(String group, String topic, int partition) {
		OffsetAndMetadata committed = committed(group, topic, partition);
		return (committed != null) ? committed.offset() : -1;
	}

	/** Sum of the offsets that a group has committed for all partitions of a topic. */
	public static long committedSum(String group, String topic) {
		return await(Running.ADMIN.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata()).entrySet()
			.stream()
			.filter((entry) -> entry.getKey().topic().equals(topic))
			.mapToLong((entry) -> entry.getValue().offset())
			.sum();
	}

	/** The lag of each commit of a group, as kafka-consumer-groups.sh shows it. */
	public static Map<TopicPartition, Long> lag(Admin admin, String group) {
		Map<TopicPartition, Long> lag = new HashMap<>();
		await(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
			.forEach((partition, commit) -> lag.put(partition,
					await(admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition)).offset()
							- commit.offset()));
		return lag;
	}

	/** Ids of the groups that begin so. */
	@SuppressWarnings("deprecation")
	public static List<String> groups(String prefix) {
		return await(Running.ADMIN.listConsumerGroups().all()).stream()
			.map(ConsumerGroupListing::groupId)
			.filter((group) -> group.startsWith(prefix))
			.sorted()
			.toList();
	}

	/** End of the log of a partition. */
	public static long end(TopicPartition partition) {
		return await(Running.ADMIN.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition))
			.offset();
	}

	/** All records of a topic, up to its end at the time of the call. */
	public static List<ConsumerRecord<byte[], byte[]>> records(String topic) {
		return records(bootstrap(), topic);
	}

	/** The records of a dead-letter topic, without the notes. */
	public static List<ConsumerRecord<byte[], byte[]>> letters(String topic) {
		return letters(bootstrap(), topic);
	}

	/** The records of a dead-letter topic on the given broker, without the notes. */
	public static List<ConsumerRecord<byte[], byte[]>> letters(String bootstrap, String topic) {
		return records(bootstrap, topic).stream().filter((record) -> !new DeadLetter(record).isNote()).toList();
	}

	/** All records of a topic on the given broker, up to its current end. */
	public static List<ConsumerRecord<byte[], byte[]>> records(String bootstrap, String topic) {
		Map<String, Object> config = new HashMap<>();
		config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
		// A consumer that closes waits for its last fetch.
		config.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10);
		try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(),
				new ByteArrayDeserializer())) {
			Collection<TopicPartition> partitions = consumer.partitionsFor(topic)
				.stream()
				.map((info) -> new TopicPartition(topic, info.partition()))
				.toList();
			consumer.assign(partitions);
			consumer.seekToBeginning(partitions);
			Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
			List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
			while (ends.entrySet().stream().anyMatch((end) -> consumer.position(end.getKey()) < end.getValue())) {
				consumer.poll(Duration.ofMillis(100)).forEach(records::add);
			}
			return records;
		}
	}

	/** Waits for an answer of the broker. */
	public static <T> T await(Future<T> future) {
		try {
			return future.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
		}
		catch (InterruptedException | ExecutionException | TimeoutException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Keeps {@code mvn verify} short. */
	private static void requireTag() {
		Assert.state(
				!System.getProperty("test.excluded", "").contains("broker") || StackWalker.getInstance()
					.walk((frames) -> frames.anyMatch((frame) -> frame.getClassName().contains(".mainjob."))),
				"A test with a broker needs @Tag(\"broker\") or @Tag(\"slow\")");
	}

	/** Started on first use. */
	private static final class Running {

		static final String BOOTSTRAP = start();

		static final Admin ADMIN = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, BOOTSTRAP,
				AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) PATIENCE.toMillis()));

		static final Clusters CLUSTERS = new Clusters(
				() -> Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, BOOTSTRAP), Map::of,
				new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM));

		static final KafkaProducer<byte[], byte[]> PRODUCER = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, BOOTSTRAP, ProducerConfig.LINGER_MS_CONFIG, 0),
				new ByteArraySerializer(), new ByteArraySerializer());

	}

}
