package io.queuestarter.internal.view.report.status;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import tools.jackson.databind.JsonNode;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two instances with one partition each; every request goes to the one that does not have
 * the record or job.
 */
@Tag("slow")
class GroupTests {

	private static final String QUEUE = "queues/" + Charges.ID;

	private static final String LETTERS = "queuedlq/" + Charges.ID;

	private final String topic = Broker.newTopic("group", 2);

	private final List<QueueApp> apps = new ArrayList<>();

	private QueueApp owner;

	private Http other;

	/** The partition of the owner. */
	private int partition;

	@AfterEach
	void stop() {
		this.apps.forEach(QueueApp::close);
	}

	@Test
	@Variant(of = "jobIsControlledThroughTheOtherInstanceAndOutlivesBoth")
	void stuckRecordOfTheOtherInstanceIsShownAndSkipped() {
		start(UnaryOperator.identity());
		send("stuck secret", 1);
		send("fine", 5);
		String name = this.topic + "-" + this.partition;

		QueueApp.eventually()
			.untilAsserted(() -> assertThat(this.other.get(QUEUE).at("/summary/all/verdict/text"))
				.contains("The call for " + name + "@0 has run for "));
		Answer detail = this.other.get(QUEUE);
		assertThat(detail.at("/summary/headAge")).as("of this instance, as before").isEqualTo("PT0S");
		assertThat(Duration.parse(detail.at("/summary/all/age"))).isLessThan(Report.SILENT_AFTER);
		assertThat(detail.at("/all/partitions/" + this.partition + "/progress/unfinished")).isEqualTo("1");
		assertThat(detail.at("/all/partitions/" + (1 - this.partition) + "/progress/unfinished")).isEqualTo("0");
		assertThat(this.other.get(QUEUE + "/" + name).body()).contains("Checkout.charge", "\"RUNNING\",\"FINISHED\"");
		assertThat(skip(name + "@6").at("/hint")).contains("does not exist yet");
		assertThat(skip(name + "@3").status()).isEqualTo(404);
		assertThat(skip(this.topic + "-2@0").at("/hint")).contains("no partition");
		assertThat(skip(name + "@0").at("/command/carriedOut")).isEqualTo("true");

		send("the one that was refused", 1);
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 7);
		assertThat(this.owner.bean(Checkout.class).processed).hasSize(6);
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(this.other.get(QUEUE + "/history")
				.json()
				.get("samples")
				.valueStream()
				.mapToDouble((sample) -> sample.get("processed").asDouble())
				.sum()).isPositive());
		assertThat(reported()).isNotEmpty().noneMatch((text) -> text.contains("secret"));
	}

	@Test
	void jobIsControlledThroughTheOtherInstanceAndOutlivesBoth() {
		start(UnaryOperator.identity());
		send("bad secret", 200);
		DeadLetter.await(this.topic, 200);
		this.apps.forEach((app) -> app.bean(Checkout.class).isRepaired = true);
		String job = "queuejobs/" + Http.actuator(this.owner)
			.post(LETTERS,
					Map.of("action", "merge", "dryRun", false, "contains", "secret", "rate", 1, "reason", "INC-7"))
			.at("/job/id");

		QueueApp.eventually().until(() -> this.other.get(job).at("/status").equals("RUNNING"));
		assertThat(this.other.post(job, Map.of("action", "pause")).status()).isEqualTo(200);
		assertThat(Http.actuator(this.owner).get(job).at("/status")).isEqualTo("PAUSED");
		assertThat(this.other.post(job, Map.of("action", "pause")).status()).isEqualTo(409);
		assertThat(this.other.post(job, Map.of("action", "resume")).status()).isEqualTo(200);
		assertThat(this.other.delete(job).status()).isEqualTo(202);
		QueueApp.eventually().until(() -> Http.actuator(this.owner).get(job).at("/status").equals("CANCELLED"));
		stop();

		try (QueueApp next = Checkout.app(this.topic).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(Http.actuator(next).get("queuejobs").at("/jobs/0/status"))
					.isEqualTo("CANCELLED"));
			assertThat(Http.actuator(next).get(job).at("/reason")).isEqualTo("INC-7");
			assertThat(Http.actuator(next).get(QUEUE).at("/summary/all/instances")).as("stopped instances are gone")
				.isEqualTo("1");
		}
		assertThat(reported()).noneMatch((text) -> text.contains("secret"));
	}

	@Test
	@Variant(of = "jobIsControlledThroughTheOtherInstanceAndOutlivesBoth")
	void outcomesOutliveLettersAndInstancesButNotTheReportTopic() {
		start(UnaryOperator.identity());
		Stream.of("stuck", "fine").forEach((value) -> send(value, 1));
		send("bad", 3);
		DeadLetter.await(this.topic, 3);
		this.apps.forEach((app) -> app.bean(Checkout.class).isRepaired = true);
		skip(this.topic + "-" + this.partition + "@0");
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 5);
		this.other.runJob(Charges.ID, Map.of("action", "merge", "key", "bad-0", "reason", "repaired"));
		this.other.runJob(Charges.ID, Map.of("action", "merge", "key", "bad-1", "target",
				Broker.newTopic("elsewhere", 1), "reason", "theirs"));
		this.other.runJob(Charges.ID,
				Map.of("action", "purge", "confirm", "delete " + this.topic + "-dlq", "reason", "fraud"));
		stop();

		try (QueueApp next = Checkout.app(this.topic).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(outcomes(next)).containsExactly("SKIPPED [INC-7]", "PROCESSED []",
						"MERGED [repaired]", "SENT [theirs]", "PURGED [fraud]"));
			Broker.await(Broker.admin().deleteTopics(List.of("queue-reports-" + this.topic)).all());
		}
		try (QueueApp last = Checkout.app(this.topic).start()) {
			QueueApp.eventually().until(() -> Http.actuator(last).get(QUEUE).at("/summary/all/problem").isEmpty());
			QueueApp.eventually().untilAsserted(() -> assertThat(outcomes(last)).containsOnly("UNKNOWN []"));
		}
	}

	private static List<String> outcomes(QueueApp app) {
		return Stream.of("stuck-0", "fine-0", "bad-0", "bad-1", "bad-2")
			.map((key) -> Http.actuator(app).get("queuesearch/charges?key=" + key).json().at("/records/0/outcome"))
			.map((outcome) -> outcome.path("kind").asString("") + " "
					+ outcome.findValues("reason").stream().filter(JsonNode::isString).map(JsonNode::asString).toList())
			.toList();
	}

	@Test
	@Variant(of = "jobIsControlledThroughTheOtherInstanceAndOutlivesBoth")
	void giveUpReachesTheOtherInstance() {
		start((app) -> app.with("kafka-queue.defaults.retry.side-topic", "none"));
		send("down", 80);
		QueueApp.eventually()
			.until(() -> this.other.get(QUEUE).at("/summary/all/verdict/text").startsWith("A service fails"));
		QueueApp.eventually()
			.until(() -> this.other.post(LETTERS, Map.of("action", "give-up")).json().get("records").asInt() > 40);

		Answer given = this.other.post(LETTERS, Map.of("action", "give-up", "dryRun", false, "reason", "INC-7"));

		assertThat(given.at("/complete")).isEqualTo("true");
		assertThat(given.json().get("records").asInt()).isGreaterThan(40);
		DeadLetter.await(this.topic, given.json().get("records").asInt());
	}

	@Test
	@Variant(of = "jobIsControlledThroughTheOtherInstanceAndOutlivesBoth")
	void limitsAndPausesAreConfirmedByBothAndTheLagKeepsGrowing() {
		start((app) -> app.with("kafka-queue.defaults.buffer.max-records", 20));

		assertThat(
				this.other.post(QUEUE + "/max-in-flight", Map.of("value", 3, "reason", "INC-7")).at("/command/detail"))
			.isEqualTo("All 2 instances follow it.");
		assertThat(this.owner.queue(Charges.ID).figures().maxInFlight()).isEqualTo(3);
		assertThat(this.other.post(QUEUE, Map.of("action", "pause", "reason", "INC-7")).at("/command/carriedOut"))
			.isEqualTo("true");
		send("fine", 1000);
		QueueApp.eventually().until(() -> this.owner.queue(Charges.ID).partitions().get(0).paused());
		send("fine", 500);

		QueueApp.eventually()
			.atMost(Duration.ofSeconds(20))
			.until(() -> this.other.get(QUEUE).at("/summary/all/load/backlog").equals("1500"));
		assertThat(this.owner.bean(Checkout.class).processed).isEmpty();
		assertThat(this.other.get(QUEUE).at("/summary/all/verdict/text")).isEqualTo("Paused by anonymous: INC-7.");
		assertThat(this.other.post(QUEUE, Map.of("action", "resume")).at("/command/carriedOut")).isEqualTo("true");
		QueueApp.eventually().until(() -> this.owner.bean(Checkout.class).processed.size() == 1500);
	}

	@Test
	void searchTellsTheFateOfEachRecord() {
		start((app) -> app.with("kafka-queue.defaults.dispatch.max-in-flight", 5)
			.with("kafka-queue.defaults.buffer.max-records", 10));
		Instant due = Instant.now().plus(2, ChronoUnit.HOURS).truncatedTo(ChronoUnit.SECONDS);
		Stream.of("stuck", "fine", "bad", "later").forEach((value) -> send(value, 1));
		for (int number = 12; number > 0; number--) {
			Broker.send(new ProducerRecord<>(this.topic, this.partition, Broker.bytes("soon-" + number),
					Broker.bytes("soon"),
					List.of(new RecordHeader(QueueSchedule.HEADER, Broker.bytes(due.plusSeconds(number).toString())))));
		}

		awaitFate("key=stuck-0", "RUNNING");
		awaitFate("key=bad-0", "DEAD_LETTERED");
		awaitFate("key=later-0", "WAITING RETRY_AFTER");
		awaitFate("key=soon-3", "WAITING SCHEDULE");
		JsonNode fine = awaitFate("contains=fin", "PROCESSED");
		awaitFate("record=" + fine.get("id").asString(), "PROCESSED");
		awaitFate("record=" + this.topic + "-" + this.partition + "@2", "DEAD_LETTERED");
		QueueApp.eventually().until(() -> this.other.get(QUEUE).at("/summary/all/load/scheduled").equals("12"));
		assertThat(search("scheduled=true")).extracting((record) -> record.get("until").asString())
			.containsExactlyElementsOf(
					IntStream.rangeClosed(1, 12).mapToObj((number) -> due.plusSeconds(number).toString()).toList());

		this.other.post(QUEUE, Map.of("action", "pause", "reason", "INC-7"));
		send("many", 120_000);
		awaitFate("key=many-119999", "NOT_READ");
		awaitFate("key=many-0", "WAITING PAUSE");
		awaitFate("key=bad-0", "DEAD_LETTERED");
		Answer first = this.other.get("queuesearch/charges?key=none");
		assertThat(first.json().get("scanned").asLong()).isPositive().isLessThan(first.json().get("toScan").asLong());
		assertThat(this.other.get("queuesearch/charges?key=other&cursor=" + first.at("/nextCursor")).status())
			.isEqualTo(400);
	}

	@Test
	@Variant(of = "searchTellsTheFateOfEachRecord")
	void recordThatWaitsDuringAShutdownIsNotProcessedAndAPauseIsNotBeingStuck() {
		// Ordered, or the other instance would take over and process the record at once.
		start((app) -> app.with("kafka-queue.defaults.dispatch.max-in-flight", 1)
			.with("kafka-queue.defaults.ordering", "key")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "25s"));
		Queue queue = this.owner.queue(Charges.ID);
		this.other.post(QUEUE, Map.of("action", "pause", "reason", "INC-7"));
		send("stuck", 1);
		send("fine", 1);
		awaitFate("key=fine-0", "WAITING PAUSE");
		Instant resumed = Instant.now().minusMillis(500);
		this.other.post(QUEUE, Map.of("action", "resume"));
		awaitFate("key=stuck-0", "RUNNING");
		Instant now = Instant.now();
		assertThat(queue.partitions().get(0).stuckFor(now)).isLessThan(Duration.between(resumed, now));

		this.owner.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID).stop(() -> {
		});

		awaitFate("key=fine-0", "UNFINISHED");
		this.owner.bean(Checkout.class).hold.release();
	}

	private JsonNode awaitFate(String query, String fate) {
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(search(query))
				.extracting(
						(record) -> (record.get("state").asString() + " " + record.get("waitsFor").asString("")).trim())
				.as(query)
				.containsExactly(fate));
		return search(query).get(0);
	}

	/** The instances take turns, as behind a balancer. */
	private List<JsonNode> search(String query) {
		List<JsonNode> records = new ArrayList<>();
		String cursor = "";
		for (int step = 0; step == 0 || !cursor.isEmpty(); step++) {
			Answer answer = ((step % 2 == 0) ? this.other : Http.actuator(this.owner))
				.get("queuesearch/charges?" + query + (cursor.isEmpty() ? "" : "&cursor=" + cursor));
			assertThat(answer.status()).as(answer.body()).isEqualTo(200);
			answer.json().get("records").forEach(records::add);
			cursor = answer.at("/nextCursor");
		}
		return records;
	}

	private void start(UnaryOperator<QueueApp.Builder> settings) {
		this.apps.add(settings.apply(Checkout.app(this.topic)).start());
		this.apps.add(settings.apply(Checkout.app(this.topic)).start());
		this.owner = this.apps.get(0);
		this.other = Http.actuator(this.apps.get(1));
		QueueApp.eventually()
			.until(() -> this.apps.stream()
				.allMatch((app) -> app.queue(Charges.ID).partitions().size() == 1
						&& Http.actuator(app).get(QUEUE).at("/summary/all/complete").equals("true")));
		this.partition = this.owner.queue(Charges.ID).partitions().get(0).partition().partition();
	}

	private void send(String value, int count) {
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(this.topic, this.partition, Broker.bytes(value + "-" + number),
					Broker.bytes(value))));
	}

	private Answer skip(String target) {
		return this.other.post(QUEUE, Map.of("action", "skip", "target", target, "reason", "INC-7"));
	}

	private List<String> reported() {
		return Broker.records("queue-reports-" + this.topic)
			.stream()
			.map(ConsumerRecord::value)
			.filter(Objects::nonNull)
			.map((value) -> new String(value, StandardCharsets.UTF_8))
			.toList();
	}

}
