package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueOutbox;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

/** An application with an outbox. */
record OutboxApp(QueueApp app) implements AutoCloseable {

	static QueueApp.Builder on(String url, Class<?>... beans) {
		return QueueApp.of(Stream.concat(Stream.of(Database.Beans.class), Stream.of(beans)).toArray(Class<?>[]::new))
			.with("url", url)
			.with("kafka-queue.outbox.enabled", "true")
			.with("kafka-queue.outbox.initialize-schema", "always");
	}

	static List<String> valuesOf(String topic) {
		return Broker.records(topic)
			.stream()
			.map((record) -> new String(record.value(), StandardCharsets.UTF_8))
			.toList();
	}

	QueueOutbox outbox() {
		return this.app.bean(QueueOutbox.class);
	}

	JdbcTemplate jdbc() {
		return this.app.bean(OutboxTable.class).jdbc();
	}

	TransactionTemplate transactions() {
		return new TransactionTemplate(this.app.bean(PlatformTransactionManager.class));
	}

	void commit(Consumer<QueueOutbox> work) {
		transactions().executeWithoutResult((status) -> work.accept(outbox()));
	}

	void rollBack(Consumer<QueueOutbox> work) {
		transactions().executeWithoutResult((status) -> {
			work.accept(outbox());
			status.setRollbackOnly();
		});
	}

	boolean cancel(String topic, String name) {
		return transactions().execute((status) -> outbox().cancel(topic, name));
	}

	int rowsOf(String topic) {
		return jdbc().queryForObject("SELECT COUNT(*) FROM kafka_queue_outbox WHERE topic = ?", Integer.class, topic);
	}

	/** The values of a topic, once the table has no row for it. */
	List<String> sentTo(String topic) {
		QueueApp.eventually().until(() -> rowsOf(topic) == 0);
		return valuesOf(topic);
	}

	void advance(Duration time) {
		this.app.bean(OutboxTable.class).advance(time);
		this.app.bean(OutboxRelay.class).task().wake();
	}

	OutboxStatus status() {
		return this.app.bean(OutboxWatch.class).status();
	}

	@Override
	public void close() {
		this.app.close();
	}

}
