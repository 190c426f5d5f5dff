package io.queuestarter.internal.spring.outbox;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueInbox;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The copies of one outbox row have one outcome, whatever the provider answers to each.
 */
@Tag("slow")
class SecondCopyTests {

	private final String topic = Broker.newTopic("orders", 1);

	private OutboxApp app;

	@AfterEach
	void stop() {
		if (this.app != null) {
			this.app.close();
		}
	}

	@ParameterizedTest
	@Cases(value = { "postgresql, key, batch, HANDLER", "h2, record, single, SOURCE" }, variants = {
			"mysql, key, single, HANDLER", "mariadb, record, batch, SOURCE", "postgresql, record, single, HANDLER" })
	void orderIsChargedOrFailedUntilItIsMergedOrCorrected(String product, String inbox, String handler, String target) {
		this.app = new OutboxApp(
				OutboxApp.on(Database.of(product), handler.equals("batch") ? InBatches.class : OneByOne.class)
					.with("topic", this.topic)
					.with("kafka-queue.listeners.charges-letters.group",
							this.topic + (product.equals("h2") ? "-own" : ".letters"))
					.with("kafka-queue.inbox.initialize-schema", "always")
					.with("kafka-queue.defaults.inbox", inbox)
					.prepare((context) -> {
						if (product.equals("h2")) {
							context.registerBean(OwnInbox.class);
						}
					})
					.start());
		this.app.jdbc().execute("CREATE TABLE effects (effect VARCHAR(50))");
		MessageListenerContainer listener = this.app.app()
			.bean(KafkaListenerEndpointRegistry.class)
			.getListenerContainer(Charges.ID + "-letters");

		sendDeclined("merged", "corrected");
		assertThat(effects()).containsExactlyInAnyOrder("merged failed", "corrected failed");
		listener.stop();
		sendDeclined("late letter");
		Broker.sendAll(Broker.records(this.topic)
			.stream()
			.map((first) -> new ProducerRecord<>(this.topic, 0, first.key(), first.value(), first.headers())));
		awaitCommit(this.topic, this.topic);
		listener.start();
		assertThat(effects()).containsExactlyInAnyOrder("merged failed", "corrected failed", "late letter charged");

		this.app.commit((outbox) -> outbox.send(this.topic, "corrected", "correction"));
		this.app.sentTo(this.topic);
		assertThat(effects()).hasSize(4).contains("correction charged");
		Charges.runJob(this.app.app(), JobAction.MERGE, target.equals("SOURCE") ? JobTarget.SOURCE : JobTarget.HANDLER);
		assertThat(effects()).contains("merged charged").doesNotHaveDuplicates().hasSize(inbox.equals("key") ? 5 : 6);
	}

	@Test
	void anotherGroupRunsTheRecordAlthoughItsListenerHasTheSameGroup() {
		String url = Database.h2();
		for (String group : List.of(this.topic, this.topic + "-second")) {
			stop();
			this.app = new OutboxApp(OutboxApp.on(url, OneByOne.class)
				.with("topic", this.topic)
				.with("kafka-queue.defaults.inbox", "record")
				.with("kafka-queue.listeners.charges.group", group)
				.with("kafka-queue.listeners.charges-letters.group", this.topic + "-own")
				.start());
			if (group.equals(this.topic)) {
				this.app.jdbc().execute("CREATE TABLE effects (effect VARCHAR(50))");
				this.app.commit((outbox) -> outbox.send(this.topic, "order"));
				this.app.sentTo(this.topic);
			}
			awaitCommit(group, this.topic);
		}

		assertThat(this.app.jdbc().queryForList("SELECT effect FROM effects", String.class))
			.containsExactly("order charged", "order charged");
	}

	private void sendDeclined(String... orders) {
		Shop shop = this.app.app().bean(Shop.class);
		shop.declines = true;
		this.app.commit((outbox) -> Stream.of(orders).forEach((order) -> outbox.send(this.topic, order, order)));
		this.app.sentTo(this.topic);
		awaitCommit(this.topic, this.topic);
		shop.declines = false;
	}

	private List<String> effects() {
		awaitCommit(this.topic, this.topic);
		awaitCommit(this.app.app().queue(Charges.ID + "-letters").group(), this.topic + "-dlq");
		return this.app.jdbc().queryForList("SELECT effect FROM effects", String.class);
	}

	private static void awaitCommit(String group, String topic) {
		QueueApp.eventually()
			.until(() -> Broker.committedSum(group, topic) == Broker.end(new TopicPartition(topic, 0)));
	}

	/** An application's own store, which the case with H2 uses. */
	record OwnInbox(JdbcTemplate jdbc) implements QueueInbox {

		OwnInbox {
			jdbc.execute("CREATE TABLE seen (id UUID PRIMARY KEY)");
		}

		@Override
		public Set<String> add(Set<String> ids) {
			return ids.stream()
				.filter((id) -> this.jdbc.update("INSERT INTO seen SELECT CAST(? AS UUID) EXCEPT SELECT id FROM seen",
						id) > 0)
				.collect(Collectors.toSet());
		}

		@Override
		public int removeBefore(Instant time) {
			return 0;
		}

	}

	static class Shop {

		volatile boolean declines;

		@Autowired
		private JdbcTemplate jdbc;

		void charge(String order) {
			if (this.declines) {
				throw new QueueRejectException("Declined");
			}
			this.jdbc.update("INSERT INTO effects VALUES (?)", order + " charged");
		}

		@QueueDeadLetterListener(queue = Charges.ID)
		void failed(QueueDeadLetter letter) {
			this.jdbc.update("INSERT INTO effects VALUES (?)", letter.key() + " failed");
		}

	}

	static class OneByOne extends Shop {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void handle(String order) {
			charge(order);
		}

	}

	static class InBatches extends Shop {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void handle(List<String> orders) {
			orders.forEach(this::charge);
		}

	}

}
