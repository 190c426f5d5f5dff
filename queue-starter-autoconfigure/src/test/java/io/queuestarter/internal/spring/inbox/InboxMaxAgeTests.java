package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Trips are charged, their offsets are lost as in a crash, and they come again when they
 * are older than {@code max-age}. The dead-letter listener must cancel only those that
 * were never charged.
 */
@Tag("broker")
class InboxMaxAgeTests {

	private static final int CHARGED = 600;

	private final String topic = Broker.newTopic("inbox-age", 1);

	private final Switchboard database = new Switchboard();

	private final List<String> charged = new CopyOnWriteArrayList<>();

	private final List<String> cancelled = new CopyOnWriteArrayList<>();

	private final AtomicInteger reported = new AtomicInteger();

	@ParameterizedTest
	@Cases(value = "h2, unordered", variants = { "postgresql, key", "mysql, partition" })
	void chargedTripIsADuplicateWhateverItsAgeAndWaitsWhileTheInboxIsDown(String product, String ordering) {
		open(product);
		QueueApp.Builder service = service(Billing.class).with("kafka-queue.listeners.billing.ordering", ordering);
		chargeAndForgetOffsets(service, CHARGED);
		send("late", 3);

		try (QueueApp app = withMaxAge(service).with("auto-startup", false).start()) {
			this.database.isDown = true;
			app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("billing").start();
			QueueApp.eventually()
				.during(Duration.ofMillis(1_200))
				.until(() -> app.queue("billing")
					.partitions()
					.stream()
					.anyMatch((view) -> view.head() != null && view.head().waitsFor() == WaitReason.INBOX));
			assertThat(Broker.committedOffset(this.topic, this.topic, 0)).isZero();
			this.database.connections.set(0);
			this.database.isDown = false;

			requireOnlyLateOnesCancelled(app, CHARGED);
			assertThat(this.database.connections).as("asked in batches").hasValueLessThan(CHARGED / 10);
		}
	}

	@Test
	void tableOfTheTenantIsAsked() {
		open("h2");
		new JdbcTemplate(this.database)
			.execute("CREATE SCHEMA visa; CREATE TABLE visa.kafka_queue_inbox (id CHAR(36) PRIMARY KEY)");
		// A run that ends before its first report looks like that of a plain listener.
		QueueApp.Builder service = service(Billing.class, Tenants.class).with("factory", "tenants")
			.with("kafka-queue.listeners.billing.ordering", "unordered");
		chargeAndForgetOffsets(service, 5);
		send("late", 3);
		this.reported.set(0);

		try (QueueApp app = withMaxAge(service).start()) {
			requireOnlyLateOnesCancelled(app, 5);
			assertThat(DeadLetter.await(this.topic, 3)).as("that of the deleted tenant")
				.filteredOn((letter) -> letter.text(KafkaHeaders.DLT_EXCEPTION_MESSAGE).contains("may have run"))
				.hasSize(1);
			assertThat(this.reported).as("successes that the interceptor has heard of").hasValue(0);
		}
	}

	private void open(String product) {
		this.database.setUrl(Database.of(product));
		Database.run("io/queuestarter/inbox/schema-" + product + ".sql", this.database);
	}

	private QueueApp.Builder service(Class<?>... beans) {
		return QueueApp.of(beans).with("topic", this.topic).prepare((context) -> {
			context.registerBean(InboxMaxAgeTests.class, () -> this);
			context.registerBean(DataSource.class, () -> this.database);
			context.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(this.database));
		});
	}

	private static QueueApp.Builder withMaxAge(QueueApp.Builder service) {
		return service.with("kafka-queue.listeners.billing.max-age", "1m");
	}

	private void chargeAndForgetOffsets(QueueApp.Builder service, int count) {
		send("trip", count);
		try (QueueApp app = service.start()) {
			// Each trip opens a connection, so their total time depends on the machine.
			for (int step = 1; step <= 5; step++) {
				int due = count * step / 5;
				QueueApp.eventually().until(() -> app.queue("billing").outcomes().acknowledgedCount() >= due);
			}
			assertThat(app.queue("billing").outcomes().acknowledgedCount()).isEqualTo(count);
		}
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(this.topic, Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(0)))
			.all());
	}

	private void send(String prefix, int count) {
		long hourAgo = System.currentTimeMillis() - 3_600_000;
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(this.topic, 0, hourAgo, Broker.bytes(prefix + number),
					Broker.bytes(prefix + number))));
	}

	private void requireOnlyLateOnesCancelled(QueueApp app, int count) {
		QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == count + 3);
		assertThat(DeadLetter.await(this.topic, 3)).extracting(DeadLetter::reason).hasSize(3).containsOnly("too_old");
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(this.cancelled).containsExactlyInAnyOrder("late0", "late1", "late2"));
		assertThat(app.queue("billing").outcomes().duplicateCount()).isEqualTo(count);
		assertThat(this.charged).hasSize(count);
	}

	/** A database that can be down, and has a schema for each tenant. */
	static class Switchboard extends DriverManagerDataSource {

		final ThreadLocal<String> tenant = new ThreadLocal<>();

		final AtomicInteger connections = new AtomicInteger();

		volatile boolean isDown;

		@Override
		public Connection getConnection() throws SQLException {
			if (this.isDown) {
				throw new SQLException("Connection refused", "08001");
			}
			if ("DELETED".equals(this.tenant.get())) {
				throw new IllegalStateException("Cannot determine target DataSource for lookup key [DELETED]");
			}
			this.connections.incrementAndGet();
			Connection connection = super.getConnection();
			if (this.tenant.get() != null) {
				connection.setSchema(this.tenant.get());
			}
			return connection;
		}

	}

	static class Tenants {

		@Bean
		ConcurrentKafkaListenerContainerFactory<Object, Object> tenants(ConsumerFactory<Object, Object> consumers,
				InboxMaxAgeTests test) {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = new ConcurrentKafkaListenerContainerFactory<>();
			factory.setConsumerFactory(consumers);
			factory.setRecordInterceptor(new RecordInterceptor<>() {

				@Override
				public ConsumerRecord<Object, Object> intercept(ConsumerRecord<Object, Object> record,
						Consumer<Object, Object> consumer) {
					test.database.tenant.set("late0".equals(record.value()) ? "DELETED" : "VISA");
					return record;
				}

				@Override
				public void success(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer) {
					test.reported.incrementAndGet();
				}

				@Override
				public void afterRecord(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer) {
					test.database.tenant.remove();
				}

			});
			return factory;
		}

	}

	record Billing(InboxMaxAgeTests test) {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}", inbox = "record", maxInFlight = "4",
				containerFactory = "${factory:}", autoStartup = "${auto-startup:true}")
		void charge(String trip) {
			this.test.charged.add(trip);
		}

		@QueueDeadLetterListener(queue = "billing")
		void cancel(@Nullable String trip, QueueDeadLetter letter) {
			this.test.cancelled.add(trip);
		}

	}

}
