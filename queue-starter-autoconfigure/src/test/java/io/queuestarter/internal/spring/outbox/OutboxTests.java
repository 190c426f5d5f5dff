package io.queuestarter.internal.spring.outbox;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** Bad input, and the outbox among other features and services. */
@Tag("slow")
class OutboxTests {

	private final String url = Database.h2();

	private final String topic = Broker.newTopic("outbox", 1);

	@Test
	void badInputFailsInTheCallerWithItsFixAndStoresNothing() {
		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url).start())) {
			Runnable send = () -> app.outbox().send(this.topic, "lost");
			TransactionTemplate readOnly = app.transactions();
			readOnly.setReadOnly(true);
			TransactionTemplate elsewhere = new TransactionTemplate(
					new DataSourceTransactionManager(new DriverManagerDataSource(Database.h2())));

			assertFails(send, "Call it within @Transactional");
			assertFails(() -> app.outbox().cancel(this.topic, "name"), "Call it within @Transactional");
			assertFails(() -> readOnly.executeWithoutResult((status) -> send.run()), "Remove readOnly");
			assertFails(() -> elsewhere.executeWithoutResult((status) -> {
				app.rowsOf(this.topic);
				send.run();
			}), "not on the DataSource of its table");
			assertFails(() -> app.commit((outbox) -> afterCommit(send)), "Call it before the commit");
			assertFails(() -> app.commit((outbox) -> outbox.send(this.topic, new byte[1 << 20])), "max.request.size");
			assertFails(() -> app.outbox().to("no topic"), "'no topic' is no topic name");
			assertFails(() -> app.outbox().to(this.topic).name(" "), "1 to 255 characters");
			assertFails(() -> app.outbox().to(this.topic).name("a\0b"), "without NUL");
			assertFails(() -> app.outbox().to(this.topic).at(Instant.MAX), "check its unit");
			TransactionTemplate separate = app.transactions();
			separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			app.commit((outbox) -> afterCommit(
					() -> separate.executeWithoutResult((status) -> outbox.send(this.topic, "kept"))));
			assertThat(app.sentTo(this.topic)).containsExactly("kept");

			app.jdbc().execute("DROP TABLE kafka_queue_outbox");
			assertFails(() -> app.commit((outbox) -> send.run()), "io/queuestarter/outbox/schema-h2.sql");
			QueueApp.eventually().until(() -> app.status().behind() && app.status().due() == null);
		}
	}

	@Test
	void startupNamesAMissingTableOrDatabase() {
		assertFails(() -> OutboxApp.on(this.url).with("kafka-queue.outbox.initialize-schema", "never").start(),
				"set kafka-queue.outbox.initialize-schema to always");
		assertFails(() -> QueueApp.of().with("kafka-queue.outbox.enabled", "true").start(), "has no DataSource");
	}

	@Test
	void servicesThatShareTheTableKeepTheirRowsApart() {
		try (OutboxApp shop = new OutboxApp(OutboxApp.on(this.url).with("spring.application.name", "shop").start());
				OutboxApp mail = new OutboxApp(
						OutboxApp.on(this.url).with("spring.application.name", "mail").start())) {
			shop.app().bean(OutboxRelay.class).stop();
			shop.commit((outbox) -> outbox.to(this.topic).name("name").send("shop"));

			assertThat(mail.cancel(this.topic, "name")).isFalse();
			mail.commit((outbox) -> outbox.to(this.topic).name("name").send("mail"));
			QueueApp.eventually().until(() -> mail.rowsOf(this.topic) == 1);
			shop.app().bean(OutboxRelay.class).start();
			assertThat(shop.sentTo(this.topic)).containsExactly("mail", "shop");
		}
	}

	@Test
	void queueOfARenamedApplicationReportsItsRowsForAnyTopic() {
		String unread = Broker.newTopic("unread", 1);
		try (OutboxApp old = new OutboxApp(OutboxApp.on(this.url).with("spring.application.name", "store").start())) {
			QueueApp.eventually().until(() -> old.status().due() != null);
			old.commit((outbox) -> outbox.to(unread).after(Duration.ofDays(1)).send("left"));
		}
		new JdbcTemplate(new DriverManagerDataSource(this.url))
			.update("UPDATE kafka_queue_outbox SET bytes = bytes - 61000 WHERE topic IS NULL");

		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url, Charges.class).with("topic", this.topic).start())) {
			Charges.awaitFinding(app.app(), "OUTBOX_STRANDED", "1 rows wait in the outbox for service 'store'");

			app.jdbc().execute(app.status().text().split("\n")[1]);
			app.advance(Duration.ofDays(1));
			assertThat(app.sentTo(unread)).containsExactly("left");
			QueueApp.eventually().until(() -> Charges.findings(app.app()).isEmpty());
		}
	}

	@Test
	void missingTopicShowsAsBehindAndADeletedRowFreesItsKey() {
		String missing = this.topic + "-missing";
		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url).start())) {
			app.commit((outbox) -> {
				outbox.send(missing, "key", "deleted");
				outbox.send(missing, "key", "held");
				outbox.send(this.topic, "key", "free");
			});
			assertThat(app.sentTo(this.topic)).containsExactly("free");
			app.jdbc().update("UPDATE kafka_queue_outbox SET due_at = due_at - 61000 WHERE topic IS NOT NULL");
			QueueApp.eventually().until(() -> app.status().behind());
			assertThat(app.status().text()).contains("Topic '" + missing + "' does not exist");

			app.app().bean(OutboxRelay.class).stop();
			app.jdbc().update("DELETE FROM kafka_queue_outbox WHERE last_error IS NOT NULL");
			Broker.createTopic(missing, 1, Map.of());
			app.app().bean(OutboxRelay.class).start();
			assertThat(app.sentTo(missing)).containsExactly("held");
		}
	}

	@Test
	void handlerKeepsItsLaneAndItsInboxSkipsASecondCopy() {
		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url, Reminders.class)
			.with("topic", this.topic)
			.with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.lanes.named.test.values", "test")
			.with("kafka-queue.defaults.lanes.serve", "default,test")
			.start())) {
			Reminders reminders = app.app().bean(Reminders.class);
			app.commit((outbox) -> outbox.to(this.topic).lane("test").send("order"));
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 1);
			ConsumerRecord<byte[], byte[]> first = Broker.records(this.topic).get(0);

			Broker.send(new ProducerRecord<>(this.topic, 0, first.key(), first.value(), first.headers()));
			assertThat(app.cancel(this.topic, "reminder")).as("in the default lane").isFalse();
			app.advance(Duration.ofDays(1));

			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 3);
			assertThat(reminders.calls).containsExactly("order in test", "reminder in test");
		}
	}

	@Test
	void invalidRecordDelaysNoOthersOfItsBatch() {
		String compacted = Broker.newTopic("compacted", 1, Map.of("cleanup.policy", "compact"));
		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url).start())) {
			app.commit((outbox) -> IntStream.range(0, 41)
				.forEach((number) -> outbox.send(compacted, (number != 20) ? "key" + number : null, "value")));

			QueueApp.eventually().until(() -> app.rowsOf(compacted) == 1);
			assertThat(OutboxApp.valuesOf(compacted)).hasSize(40);
		}
	}

	@Test
	void applicationsSerializersWriteKeysAndPayloadsOnlyIfAskedTo() {
		for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16)) {
			String own = Broker.newTopic("serializers", 1);
			boolean isEnabled = charset.equals(StandardCharsets.UTF_16);
			try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url)
				.with("spring.kafka.producer.properties.serializer.encoding", "UTF-16")
				.with("kafka-queue.send.application-serializers", isEnabled)
				.start())) {
				QueueTemplate template = app.app().bean(QueueTemplate.class);
				if (isEnabled) {
					assertFails(() -> template.send(own, 42), "cannot write a java.lang.Integer as the value");
					assertFails(() -> app.commit((outbox) -> outbox.send(own, 42)), "value-serializer");
				}

				template.send(own, "key", "value").join();
				app.commit((outbox) -> outbox.send(own, "key", "value"));

				assertThat(app.sentTo(own)).hasSize(2);
				assertThat(Broker.records(own)).allSatisfy((record) -> {
					assertThat(record.key()).isEqualTo("key".getBytes(charset));
					assertThat(record.value()).isEqualTo("value".getBytes(charset));
				});
			}
		}
	}

	@Test
	void laneHasOneNameWithoutAQueueAndAStopSendsTheLastRows() {
		try (OutboxApp app = new OutboxApp(OutboxApp.on(this.url)
			.with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.lanes.named.test.values", "qa,stage")
			.start())) {
			app.commit((outbox) -> {
				outbox.to(this.topic).header("lane", "stage").name("name").send("cancelled");
				assertThat(outbox.to(this.topic).lane("test").name("name").cancel()).isTrue();
				outbox.send(this.topic, "first");
			});
			app.sentTo(this.topic);

			// Nothing wakes the relay for a scheduled row.
			app.commit((outbox) -> outbox.to(this.topic).at(Instant.ofEpochSecond(1)).send("last"));
		}
		assertThat(OutboxApp.valuesOf(this.topic)).containsExactly("first", "last");
	}

	private static void afterCommit(Runnable work) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				work.run();
			}
		});
	}

	private static void assertFails(Runnable call, String text) {
		assertThatRuntimeException().isThrownBy(call::run).withStackTraceContaining(text);
	}

	static class Reminders {

		final List<String> calls = new CopyOnWriteArrayList<>();

		private final QueueOutbox outbox;

		Reminders(QueueOutbox outbox) {
			this.outbox = outbox;
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		void handle(ConsumerRecord<String, String> record, QueueContext context) {
			this.calls.add(record.value() + " in " + context.lane());
			if (record.value().equals("order")) {
				this.outbox.to(record.topic()).name("reminder").after(Duration.ofDays(1)).send("reminder");
			}
		}

	}

}
