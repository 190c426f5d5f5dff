package io.queuestarter.upgrade;

import java.nio.LongBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The latest release continues the deferred tenants of this version. */
@Tag("slow")
class DeferredTenantsUpgradeTests {

	private static final List<String> TENANTS = List.of("limited", "busy", "healthy");

	private static final int RECORDS = 9_000;

	private final List<ChildJvm> workers = new ArrayList<>();

	@TempDir
	private Path folder;

	@AfterEach
	void stop() {
		this.workers.forEach(ChildJvm::close);
		this.workers.forEach((worker) -> System.out.println(worker.output()));
	}

	/** The release also meets a tenant's command, and reports with a tenant's delay. */
	@Test
	@Variant(of = "ReleasedTextsTests#latestReleaseReadsWhatThisVersionWrites")
	void rollbackLosesNoRecordOfADeferredTenant() throws Exception {
		String topic = Broker.newTopic("tenants", 1);
		LongBuffer successes = LedgerWorker.map(this.folder);
		ChildJvm upgraded = start(System.getProperty("java.class.path"), topic);
		Map<String, String> limit = Map.of("value", "1/h", "tenant", "limited", "reason", "INC-7");
		RigService.patiently().until(() -> http(upgraded).post("queues/events/rate", limit).status() == 200);
		send(topic);
		RigService.patiently().untilAsserted(() -> assertDeferred(topic));

		ChildJvm old = start(Release.latestClassPath(), topic);
		RigService.patiently().until(() -> "2".equals(http(old).get("queues/events").at("/summary/all/instances")));
		upgraded.terminate();
		upgraded.awaitEnd();
		Files.createFile(this.folder.resolve("repaired"));
		Map<String, String> raised = Map.of("value", "100000", "tenant", "limited", "reason", "INC-7");
		assertThat(http(old).post("queues/events/rate", raised).status()).isEqualTo(200);

		RigService.patiently().until(() -> IntStream.range(0, RECORDS).allMatch((number) -> successes.get(number) > 0));
		assertThat(old.output()).doesNotContain("Commit metadata of", "STATE_UNREADABLE");
	}

	/** Most records of the held tenants are unfinished, although listed as settled. */
	private static void assertDeferred(String topic) {
		OffsetAndMetadata commit = Broker.committed(topic, topic + "-events-retry", 0);
		assertThat(commit).isNotNull();
		assertThat(commit.metadata()).startsWith("qs7");
		assertThat(AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().recordsInBacklogs())
			.isGreaterThan(RECORDS / 2);
	}

	private static void send(String topic) {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap()), new StringSerializer(), new StringSerializer())) {
			for (int number = 0; number < RECORDS; number++) {
				String tenant = TENANTS.get(number % TENANTS.size());
				ProducerRecord<String, String> record = new ProducerRecord<>(topic, tenant, Integer.toString(number));
				record.headers().add("tenant", tenant.getBytes(StandardCharsets.UTF_8));
				producer.send(record);
			}
		}
	}

	/** The short session and the small window only shorten the test. */
	private ChildJvm start(String classPath, String topic) {
		List<String> properties = new ArrayList<>(List.of("topic=" + topic, "folder=" + this.folder,
				"spring.kafka.bootstrap-servers=" + Broker.bootstrap(),
				"kafka-queue.defaults.dispatch.tenant-header=tenant", "kafka-queue.defaults.takeover-time=3s",
				"kafka-queue.defaults.ledger.capacity=2000", "management.endpoints.web.exposure.include=queues",
				"management.endpoints.access.default=unrestricted", "kafka-queue.security.write-roles=*"));
		ChildJvm worker = ChildJvm.start(classPath, TenantWorker.class,
				this.folder.resolve(this.workers.size() + ".log"), properties);
		this.workers.add(worker);
		RigService.duringStartup().until(() -> worker.output().contains("PORT "));
		return worker;
	}

	private static Http http(ChildJvm worker) {
		return Http.actuator(
				Pattern.compile("PORT (\\d+)").matcher(worker.output()).results().findFirst().orElseThrow().group(1));
	}

}
