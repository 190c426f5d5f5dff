package io.queuestarter.soak;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.Awaitility;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import io.queuestarter.soak.check.GrowthRule;
import io.queuestarter.soak.service.SoakService;
import io.queuestarter.soak.service.Workload;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.ExecutableJar;

import static org.assertj.core.api.Assertions.assertThat;

/** Three brokers, PostgreSQL and three instances, all on loopback. */
final class SoakSystem implements AutoCloseable {

	static final int BROKERS = 3;

	private static final int PARTITIONS = 6;

	/** The libraries of a web service with a database, among those of the tests. */
	private static final Pattern LIBRARY = Pattern
		.compile("(?!.*(test|security|webflux|reactor|-orm|loader|validation))"
				+ "(spring|kafka-clients|jackson|micrometer|prometheus|HdrHistogram|LatencyUtils|resilience4j|tomcat|jakarta.annotation|jspecify|logback|slf4j|commons-logging|snakeyaml|lz4|zstd|snappy|uplot|HikariCP|postgresql).*");

	/** Restores Kafka's default sessions, which other tests shorten. */
	private final Cluster cluster = Cluster.of(0,
			Map.of("default.replication.factor", "3", "offsets.topic.replication.factor", "3",
					"offsets.topic.num.partitions", "6", "min.insync.replicas", "2",
					"group.consumer.session.timeout.ms", "45000", "group.consumer.heartbeat.interval.ms", "5000"));

	private final String database = Database.postgres();

	private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(this.database));

	private final List<BrokerProcess> brokers = new ArrayList<>();

	private final List<SoakInstance> instances = new ArrayList<>();

	private final Path folder;

	private final PushReceiver receiver;

	SoakSystem(Path folder) throws IOException {
		this.receiver = new PushReceiver(folder);
		this.folder = folder;
	}

	void start(SoakOptions options) throws IOException {
		this.jdbc.execute("CREATE TABLE effects (queue TEXT, number BIGINT)");
		File jar = ExecutableJar.build(SoakService.class, LIBRARY, this.folder);
		for (String name : List.of(GrowthRule.LASTING_INSTANCE, "b", "c")) {
			this.instances
				.add(new SoakInstance(name, this.folder, jar, this.database, this.receiver.urlFor(name), options));
		}
		while (this.brokers.size() < BROKERS) {
			int id = this.brokers.size();
			this.brokers.add(this.cluster.addProcess(Files.createDirectory(this.folder.resolve("broker-" + id)),
					this.instances.stream().map((instance) -> instance.toBrokers().get(id)).toList()));
		}
		awaitBrokers();
		this.cluster.ask(
				(admin) -> admin
					.createTopics(Stream.concat(Workload.QUEUES.stream(), Stream.of(Workload.RELAYED))
						.map((topic) -> new NewTopic(topic, partitionsOf(topic), (short) BROKERS))
						.toList())
					.all());
		this.instances.forEach(SoakInstance::start);
		this.instances.forEach(SoakInstance::awaitActuator);
	}

	/**
	 * Waits until all replicas are in sync, because Kafka itself would stop if a second
	 * broker failed before that.
	 */
	void awaitBrokers() {
		Awaitility.await("all brokers are in sync")
			.atMost(Duration.ofMinutes(5))
			.pollInterval(Duration.ofSeconds(2))
			.ignoreExceptions()
			.until(() -> {
				Set<String> topics = topics();
				return this.cluster.ask((admin) -> admin.describeCluster().nodes()).size() == BROKERS
						&& this.cluster.ask((admin) -> admin.describeTopics(topics).allTopicNames())
							.values()
							.stream()
							.flatMap((topic) -> topic.partitions().stream())
							.allMatch((partition) -> partition.isr().size() == partition.replicas().size());
			});
	}

	/**
	 * Waits until the groups have committed all records, also those of side and schedule
	 * topics.
	 */
	void awaitCommits() {
		try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap()))) {
			Awaitility.await("all processed records are committed")
				.atMost(Duration.ofMinutes(2))
				.pollInterval(Duration.ofSeconds(2))
				.untilAsserted(() -> assertThat(Workload.QUEUES).allSatisfy(
						(group) -> assertThat(Broker.lag(admin, group)).hasSizeGreaterThanOrEqualTo(partitionsOf(group))
							.allSatisfy((partition, lag) -> assertThat(lag).as("lag of %s", partition).isZero())));
		}
	}

	private static int partitionsOf(String topic) {
		return topic.equals(Workload.LEDGER) ? 1 : PARTITIONS;
	}

	/** Whether the ledger's commit names deferred keys, by its documented prefix. */
	boolean hasDeferredKeys() {
		return this.cluster
			.ask((admin) -> admin.listConsumerGroupOffsets(Workload.LEDGER).partitionsToOffsetAndMetadata())
			.values()
			.stream()
			.anyMatch((commit) -> commit != null && commit.metadata().startsWith("qs5"));
	}

	Set<String> topics() {
		return this.cluster.ask((admin) -> admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
	}

	/** Copies the dead letters and the rows of the database into the history. */
	void exportResults() throws IOException {
		Set<String> topics = topics();
		List<String> letters = new ArrayList<>();
		for (String queue : Workload.QUEUES) {
			if (topics.contains(queue + "-dlq")) {
				Broker.letters(bootstrap(), queue + "-dlq")
					.stream()
					.filter((record) -> record.headers().lastHeader("kafka_queue-resolved") == null)
					.forEach((letter) -> letters.add(queue + " " + new String(letter.value(), StandardCharsets.UTF_8)));
			}
		}
		Files.write(this.folder.resolve("letters.txt"), letters);
		Files.write(this.folder.resolve("effects.txt"), this.jdbc.query("SELECT queue, number FROM effects",
				(row, index) -> row.getString(1) + " " + row.getLong(2)));
	}

	String bootstrap() {
		return this.cluster.bootstrap();
	}

	List<BrokerProcess> brokers() {
		return this.brokers;
	}

	/** The first one is never restarted. */
	List<SoakInstance> instances() {
		return this.instances;
	}

	@Override
	public void close() throws IOException {
		this.instances.forEach(SoakInstance::close);
		this.cluster.close();
		this.receiver.close();
	}

}
