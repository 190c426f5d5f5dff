package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import io.queuestarter.SuspendListener;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Adopted listeners on a secured cluster, and with a database.
 */
@Tag("slow")
class AdoptedServiceTests {

	@Test
	void recordThatSpringWouldSkipWaitsForThePermissionAndIsMergedLater() {
		RigService service = RigService.on(CompanyRig.standard());
		service.grant((resource, operation) -> resource.equals(service.name()) && operation == AclOperation.READ);
		service.send("good", 4);
		service.send("bad", 1);

		try (QueueApp app = adopting(service.app(Cards.class)).start()) {
			service.awaitCommitted(4);
			Charges.awaitFinding(app, "PERMISSION_MISSING", service.deadLetters());
			service.grantAll();
			service.awaitCommitted(5);
			app.bean(Cards.class).isRepaired = true;

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(1);
			assertThat(app.bean(Cards.class).charged).hasSize(5).endsWith("bad0");
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "OrderedMergeTests#supersededLettersStayUntilTheOperatorIncludesThem")
	void orderThatAdoptionImpliesLeavesOutASupersededLetter(boolean hasSideTopic) {
		RigService service = RigService.on(CompanyRig.standard());
		service.grantAll();
		service.send("bad", 2, (record) -> new ProducerRecord<>(record.topic(), 0, record.value(), record.value()));
		service.send("good", 1, (record) -> new ProducerRecord<>(record.topic(), 0, "bad0", record.value()));

		QueueApp.Builder builder = adopting(service.app(Cards.class));

		try (QueueApp app = (hasSideTopic ? builder
				: builder.with("kafka-queue.listeners.charges.retry.side-topic", "none"))
			.start()) {
			service.awaitCommitted(3);
			app.bean(Cards.class).isRepaired = true;

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(1);
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.bean(Cards.class).charged).containsExactly("good0", "bad1"));
		}
	}

	@ParameterizedTest
	@CsvSource({ "none, ''", "record, ''", "none, transactionManager" })
	void recordsBeforeTheFailedOneOfARolledBackBatchRunAgain(String inbox, String manager) {
		String topic = Broker.newTopic("adopted-batch", 1);
		Stream.of("a", "bad", "c").forEach((value) -> Broker.send(topic, null, value));

		try (QueueApp app = adopting(
				QueueApp.of(Database.Beans.class, manager.isEmpty() ? Bookings.class : NamedManagerBookings.class))
			.with("topic", topic)
			.with("url", Database.h2())
			.with("kafka-queue.listeners.charges.inbox", inbox)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 3);

			assertThat(app.bean(JdbcTemplate.class).queryForList("select trip from booked", String.class))
				.containsExactly("a", "c");
			assertThat(Broker.letters(topic + "-dlq")).hasSize(1);
		}
	}

	@Test
	void failureOfASuspendFunctionIsRetried() {
		String topic = Broker.newTopic("adopted-suspend", 1);
		Broker.send(topic, null, "trip");

		try (QueueApp app = adopting(QueueApp.of(SuspendListener.class)).with("topic", topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 1);

			assertThat(app.bean(SuspendListener.class).getCalls()).hasValue(2);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "none", "{topic}-side" })
	void laterAcknowledgementCoversAMergedLetter(String sideTopic) {
		String topic = Broker.newTopic("adopted-merge", 1);
		Broker.send(topic, null, "bad");
		AtomicBoolean isRepaired = new AtomicBoolean();
		Listeners.Base listener = new Listeners.OfRecord().on(topic, Charges.ID, (values, acknowledgment) -> {
			Assert.state(isRepaired.get(), "declined");
			if (values.contains("later")) {
				acknowledgment.acknowledge();
			}
			else {
				Broker.send(topic, null, "later");
			}
		});

		try (QueueApp app = adopting(QueueApp.of()).prepare(listener::register)
			.with("kafka-queue.listeners.charges.group", topic)
			.with("kafka-queue.listeners.charges.retry.side-topic", sideTopic)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 1);
			isRepaired.set(true);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(1);
			QueueApp.eventually().until(() -> app.queue(Charges.ID).outcomes().acknowledgedCount() == 2);
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(Broker.lag(Broker.admin(), topic).values()).containsOnly(0L));
		}
	}

	private static QueueApp.Builder adopting(QueueApp.Builder app) {
		return app.with("kafka-queue.adopt", Charges.ID).with("spring.kafka.consumer.auto-offset-reset", "earliest");
	}

	static class Cards {

		final List<String> charged = new CopyOnWriteArrayList<>();

		volatile boolean isRepaired;

		@KafkaListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			Assert.state(this.isRepaired || trip.startsWith("good"), "declined");
			this.charged.add(trip);
		}

	}

	@EnableTransactionManagement
	static class Bookings {

		private final JdbcTemplate jdbc;

		Bookings(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
			jdbc.execute("create table booked (trip varchar)");
		}

		@Transactional
		@KafkaListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", batch = "true")
		void book(List<String> trips) {
			for (String trip : trips) {
				if (trip.equals("bad")) {
					throw new BatchListenerFailedException("declined", trips.indexOf(trip));
				}
				this.jdbc.update("insert into booked values (?)", trip);
			}
		}

	}

	static class NamedManagerBookings extends Bookings {

		NamedManagerBookings(JdbcTemplate jdbc) {
			super(jdbc);
		}

		@Override
		@Transactional("transactionManager")
		void book(List<String> trips) {
			super.book(trips);
		}

	}

}
