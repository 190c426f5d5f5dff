package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Half of the accounts in a partition fail, and fill its window many times over. Each
 * process has a heap of 256 MB, and the log has aborted transactions. With variants, a
 * million records wait behind these accounts.
 */
@Tag("slow")
class DeferredKeysUpgradeTests {

	private static final String CURRENT = System.getProperty("java.class.path");

	private final String topic = Broker.newTopic("deferred", 1);

	private final List<ChildJvm> workers = new ArrayList<>();

	@TempDir
	private Path folder;

	private LongBuffer booked;

	private int entries;

	private int entriesWithoutKey;

	@BeforeEach
	void map() throws IOException {
		this.booked = LedgerWorker.map(this.folder);
	}

	@AfterEach
	void stop() {
		this.workers.forEach(ChildJvm::close);
		this.workers.forEach((worker) -> System.out.println(worker.output()));
	}

	@Test
	@Variant(of = "DeferredKeysTests#backlogSurvives")
	void backlogsSurviveAKillAndADeployment() throws IOException {
		send(Effort.of(300, 16_000, 16_000));
		ChildJvm first = start(CURRENT);
		awaitDeferred();
		Http.Answer found = http(first).get("queuesearch/ledger?key=7");
		assertThat(found.at("/records/3/waitsFor")).as(found.toString()).isEqualTo("KEY");

		first.kill();
		ChildJvm second = start(CURRENT);
		send(10);
		awaitBooked(LedgerWorker.FAILING);
		long calls = calls();
		Files.createFile(this.folder.resolve("repaired"));
		RigService.patiently().pollInterval(Duration.ofMillis(5)).until(() -> this.booked.get(0) > 0);
		second.terminate();
		second.awaitEnd();
		start(CURRENT);

		awaitBooked(0);
		assertThat(calls() - calls).as("no repeat without a kill")
			.isEqualTo((long) LedgerWorker.FAILING * this.entries);
		assertThat(this.workers).noneMatch((worker) -> worker.output().contains("WRONG "));
	}

	/**
	 * Each version continues the deferred keys of the other, and lists them for the
	 * other's operators.
	 */
	@Test
	void backlogsSurviveAnUpgradeAndItsRollback() throws Exception {
		send(300);
		ChildJvm old = start(Release.latestClassPath());
		awaitDeferred();

		ChildJvm upgraded = start(CURRENT);
		replace(old, upgraded);
		replace(upgraded, start(Release.latestClassPath()));

		repairAndRequireEachEntryOnce();
	}

	@Test
	@Variant(of = "backlogsSurviveAnUpgradeAndItsRollback")
	void rollbackLosesNoDeferredRecordWithoutAKey() throws Exception {
		Files.createFile(this.folder.resolve("repaired"));
		Path locked = Files.createFile(this.folder.resolve("locked"));
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap()), new StringSerializer(), new StringSerializer())) {
			IntStream.range(0, LedgerWorker.WITHOUT_KEY - 1).forEach((number) -> sendWithoutKey(producer));
		}
		send(10);
		ChildJvm upgraded = start(CURRENT);
		awaitBooked(0);
		upgraded.terminate();
		upgraded.awaitEnd();
		assertThat(Broker.committed(this.topic, this.topic, 0).metadata()).startsWith("qs6");
		Files.delete(locked);

		start(Release.latestClassPath());

		requireEachEntryWithoutKeyOnce();
		RigService.patiently().until(() -> calls() == (long) LedgerWorker.ACCOUNTS * this.entries);
		assertThat(this.workers).noneMatch((worker) -> worker.output().contains("WRONG "));
	}

	private void replace(ChildJvm leaving, ChildJvm staying) {
		for (ChildJvm worker : List.of(leaving, staying)) {
			RigService.patiently().untilAsserted(() -> {
				assertThat(http(worker).get("queues/ledger").at("/summary/all/instances")).isEqualTo("2");
				assertThat(http(worker).get("queues/ledger/keys").at("/failing")).isEqualTo("" + LedgerWorker.FAILING);
			});
		}
		leaving.terminate();
		leaving.awaitEnd();
		send(10);
		awaitDeferred();
	}

	private void repairAndRequireEachEntryOnce() throws IOException {
		Files.createFile(this.folder.resolve("repaired"));
		awaitBooked(0);
		assertThat(calls()).isEqualTo((long) LedgerWorker.ACCOUNTS * this.entries);
		requireEachEntryWithoutKeyOnce();
		assertThat(this.workers.stream().flatMap((worker) -> worker.output().lines()))
			.noneMatch(Pattern.compile("WRONG |Commit metadata of|STATE_UNREADABLE").asPredicate());
	}

	private void requireEachEntryWithoutKeyOnce() {
		RigService.patiently()
			.until(() -> IntStream.range(0, this.entriesWithoutKey)
				.allMatch((number) -> this.booked.get(2 * LedgerWorker.ACCOUNTS + number) == 1));
	}

	/** Waits until only the failing accounts have unfinished entries, all deferred. */
	private void awaitDeferred() {
		awaitBooked(LedgerWorker.FAILING);
		RigService.patiently().untilAsserted(() -> {
			OffsetAndMetadata commit = Broker.committed(this.topic, this.topic, 0);
			assertThat(AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().recordsInBacklogs())
				.isEqualTo((long) LedgerWorker.FAILING * this.entries);
		});
	}

	private void send(int entriesPerAccount) {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "transactional.id", this.topic, "batch.size", 200_000),
				new StringSerializer(), new StringSerializer())) {
			producer.initTransactions();
			for (int left = entriesPerAccount; left > 0; left -= 100) {
				producer.beginTransaction();
				producer.send(new ProducerRecord<>(this.topic, "7", "-1"));
				producer.flush();
				producer.abortTransaction();
				producer.beginTransaction();
				for (int count = Math.min(left, 100); count > 0; count--) {
					String value = "%-100d".formatted(++this.entries);
					IntStream.range(0, LedgerWorker.ACCOUNTS)
						.forEach((account) -> producer
							.send(new ProducerRecord<>(this.topic, Integer.toString(account), value)));
				}
				sendWithoutKey(producer);
				producer.commitTransaction();
			}
		}
	}

	private void sendWithoutKey(KafkaProducer<String, String> producer) {
		producer.send(new ProducerRecord<>(this.topic, Integer.toString(this.entriesWithoutKey++)));
	}

	private void awaitBooked(int firstAccount) {
		RigService.patiently()
			.atMost(Duration.ofMinutes(5))
			.until(() -> IntStream.range(firstAccount, LedgerWorker.ACCOUNTS)
				.allMatch((account) -> this.booked.get(account) == this.entries));
	}

	private long calls() {
		return IntStream.range(0, LedgerWorker.ACCOUNTS)
			.mapToLong((account) -> this.booked.get(LedgerWorker.ACCOUNTS + account))
			.sum();
	}

	/** The short session and retry delays only shorten the test. */
	private ChildJvm start(String classPath) {
		List<String> properties = new ArrayList<>(List.of("topic=" + this.topic, "folder=" + this.folder,
				"spring.kafka.bootstrap-servers=" + Broker.bootstrap(),
				"spring.kafka.consumer.isolation-level=read_committed", "kafka-queue.defaults.takeover-time=3s",
				"kafka-queue.defaults.retry.max-interval=2s",
				"management.endpoints.web.exposure.include=queues,queuesearch", "kafka-queue.dlq.show-payloads=always",
				"management.endpoints.access.default=unrestricted"));
		ChildJvm worker = ChildJvm.start(classPath, LedgerWorker.class,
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
