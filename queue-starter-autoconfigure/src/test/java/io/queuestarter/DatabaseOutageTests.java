package io.queuestarter;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A database that is away or read-only dead-letters no record.
 */
@Tag("slow")
class DatabaseOutageTests {

	private final String topic = Broker.newTopic("database", 1);

	@Test
	void readOnlyDatabaseIsAnOutage(@TempDir Path folder) {
		try (Database.Server server = new Database.Server(folder);
				QueueApp app = app(server.url(), Single.class).start()) {
			JdbcTemplate jdbc = new JdbcTemplate(server.dataSource());
			jdbc.execute("CREATE TABLE bookings (payment TEXT)");
			setReadOnly(app, jdbc, "on");
			Broker.sendNumbers(this.topic, 1, 100);
			RigService.patiently().until(() -> app.queue("bookings").figures().isPausedByOutage());

			setReadOnly(app, jdbc, "off");

			RigService.patiently().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 100);
			assertThat(jdbc.queryForObject("SELECT count(*) FROM bookings", Integer.class)).isEqualTo(100);
		}
	}

	private static void setReadOnly(QueueApp app, JdbcTemplate jdbc, String value) {
		jdbc.execute("ALTER SYSTEM SET default_transaction_read_only = " + value);
		jdbc.execute("SELECT pg_reload_conf()");
		RigService.patiently()
			.until(() -> value.equals(
					app.bean(JdbcTemplate.class).queryForObject("SHOW default_transaction_read_only", String.class)));
	}

	/** The pool waits for 30 seconds, so the queue's timeout comes first. */
	@ParameterizedTest
	@ValueSource(classes = { Single.class, Batches.class })
	void handlerThatWaitsForAConnectionIsNotSlow(Class<?> handler) throws SQLException {
		try (QueueApp app = app(Database.h2(), handler).with("connections", 1)
			.with("kafka-queue.defaults.timeout", "1s")
			.start()) {
			app.bean(JdbcTemplate.class).execute("CREATE TABLE bookings (payment TEXT)");
			try (Connection only = app.bean(DataSource.class).getConnection()) {
				assertThat(only.isValid(0)).isTrue();
				Broker.sendNumbers(this.topic, 1, 1);
				Queue queue = app.queue("bookings");
				RigService.patiently()
					.until(() -> queue.outcomes().timedOutCount() > 4 || queue.copyWriter().counts().published() > 0);
			}

			RigService.patiently().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 1);
			assertThat(app.bean(JdbcTemplate.class).queryForList("SELECT payment FROM bookings", String.class))
				.contains("0");
		}
	}

	private QueueApp.Builder app(String url, Class<?> handler) {
		return QueueApp.of(Database.Beans.class, handler).with("topic", this.topic).with("url", url);
	}

	record Single(JdbcTemplate jdbc) {

		@QueueListener(id = "bookings", topics = "${topic}", groupId = "${topic}")
		void book(String payment) {
			this.jdbc.update("INSERT INTO bookings VALUES (?)", payment);
		}

	}

	record Batches(JdbcTemplate jdbc) {

		@QueueListener(id = "bookings", topics = "${topic}", groupId = "${topic}")
		void book(List<String> payments) {
			payments.forEach((payment) -> this.jdbc.update("INSERT INTO bookings VALUES (?)", payment));
		}

	}

}
