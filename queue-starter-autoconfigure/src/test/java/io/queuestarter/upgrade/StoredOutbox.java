package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

import org.apache.kafka.common.TopicPartition;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.spring.outbox.OutboxRelay;
import io.queuestarter.internal.spring.outbox.OutboxTable;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.upgrade.StoredData.StoredRecord;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The table of the outbox as a release left it, with one row of each kind: due, refused,
 * held behind the refused one, scheduled with and without a name, and the lease.
 */
record StoredOutbox(Release release) {

	private static final String ROWS = "outbox-rows.jsonl";

	private static final String SENT = "outbox-sent.jsonl";

	private static final Instant FUTURE = Instant.parse("2100-01-01T00:00:00Z");

	private static final String COLUMNS = "id, service, topic, name, due_at, send_at, bytes, record_key, headers, payload, attempts, last_error, held_key";

	/** The ids of named rows depend on it. */
	private String topic() {
		return "orders." + this.release.name();
	}

	void record() throws IOException {
		for (String database : List.of("h2", "postgresql", "mariadb", "mysql")) {
			Files.copy(new ClassPathResource("io/queuestarter/outbox/schema-" + database + ".sql").getInputStream(),
					schema(database));
		}
		Broker.createTopic(topic(), 1, Map.of("max.message.bytes", "1000"));
		String url = Database.h2();
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
		try (QueueApp app = app(url).with("kafka-queue.outbox.initialize-schema", "always").start()) {
			commit(app, (outbox) -> {
				outbox.send(topic(), "held", "large".repeat(200));
				outbox.send(topic(), "held", "behind the large one");
				outbox.to(topic()).key("named").name("reminder").header("order", "4711").at(FUTURE).send("reminder");
				outbox.to(topic()).key("named").name("cancelled").at(FUTURE).send("never");
				outbox.to(topic()).key("unnamed").at(FUTURE).send("scheduled");
			});
			RigService.patiently().until(() -> count(jdbc, "send_at = -1") == 1);
			app.bean(OutboxRelay.class).stop();
			commit(app, (outbox) -> outbox.send(topic(), "due", "Grüße"));
		}
		StoredData.write(this.release.file(ROWS), jdbc
			.query("SELECT " + COLUMNS + " FROM kafka_queue_outbox ORDER BY seq", new DataClassRowMapper<>(Row.class))
			.stream());
		Broker.await(Broker.admin()
			.incrementalAlterConfigs(Broker.topicConfig(topic(), Map.of("max.message.bytes", "100000")))
			.all());
		StoredData.write(this.release.file(SENT), send(url).stream());
	}

	/** Creates the table with the release's script, and fills it. */
	void restore(String database, String url) {
		DriverManagerDataSource source = new DriverManagerDataSource(url);
		new ResourceDatabasePopulator(new FileSystemResource(schema(database))).execute(source);
		for (Row row : StoredData.read(this.release, ROWS, UnaryOperator.identity(), Row.class)) {
			new JdbcTemplate(source).update(
					"INSERT INTO kafka_queue_outbox (" + COLUMNS + ") VALUES (?" + ", ?".repeat(12) + ")", row.id(),
					row.service(), row.topic(), row.name(), row.dueAt(), row.sendAt(), row.bytes(), row.recordKey(),
					row.headers(), row.payload(), row.attempts(), row.lastError(), row.heldKey());
		}
		if (Broker.partitionsOf(topic()) == 0) {
			Broker.createTopic(topic(), 1, Map.of());
		}
	}

	/**
	 * Cancels one row by its name, lets the others come due, and returns their records.
	 * Only those of one key have an order.
	 */
	List<StoredRecord> send(String url) {
		long before = Broker.end(new TopicPartition(topic(), 0));
		try (QueueApp app = app(url).with("kafka-queue.outbox.initialize-schema", "never").start()) {
			commit(app, (outbox) -> assertThat(outbox.cancel(topic(), "cancelled")).isTrue());
			RigService.patiently().until(() -> {
				app.bean(OutboxTable.class).advance(Duration.ofDays(200 * 365));
				return count(app.bean(JdbcTemplate.class), "topic IS NOT NULL") == 0;
			});
		}
		return Broker.records(topic())
			.stream()
			.skip(before)
			.map(StoredRecord::of)
			.map((sent) -> new StoredRecord(sent.topic(), sent.partition(), 0, sent.key(), sent.value(),
					sent.headers()))
			.sorted(Comparator.comparing(StoredRecord::key))
			.toList();
	}

	/** What {@link #send} returned with the release itself. */
	List<StoredRecord> sentByRelease() {
		return StoredData.read(this.release, SENT, UnaryOperator.identity(), StoredRecord.class);
	}

	private Path schema(String database) {
		return this.release.file("outbox-" + database + ".sql");
	}

	private static QueueApp.Builder app(String url) {
		return QueueApp.of(Database.Beans.class).with("url", url).with("kafka-queue.outbox.enabled", true);
	}

	private static void commit(QueueApp app, Consumer<QueueOutbox> work) {
		new TransactionTemplate(app.bean(PlatformTransactionManager.class))
			.executeWithoutResult((transaction) -> work.accept(app.bean(QueueOutbox.class)));
	}

	private static int count(JdbcTemplate jdbc, String condition) {
		return jdbc.queryForObject("SELECT COUNT(*) FROM kafka_queue_outbox WHERE " + condition, Integer.class);
	}

	record Row(String id, String service, String topic, String name, long dueAt, Long sendAt, Long bytes,
			byte[] recordKey, byte[] headers, byte[] payload, int attempts, String lastError, Long heldKey) {

	}

}
