package io.queuestarter.testkit;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Brokers that a test has for itself, since it cuts them off, stops them or guards them.
 */
public final class Cluster implements AutoCloseable {

	private static final int CONTROLLER_ID = 99;

	private final InProcessBroker controller;

	private final List<InProcessBroker> brokers = new ArrayList<>();

	private final List<BrokerProcess> processes = new ArrayList<>();

	private final String clusterId = Uuid.randomUuid().toString();

	private final Map<String, String> commonSettings;

	private final AtomicInteger topics = new AtomicInteger();

	/** The controller is a node of its own, so that tests can stop any broker. */
	private Cluster(int brokers, Map<String, String> config) {
		Map<String, String> properties = new HashMap<>(Map.of("offsets.topic.num.partitions", "2",
				"offsets.topic.replication.factor", Integer.toString(brokers), "default.replication.factor",
				Integer.toString(brokers), "transaction.state.log.num.partitions", "1"));
		// Members that are silent are soon thrown out.
		properties
			.putAll(Map.of("group.consumer.min.session.timeout.ms", "1000", "group.consumer.session.timeout.ms", "2000",
					"group.consumer.min.heartbeat.interval.ms", "100", "group.consumer.heartbeat.interval.ms", "300"));
		properties.putAll(config);
		this.commonSettings = properties;
		int quorum = BrokerSettings.freePort();
		properties.put("controller.quorum.voters", CONTROLLER_ID + "@localhost:" + quorum);
		Map<String, String> ofController = new HashMap<>(properties);
		ofController.remove("advertised.listeners");
		ofController.putAll(Map.of("node.id", Integer.toString(CONTROLLER_ID), "process.roles", "controller",
				"listeners", "CONTROLLER://localhost:" + quorum));
		this.controller = InProcessBroker.in(this.clusterId, quorum, ofController);
		for (int id = 0; id < brokers; id++) {
			int port = BrokerSettings.freePort();
			Map<String, String> own = new HashMap<>(properties);
			own.putAll(Map.of("node.id", Integer.toString(id), "process.roles", "broker"));
			for (String key : List.of("listeners", "advertised.listeners")) {
				own.merge(key, "PLAINTEXT://localhost:" + port, (relayed, plain) -> plain + "," + relayed);
			}
			this.brokers.add(InProcessBroker.in(this.clusterId, port, own));
		}
	}

	/** Starts brokers. */
	public static Cluster of(int brokers, Map<String, String> config) {
		return new Cluster(brokers, config);
	}

	/** Starts a broker that has a second listener, which is reached by a relay. */
	public static Cluster behind(Relay relay, String protocol, Map<String, String> config) {
		Map<String, String> listeners = new HashMap<>(config);
		int port = BrokerSettings.freePort();
		listeners.put("listeners", "RELAYED://localhost:" + port);
		listeners.put("advertised.listeners", "RELAYED://" + relay.bootstrap());
		listeners.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,RELAYED:" + protocol);
		relay.to(port);
		return new Cluster(1, listeners);
	}

	/**
	 * Adds a broker in a JVM of its own, which can be killed and frozen. It gets one more
	 * listener for each relay. A client that connects through the second relay of one
	 * broker is sent to the second relay of every other broker, too.
	 */
	public BrokerProcess addProcess(Path folder, List<Relay> relays) {
		int port = BrokerSettings.freePort();
		StringJoiner listeners = new StringJoiner(",").add("PLAINTEXT://localhost:" + port);
		StringJoiner advertised = new StringJoiner(",").merge(listeners);
		StringJoiner protocols = new StringJoiner(",").add("PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
		for (Relay relay : relays) {
			String name = "RELAYED" + relays.indexOf(relay);
			int relayedPort = BrokerSettings.freePort();
			relay.to(relayedPort);
			listeners.add(name + "://localhost:" + relayedPort);
			advertised.add(name + "://" + relay.bootstrap());
			protocols.add(name + ":PLAINTEXT");
		}
		Map<String, String> settings = new HashMap<>(this.commonSettings);
		settings.putAll(Map.of("node.id", Integer.toString(this.brokers.size() + this.processes.size()),
				"process.roles", "broker", "listeners", listeners.toString(), "advertised.listeners",
				advertised.toString(), "listener.security.protocol.map", protocols.toString()));
		BrokerProcess broker = BrokerProcess.in(this.clusterId, folder, port, settings);
		this.processes.add(broker);
		return broker;
	}

	/** Address of the brokers, past any relay. */
	public String bootstrap() {
		return Stream
			.concat(this.brokers.stream().map(InProcessBroker::bootstrap),
					this.processes.stream().map(BrokerProcess::bootstrap))
			.collect(Collectors.joining(","));
	}

	/**
	 * Asks as an administrator, past any relay. Each time with a new client: one that has
	 * seen brokers come and go may wait for one that has gone.
	 */
	public <T> T ask(Function<Admin, KafkaFuture<T>> question) {
		try (Admin admin = Admin.create(Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrap(),
				CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, 5000))) {
			return question.apply(admin).get(30, TimeUnit.SECONDS);
		}
		catch (InterruptedException | ExecutionException | TimeoutException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Stops a broker. */
	public void stop(int id) {
		this.brokers.get(id).stop();
	}

	/** Starts a broker again, on the port that it had. */
	public void start(int id) {
		this.brokers.get(id).start();
	}

	/**
	 * Creates a topic, and the topic of its dead letters, and waits for all replicas.
	 */
	public String newTopic(String name, int partitions) {
		String topic = name + "-" + this.topics.incrementAndGet();
		String deadLetters = topic + "-dlq";
		ask((admin) -> admin
			.createTopics(List.of(new NewTopic(topic, partitions, (short) -1),
					new NewTopic(deadLetters, partitions, (short) -1)))
			.all());
		awaitReplicas(topic);
		awaitReplicas(deadLetters);
		return topic;
	}

	/** Waits until all replicas of a topic are in sync. */
	public void awaitReplicas(String topic) {
		QueueApp.eventually()
			.atMost(Duration.ofMinutes(2))
			.ignoreExceptions()
			.until(() -> describe(topic).partitions()
				.stream()
				.allMatch((partition) -> partition.leader() != null
						&& partition.isr().size() == partition.replicas().size()));
	}

	private TopicDescription describe(String topic) {
		return Objects.requireNonNull(ask((admin) -> admin.describeTopics(List.of(topic)).allTopicNames()).get(topic));
	}

	/** Broker that leads a partition. */
	public int leader(String topic, int number) {
		return describe(topic).partitions()
			.stream()
			.filter((partition) -> partition.partition() == number)
			.map(TopicPartitionInfo::leader)
			.mapToInt(Node::id)
			.findFirst()
			.orElseThrow();
	}

	/** Broker that coordinates a group. */
	public int coordinator(String group) {
		return ask((admin) -> admin.describeConsumerGroups(List.of(group)).all()).values()
			.stream()
			.mapToInt((described) -> described.coordinator().id())
			.findFirst()
			.orElseThrow();
	}

	/** Sends numbers as text, to partitions in turn, and waits for the brokers. */
	public void send(String topic, int partitions, int count) {
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrap()), new ByteArraySerializer(),
				new ByteArraySerializer())) {
			for (int i = 0; i < count; i++) {
				producer.send(new ProducerRecord<>(topic, i % partitions, null,
						Integer.toString(i).getBytes(StandardCharsets.UTF_8)));
			}
		}
		QueueApp.eventually().until(() -> records(topic) >= count);
	}

	/** Number of records in a topic. */
	public long records(String topic) {
		Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
		describe(topic).partitions()
			.forEach((partition) -> ends.put(new TopicPartition(topic, partition.partition()), OffsetSpec.latest()));
		return ask((admin) -> admin.listOffsets(ends).all()).values().stream().mapToLong((end) -> end.offset()).sum();
	}

	/** Sum of the offsets that a group has committed for all partitions of a topic. */
	public long committed(String group, String topic) {
		return ask((admin) -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata()).entrySet()
			.stream()
			.filter((entry) -> entry.getKey().topic().equals(topic))
			.mapToLong((entry) -> entry.getValue().offset())
			.sum();
	}

	@Override
	public void close() {
		this.brokers.forEach(InProcessBroker::close);
		this.processes.forEach(BrokerProcess::close);
		this.controller.close();
	}

}
