package io.queuestarter.internal.actuate.command;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A bad release rejects the first versions of rows, and an operator merges the letters.
 */
@Tag("broker")
class OrderedMergeTests {

	private static final int ROWS = 12;

	private final String topic = Broker.newTopic("rows", 1);

	@Test
	@Variant(of = "supersededLettersStayUntilTheOperatorIncludesThem")
	void lettersThatAreStoredInAPauseRunFirst() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class)).with("topic", this.topic).start()) {
			Table table = app.bean(Table.class);
			Http http = Http.actuator(app);
			send("1");
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == ROWS);
			table.isRepaired = true;
			assertThat(http.post("queues/table", Map.of("action", "pause", "reason", "INC-7")).status()).isEqualTo(200);
			send("2");

			assertThat(plan(http, "target", "handler").at("/plan/toMove")).isEqualTo("12");
			assertThat(plan(http, "target", "source").at("/plan/skipped/superseded")).isEqualTo("12");
			assertThat(plan(http, "target", this.topic).at("/plan/skipped/superseded")).isEqualTo("12");
			assertThat(http.runJob("table", Map.of("action", "merge", "offsets", "0@0-9", "tryFirst", "2")))
				.isEqualTo(10);
			http.runJob("table", Map.of("action", "replay", "offsets", "0@10", "value", "1b", "beforeWaiting", "true"));
			http.runJob("table",
					Map.of("action", "merge", "offsets", "0@11", "target", "source", "includeSuperseded", "true"));
			assertThat(table.versions).isEmpty();
			http.post("queues/table", Map.of("action", "resume", "reason", "INC-7"));
			awaitEnd();

			assertThat(table.versions.remove("row-10")).containsExactly("1b", "2");
			assertThat(table.versions.remove("row-11")).containsExactly("2", "1");
			assertThat(table.versions.values()).hasSize(10).containsOnly(List.of("1", "2"));

			table.versions.clear();
			rebuild(app);

			assertThat(table.versions.remove("row-10")).containsExactlyInAnyOrder("1b", "1", "2");
			assertThat(table.versions.values()).hasSize(11).containsOnly(List.of("1", "2"));
			assertThat(app.queue("table").findings().all())
				.filteredOn((finding) -> finding.kind() == Finding.Kind.MERGES_REPEATED)
				.singleElement()
				.matches((finding) -> finding.text().startsWith("1 merged"));
		}
	}

	@Test
	void supersededLettersStayUntilTheOperatorIncludesThem() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class)).with("topic", this.topic).start()) {
			Table table = app.bean(Table.class);
			Http http = Http.actuator(app);
			Stream.of("newer 1", "running 1", "twice 1", "twice 2", "purged 1", "purged 2")
				.forEach((change) -> Broker.send(this.topic, change.split(" ")[0], change.split(" ")[1]));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 6);
			// This letter fails again, and then lies behind the second one of its key.
			http.runJob("table", Map.of("action", "merge", "offsets", "0@2"));
			table.isRepaired = true;
			Broker.send(this.topic, "newer", "2");
			Broker.send(this.topic, "running", "slow");
			table.slow.awaitArrived(1);
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 7);
			http.runJob("table", Map.of("action", "purge", "offsets", "0@5", "confirm", this.topic + "-dlq"));

			Http.Answer plan = plan(http, "max", "10");
			assertThat(List.of(plan.at("/plan/toMove"), plan.at("/plan/skipped/superseded"))).containsExactly("4", "1");
			String job = RigService.patiently()
				.until(() -> http.post("queuedlq/table",
						Map.of("action", "merge", "planId", plan.at("/planId"), "dryRun", "false")),
						(answer) -> answer.status() == 202)
				.at("/job/id");
			RigService.patiently().until(() -> Broker.records(this.topic + "-table-retry").size() == 5);
			assertThat(Broker.records(this.topic + "-table-retry"))
				.filteredOn((copy) -> Arrays.equals(copy.key(), Broker.bytes("twice")))
				.map(ConsumerRecord::value)
				.containsExactly(Broker.bytes("1"), Broker.bytes("1"), Broker.bytes("2"));
			table.slow.release();
			Http.Answer ended = RigService.patiently()
				.until(() -> http.get("queuejobs/" + job), (answer) -> !answer.at("/ended").isEmpty());

			assertThat(List.of(ended.at("/moved"), ended.at("/skipped/superseded"))).as(ended.body())
				.containsExactly("3", "2");
			assertThat(table.versions).isEqualTo(Map.of("newer", List.of("2"), "running", List.of("slow"), "twice",
					List.of("1", "2"), "purged", List.of("1")));
			assertThat(plan(http, "offsets", "0@0-1").at("/plan/skipped/superseded")).isEqualTo("2");
			Http.Answer all = plan(http, "includeSuperseded", "true");
			assertThat(http.runJob("table",
					Map.of("action", "merge", "planId", all.at("/planId"), "confirm", this.topic + "-dlq")))
				.isEqualTo(2);
			RigService.patiently().until(() -> table.versions.get("running").equals(List.of("slow", "1")));
		}
	}

	@Test
	@Variant(of = "supersededLettersStayUntilTheOperatorIncludesThem")
	void openTransactionsHideNeitherNotesNorLaterRecords() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class))
			.with("topic", this.topic)
			.with("spring.kafka.consumer.isolation-level", "read_committed")
			.start();
				KafkaProducer<String, String> other = new KafkaProducer<>(
						Map.of("bootstrap.servers", Broker.bootstrap(), "transactional.id", this.topic),
						new StringSerializer(), new StringSerializer())) {
			Table table = app.bean(Table.class);
			Http http = Http.actuator(app);
			Stream.of("running", "hidden", "last").forEach((row) -> Broker.send(this.topic, row, "1"));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 3);
			table.isRepaired = true;
			Broker.send(this.topic, "running", "slow");
			table.slow.awaitArrived(1);
			other.initTransactions();
			other.beginTransaction();
			Broker.await(other.send(new ProducerRecord<>(this.topic + "-dlq", "of another service")));
			Broker.await(other.send(new ProducerRecord<>(this.topic, "hidden", "2")));

			Http.Answer toSource = plan(http, "target", "source");
			String job = http.post("queuedlq/table", Map.of("action", "merge", "offsets", "0@0", "dryRun", "false"))
				.at("/job/id");
			RigService.patiently().until(() -> Broker.records(this.topic + "-table-retry").size() == 1);
			table.slow.release();
			Http.Answer ended = RigService.patiently()
				.until(() -> http.get("queuejobs/" + job), (answer) -> !answer.at("/ended").isEmpty());
			other.abortTransaction();

			assertThat(List.of(toSource.at("/plan/toMove"), ended.at("/moved"), ended.at("/skipped/superseded")))
				.containsExactly("1", "0", "1");
			assertThat(Broker.letters(this.topic + "-dlq"))
				.filteredOn((letter) -> DeadLetter.of(letter).originTopic() != null)
				.hasSize(3);
			assertThat(plan(http, "target", "source").at("/plan/toMove")).isEqualTo("2");
		}
	}

	@Test
	@Variant(of = "supersededLettersStayUntilTheOperatorIncludesThem")
	void laggingListenerGetsTheLetterThatItsOwnerHasReturned() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class, Alerts.class))
			.with("topic", this.topic)
			.start()) {
			Table table = app.bean(Table.class);
			Alerts alerts = app.bean(Alerts.class);
			Http http = Http.actuator(app);
			Stream.of("merged", "running").forEach((row) -> Broker.send(this.topic, row, "1"));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 2);
			table.isRepaired = true;
			Broker.send(this.topic, "running", "slow");
			table.slow.awaitArrived(1);

			String job = http.post("queuedlq/table", Map.of("action", "merge", "offsets", "0@0-1", "dryRun", "false"))
				.at("/job/id");
			RigService.patiently().until(() -> Broker.records(this.topic + "-table-retry").size() == 2);
			table.slow.release();
			Http.Answer ended = RigService.patiently()
				.until(() -> http.get("queuejobs/" + job), (answer) -> !answer.at("/ended").isEmpty());
			alerts.hold.release();

			assertThat(List.of(ended.at("/moved"), ended.at("/skipped/superseded"))).containsExactly("1", "1");
			assertThat(table.versions).isEqualTo(Map.of("merged", List.of("1"), "running", List.of("slow")));
			RigService.patiently().until(() -> alerts.keys.contains("running"));
		}
	}

	@Test
	@Variant(of = "supersededLettersStayUntilTheOperatorIncludesThem")
	void letterThatHasFailedAgainInTheSourceStaysOlderThanTheNextOne() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class)).with("topic", this.topic).start()) {
			Table table = app.bean(Table.class);
			Http http = Http.actuator(app);
			Stream.of("1", "2").forEach((version) -> Broker.send(this.topic, "row", version));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 2);
			http.runJob("table",
					Map.of("action", "merge", "offsets", "0@0", "target", "source", "includeSuperseded", "true"));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 3);
			table.isRepaired = true;

			http.post("queues/table", Map.of("action", "pause", "reason", "INC-7"));
			assertThat(http.runJob("table", Map.of("action", "merge", "confirm", this.topic + "-dlq"))).isEqualTo(2);
			http.post("queues/table", Map.of("action", "resume", "reason", "INC-7"));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic + "-table-retry") == 2);

			assertThat(table.versions.get("row")).endsWith("2");
		}
	}

	private static Http.Answer plan(Http http, String name, String value) {
		return http.post("queuedlq/table", Map.of("action", "merge", name, value));
	}

	private void send(String version) {
		IntStream.range(0, ROWS).forEach((row) -> Broker.send(this.topic, "row-" + row, version));
	}

	private void rebuild(QueueApp app) {
		MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
			.getListenerContainer("table");
		container.stop();
		Map<TopicPartition, OffsetAndMetadata> earliest = new HashMap<>();
		Broker.await(Broker.admin().listConsumerGroupOffsets(this.topic).partitionsToOffsetAndMetadata())
			.keySet()
			.forEach((partition) -> earliest.put(partition, new OffsetAndMetadata(0)));
		RigService.patiently()
			.ignoreExceptions()
			.untilAsserted(() -> Broker.await(Broker.admin().alterConsumerGroupOffsets(this.topic, earliest).all()));
		container.start();
		awaitEnd();
	}

	private void awaitEnd() {
		RigService.patiently()
			.until(() -> Broker.committedSum(this.topic, this.topic) == 2 * ROWS + 1
					&& Broker.committedSum(this.topic, this.topic + "-table-retry") == 11);
	}

	static class Alerts {

		final List<String> keys = new CopyOnWriteArrayList<>();

		final Hold hold = new Hold();

		@QueueDeadLetterListener(queue = "table")
		void alert(QueueDeadLetter letter) throws InterruptedException {
			this.hold.await();
			this.keys.add(letter.key());
		}

	}

	static class Table {

		final Map<String, List<String>> versions = new ConcurrentHashMap<>();

		final Hold slow = new Hold();

		volatile boolean isRepaired;

		/** One slot, so that the letters have the order of their rows. */
		@QueueListener(id = "table", topics = "${topic}", groupId = "${topic}", ordering = "key", maxInFlight = "1",
				timeout = "2m")
		void store(ConsumerRecord<String, String> change) throws InterruptedException {
			if (change.value().equals("slow")) {
				this.slow.await();
			}
			if (!this.isRepaired) {
				throw new QueueRejectException("Bad release");
			}
			this.versions.computeIfAbsent(change.key(), (row) -> new CopyOnWriteArrayList<>()).add(change.value());
		}

	}

}
