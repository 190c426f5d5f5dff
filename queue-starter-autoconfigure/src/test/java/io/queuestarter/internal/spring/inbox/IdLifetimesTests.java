package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** The inbox keeps an id as long as its record can come again. */
@Tag("broker")
class IdLifetimesTests {

	private final String topic = Broker.newTopic("lifetime", 1);

	@Test
	void idsFollowTheSourceAndTheOldestCopy() {
		keepRecordsFor(1);
		Broker.createTopic(this.topic + "-week", 1, Map.of("retention.ms", millis(7)));
		Broker.createTopic(this.topic + "-month", 1, Map.of("retention.ms", millis(30)));
		Broker.createTopic(this.topic + "-for-ever", 1, Map.of("retention.ms", "-1"));
		Broker.createTopic(this.topic + "-compacted", 1, Map.of("cleanup.policy", "compact"));
		Broker.createTopic(this.topic + "-dlq", 1, Map.of("retention.ms", "-1"));
		try (QueueApp app = app(Sources.class).start()) {
			assertThat(List.of("week", "month", "for-ever", "compacted", "letters")).map((id) -> days(app, id, null))
				.containsExactly(14L, 37L, IdLifetime.UNLIMITED.toDays(), IdLifetime.UNLIMITED.toDays(), 14L);
			assertThat(days(app, "for-ever", Duration.ofDays(3))).isEqualTo(3);

			Broker.send(new ProducerRecord<>(this.topic + "-dlq", 0,
					Instant.now().minus(Duration.ofDays(60)).toEpochMilli(), null, Broker.bytes("of another group")));

			assertThat(days(app, "letters", null)).isEqualTo(74);
		}
	}

	@Test
	void applicationRemovesOnlyTheIdsWhoseRecordsAreGone() {
		keepRecordsFor(30);
		String url = Database.h2();
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
		Database.run("io/queuestarter/inbox/schema-h2.sql", jdbc.getDataSource());
		for (int days : List.of(20, 40)) {
			jdbc.update("INSERT INTO kafka_queue_inbox VALUES (?, DATEADD(DAY, ?, CURRENT_TIMESTAMP))", days + " days",
					-days);
		}
		try (QueueApp app = app(Payments.class).with("url", url).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(jdbc
					.queryForList("SELECT TRIM(id) FROM kafka_queue_inbox WHERE id LIKE '%days%'", String.class))
					.containsExactly("20 days"));
		}
	}

	/** Its timestamp was 25 days ahead when it was sent, a month ago. */
	@Test
	void recordFromTheFutureKeepsTheIdsOfThoseBehindItUntilKafkaDeletesThem() {
		keepRecordsFor(7);
		for (int days : List.of(5, 30, 0)) {
			Broker.send(new ProducerRecord<>(this.topic, 0, Instant.now().minus(Duration.ofDays(days)).toEpochMilli(),
					null, Broker.bytes("1")));
		}
		try (QueueApp app = app(Payments.class).start()) {
			IdLifetimes lifetimes = new IdLifetimes(() -> List.of(app.queue("letters")), null);
			Supplier<Long> days = () -> lifetimes.get()
				.stream()
				.mapToLong((each) -> each.age().toDays())
				.max()
				.orElseThrow();
			assertThat(days.get()).isEqualTo(32);

			Broker.await(Broker.admin()
				.deleteRecords(Map.of(new TopicPartition(this.topic, 0), RecordsToDelete.beforeOffset(2)))
				.all());

			assertThat(days.get()).isEqualTo(14);
		}
	}

	private void keepRecordsFor(int days) {
		Broker.await(Broker.admin()
			.incrementalAlterConfigs(Broker.topicConfig(this.topic, Map.of("retention.ms", millis(days))))
			.all());
	}

	private QueueApp.Builder app(Class<?> listeners) {
		return QueueApp.of(Database.Beans.class, listeners).with("topic", this.topic).with("url", Database.h2());
	}

	private static long days(QueueApp app, String id, Duration configured) {
		List<Queue> queues = List.of(app.queue(id), app.queue("letters"));
		return new IdLifetimes(() -> queues, configured).get().get(0).age().toDays();
	}

	private static String millis(int days) {
		return Long.toString(Duration.ofDays(days).toMillis());
	}

	static class Payments {

		@QueueListener(id = "letters", topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String payment) {
		}

	}

	static class Sources extends Payments {

		@QueueListener(id = "week", topics = { "${topic}-week", "${topic}-absent" }, groupId = "${topic}-1",
				inbox = "record", autoStartup = "false")
		void week(String payment) {
		}

		@QueueListener(id = "month", topicPattern = "${topic}-(week|month)", groupId = "${topic}-2", inbox = "record",
				autoStartup = "false")
		void month(String payment) {
		}

		@QueueListener(id = "for-ever", topics = "${topic}-for-ever", groupId = "${topic}-3", inbox = "record",
				autoStartup = "false")
		void forEver(String payment) {
		}

		@QueueListener(id = "compacted", topics = "${topic}-compacted", groupId = "${topic}-4", inbox = "record",
				autoStartup = "false")
		void compacted(String payment) {
		}

	}

}
