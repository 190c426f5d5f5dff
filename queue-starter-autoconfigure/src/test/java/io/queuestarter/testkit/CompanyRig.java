package io.queuestarter.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Brokers as a company runs them: SASL over TLS, everything denied that is not granted,
 * no topic created by itself. A rig starts on first use and serves all tests of this JVM;
 * each test has its own {@link RigService}. <em>Thread-safe.</em>
 */
public final class CompanyRig implements AutoCloseable {

	static final String STORE_PASSWORD = "changeit";

	private static final Map<String, CompanyRig> RIGS = new ConcurrentHashMap<>();

	private final Path folder;

	private final List<InProcessBroker> brokers = new CopyOnWriteArrayList<>();

	private final List<String> secured = new ArrayList<>();

	private final Admin admin;

	private CompanyRig(int count, Map<String, String> config) throws IOException, InterruptedException {
		this.folder = Files.createTempDirectory("rig");
		Runtime.getRuntime().addShutdownHook(new Thread(this::stopBrokers));
		createKeyStore();
		SaltedPasswords.remember();
		String clusterId = Uuid.randomUuid().toString();
		int controller = BrokerSettings.freePort();
		for (int id = 1; id <= count; id++) {
			int internal = BrokerSettings.freePort();
			String address = "localhost:" + BrokerSettings.freePort();
			Map<String, String> properties = common(count);
			properties.put("node.id", Integer.toString(id));
			properties.put("process.roles", (id == 1) ? "broker,controller" : "broker");
			properties.put("controller.quorum.voters", "1@localhost:" + controller);
			properties.put("listeners", "PLAINTEXT://localhost:" + internal + ",SASL_SSL://" + address
					+ ((id == 1) ? ",CONTROLLER://localhost:" + controller : ""));
			properties.putAll(config);
			this.secured.add(address);
			this.brokers.add(InProcessBroker.in(clusterId, internal, properties));
		}
		this.admin = Admin.create(administrator());
		Awaitility.await()
			.atMost(Duration.ofMinutes(5))
			.ignoreExceptions()
			.until(() -> ask((client) -> client.describeCluster().nodes()).size() == count);
		// Creates the topic of all offsets.
		RigService.patiently().ignoreExceptions().until(() -> commits("nobody").isEmpty());
	}

	/** One broker. */
	public static CompanyRig standard() {
		return shared("standard", 1, Map.of());
	}

	/** Three brokers; close them. By default, a topic has one replica. */
	public static CompanyRig replicated() {
		return shared("replicated", 3, Map.of());
	}

	/** One broker on which committed offsets expire after a minute; close it. */
	public static CompanyRig expiring() {
		return shared("expiring", 1,
				Map.of("offsets.retention.minutes", "1", "offsets.retention.check.interval.ms", "500"));
	}

	private static CompanyRig shared(String name, int count, Map<String, String> config) {
		ThrowingSupplier<CompanyRig> start = () -> new CompanyRig(count, config);
		return RIGS.computeIfAbsent(name, (key) -> start.get());
	}

	private Map<String, String> common(int count) {
		Map<String, String> properties = new HashMap<>();
		properties.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL");
		properties.put("authorizer.class.name", RigAuthorizer.class.getName());
		// Brokers and the tests' administrator use the listener without a login.
		properties.put("super.users", "User:ANONYMOUS");
		properties.put("sasl.enabled.mechanisms", "SCRAM-SHA-256");
		properties.put("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config",
				"org.apache.kafka.common.security.scram.ScramLoginModule required;");
		properties.put("ssl.keystore.type", "PKCS12");
		properties.put("ssl.keystore.location", keyStore().toString());
		properties.put("ssl.keystore.password", STORE_PASSWORD);
		properties.put("offsets.topic.replication.factor", Integer.toString(count));
		properties.put("log.retention.hours", "1");
		// A broker that stops is lost: it hands nothing over.
		properties.put("controlled.shutdown.enable", "false");
		properties.put("create.topic.policy.class.name", RigPolicy.class.getName());
		properties.put("group.coordinator.rebalance.protocols", "classic,consumer");
		properties.put("group.consumer.heartbeat.interval.ms", "500");
		properties.put("group.consumer.min.heartbeat.interval.ms", "500");
		return properties;
	}

	/** By default, each reader of the store would hash its password 20,000 times. */
	private void createKeyStore() throws IOException, InterruptedException {
		Process keytool = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
				"-J-XX:TieredStopAtLevel=1", "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
				"-J-Dkeystore.pkcs12.macIterationCount=1", "-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost",
				"-ext", "san=dns:localhost,ip:127.0.0.1", "-keystore", keyStore().toString(), "-storepass",
				STORE_PASSWORD)
			.redirectErrorStream(true)
			.start();
		String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(keytool.waitFor()).as(output).isZero();
	}

	Path keyStore() {
		return this.folder.resolve("broker.p12");
	}

	/** Address for applications. */
	public String bootstrap() {
		return String.join(",", this.secured);
	}

	/** Properties of a client that may do everything. */
	public Map<String, Object> administrator() {
		return Map.of("bootstrap.servers", this.brokers.get(0).bootstrap(), "metadata.recovery.strategy", "none");
	}

	/** Asks as an administrator. */
	public <T> T ask(Function<Admin, KafkaFuture<T>> question) {
		ThrowingSupplier<T> answer = () -> question.apply(this.admin).get(60, TimeUnit.SECONDS);
		return answer.get();
	}

	/** Creates a topic and waits until it is served. */
	public void createTopic(String topic, int partitions, int replicas, Map<String, String> config) {
		ask((client) -> client.createTopics(List.of(new NewTopic(topic, partitions, (short) replicas).configs(config)))
			.all());
		RigService.patiently().ignoreExceptions().until(() -> records(topic) == 0);
	}

	/** Whether a topic exists. */
	public boolean exists(String topic) {
		return ask((client) -> client.listTopics().names()).contains(topic);
	}

	/** Partitions and replicas of a topic. */
	public List<TopicPartitionInfo> partitions(String topic) {
		return ask((client) -> client.describeTopics(List.of(topic)).allTopicNames()).get(topic).partitions();
	}

	/** A setting of a topic. */
	public String config(String topic, String name) {
		ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
		return ask((client) -> client.describeConfigs(List.of(resource)).all()).get(resource).get(name).value();
	}

	/** Number of records in a topic. */
	public long records(String topic) {
		return offsets(topic, OffsetSpec.latest()) - offsets(topic, OffsetSpec.earliest());
	}

	private long offsets(String topic, OffsetSpec which) {
		Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
		partitions(topic).forEach((partition) -> specs.put(new TopicPartition(topic, partition.partition()), which));
		return ask((client) -> client.listOffsets(specs).all()).values()
			.stream()
			.mapToLong((end) -> end.offset())
			.sum();
	}

	/** Commits of a group. */
	public Map<TopicPartition, OffsetAndMetadata> commits(String group) {
		return ask((client) -> client.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
	}

	/** The lag of each commit of a group, as kafka-consumer-groups.sh shows it. */
	public Map<TopicPartition, Long> lag(String group) {
		return Broker.lag(this.admin, group);
	}

	/** Requests of a user that the brokers have logged as denied. */
	public List<String> denials(String user) {
		return RigAuthorizer.denials(user);
	}

	/** Brokers in the order of their ids, from 1. The first is also the controller. */
	public List<InProcessBroker> brokers() {
		return this.brokers;
	}

	/** Frees the processors for the later tests of this JVM. */
	@Override
	public void close() {
		RIGS.values().remove(this);
		this.admin.close(Duration.ZERO);
		stopBrokers();
	}

	private void stopBrokers() {
		// The controller stops last.
		while (!this.brokers.isEmpty()) {
			this.brokers.remove(this.brokers.size() - 1).close();
		}
		FileSystemUtils.deleteRecursively(this.folder.toFile());
	}

}
