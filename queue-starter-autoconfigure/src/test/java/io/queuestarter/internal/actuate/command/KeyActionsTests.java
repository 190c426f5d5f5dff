package io.queuestarter.internal.actuate.command;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.actuate.OpenApi;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The view of keys and the actions on them, over HTTP. */
@Tag("broker")
class KeyActionsTests {

	/** The queue orders it by its digest, which is also the key of other records. */
	private static final byte[] LONG_KEY = Broker.bytes("acct-" + "7".repeat(100));

	private final String topic = Broker.newTopic("entries", 1);

	private final OpenApi api = new OpenApi();

	@Test
	void actionTakesOnlyTheExactKeyUpToThePlansLastOffset() {
		byte[] digest = Digests.sha256().digest(LONG_KEY);
		send(LONG_KEY, "bad", LONG_KEY, "1", digest, "other key", null, "no key", LONG_KEY, "4");
		try (QueueApp app = app().start()) {
			Http http = Http.actuator(app);
			Http.Answer keys = RigService.patiently()
				.until(() -> this.api.get(http, "queues/ledger/keys"), (answer) -> answer.at("/failing").equals("1"));
			assertThat(keys.at("/keys/0/key")).startsWith("acct-777");
			assertThat(keys.at("/keys/0/nullKey")).isEqualTo("false");
			assertThat(keys.at("/keys/0/message")).isEqualTo("Locked; caused by: row 12");

			assertThat(Stream.of("after=start", "name=" + new String(LONG_KEY, StandardCharsets.UTF_8)))
				.allMatch((query) -> this.api.get(http, "queues/ledger/keys?" + query)
					.at("/keys/0/message")
					.startsWith("Locked"));
			assertThat(Stream.of("keys?after=7", "keys?after=start&name=a", "tenants?after=start"))
				.allMatch((path) -> http.get("queues/ledger/" + path).status() == 400);
			assertThat(act(http, "dead-letter-key", "target", this.topic + "-0@1").at("/type"))
				.isEqualTo("queue/not-first-of-key");
			assertThat(act(http, "dead-letter-key", "target", this.topic + "-0@99").status()).isEqualTo(404);
			assertThat(act(http, "dead-letter-key", "target", "acct-7").status()).isEqualTo(400);
			assertThat(act(http, "cancel-key", "target", this.topic + "-0@0-4").status()).isEqualTo(400);
			assertThat(act(http, "retry", "target", this.topic + "-0@1").at("/command/carriedOut")).isEqualTo("false");
			Http.Answer plan = act(http, "dead-letter-key", "target", this.topic + "-0@0");
			assertThat(plan.at("/command/plan/lastOffset")).isEqualTo("4");
			assertThat(act(http, "skip-key", "planId", plan.at("/command/plan/planId")).at("/type"))
				.isEqualTo("queue/unknown-plan");
			send(LONG_KEY, "after the plan");

			assertThat(
					act(http, "dead-letter-key", "planId", plan.at("/command/plan/planId")).at("/command/carriedOut"))
				.isEqualTo("true");

			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 6);
			RigService.patiently().until(() -> act(http, "skip-key", "target", this.topic + "-0@2").status() == 404);
			assertThat(app.bean(Ledger.class).booked).containsExactly("no key", "other key", "after the plan");
			assertThat(http.get("queuedlq/ledger")
				.json()
				.get("records")
				.valueStream()
				.map((letter) -> letter.get("payload").asString())).containsExactly("bad", "1", "4");
		}
	}

	@Test
	void skipDoesNotDropWhatIsBeingDeadLetteredUntilThatIsCancelled() {
		byte[] key = Broker.bytes("acct-7");
		send(key, "bad", key, "1");
		// It takes no letter, so the action cannot finish.
		Broker.createTopic(this.topic + "-dlq", 1, Map.of("max.message.bytes", "100"));
		try (QueueApp app = app().start()) {
			Http http = Http.actuator(app);
			RigService.patiently().until(() -> http.get("queues/ledger/keys").at("/failing").equals("1"));
			String skip = act(http, "skip-key", "target", this.topic + "-0@0").at("/command/plan/planId");
			String save = act(http, "dead-letter-key", "target", this.topic + "-0@0").at("/command/plan/planId");
			CompletableFuture<Http.Answer> saving = CompletableFuture.supplyAsync(() -> http.post("queues/ledger",
					Map.of("action", "dead-letter-key", "planId", save, "reason", "INC-7")));
			RigService.patiently().until(() -> !QueueControl.of(app.queue("ledger")).commands().results().isEmpty());

			assertThat(act(http, "skip-key", "planId", skip).at("/type")).isEqualTo("queue/key-action-running");
			assertThat(act(http, "cancel-key", "target", this.topic + "-0@0-1").at("/command/carriedOut"))
				.isEqualTo("true");
			assertThat(saving.join().at("/command/carriedOut")).isEqualTo("false");
			act(http, "skip-key", "planId", skip);

			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 2);
			assertThat(app.bean(Ledger.class).booked).isEmpty();
		}
	}

	@Test
	void nullKeyWhoseFirstRecordHasLeftTheTopicCanBeSkippedDuringAPause() {
		send(null, "bad", null, "1", null, "2");
		try (QueueApp app = app().start()) {
			Http http = Http.actuator(app);
			RigService.patiently().until(() -> http.get("queues/ledger/keys").at("/keys/0/records").equals("3"));
			assertThat(this.api.get(http, "queues/ledger/keys").at("/keys/0/nullKey")).isEqualTo("true");
			RigService.patiently().until(() -> http.get("queues/ledger/keys").at("/failing").equals("1"));
			assertThat(http.get("queues/ledger/" + this.topic + "-0").json().at("/records/0/actions").toString())
				.contains("skip-key");
			Broker.await(Broker.admin()
				.deleteRecords(Map.of(new TopicPartition(this.topic, 0), RecordsToDelete.beforeOffset(1)))
				.all());
			http.post("queues/ledger", Map.of("action", "pause", "reason", "INC-7"));

			assertThat(http.get("queues/ledger/" + this.topic + "-0").json().at("/records/1/actions").toString())
				.doesNotContain("key");
			assertThat(http.get("queues/ledger/" + this.topic + "-0").json().at("/records/0/actions").toString())
				.doesNotContain("retry");
			assertThat(act(http, "retry", "target", this.topic + "-0@0").at("/command/carriedOut")).isEqualTo("false");
			assertThat(act(http, "skip-key", "target", this.topic + "-0@1").status()).isEqualTo(409);
			Http.Answer plan = act(http, "skip-key", "target", this.topic + "-0@0");
			assertThat(act(http, "skip-key", "planId", plan.at("/command/plan/planId")).at("/command/plan/records"))
				.isEqualTo("3");

			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 3);
			assertThat(app.bean(Ledger.class).booked).isEmpty();
		}
	}

	@Test
	void readerWithoutTheRightSeesNeitherKeyNorMessage() {
		send(Broker.bytes("acct-7"), "bad", Broker.bytes("acct-7"), "1");
		try (QueueApp app = app().with("kafka-queue.dlq.show-payloads", "never")
			.with("kafka-queue.defaults.dlq.enabled", false)
			.start()) {
			Http http = Http.actuator(app);
			RigService.patiently()
				.until(() -> http.get("queues/ledger").at("/summary/all/verdict/text").startsWith("Offset 0 has held"));

			assertThat(http.get("queues/ledger/keys").at("/keys/0/key")).isEqualTo("***");
			assertThat(http.get("queues/ledger/keys?after=start").at("/keys/0/key")).isEqualTo("***");
			assertThat(http.get("queues/ledger/keys?name=acct-7").status()).isEqualTo(403);
			assertThat(http.get("queues/ledger/keys").json().at("/keys/0/actions").toString())
				.isEqualTo("[\"retry\",\"skip\",\"skip-key\"]");
			assertThat(act(http, "dead-letter-key", "target", this.topic + "-0@0").status()).isEqualTo(409);
			assertThat(List.of(http.get("queues"), http.get("queues/ledger"), http.get("queues/ledger/keys"),
					http.get("queues/ledger/" + this.topic + "-0"),
					act(http, "skip-key", "target", this.topic + "-0@0")))
				.allSatisfy((answer) -> assertThat(answer.body()).doesNotContain("acct-7", "Locked"));
		}
	}

	@Test
	@Variant(of = "actionTakesOnlyTheExactKeyUpToThePlansLastOffset")
	void numberIsFoundByNameAndOtherNamesAreNotTakenForAbsentKeys() {
		send(ByteBuffer.allocate(Long.BYTES).putLong(42).array(), "bad");
		try (QueueApp app = app().with("spring.kafka.consumer.key-deserializer", LongDeserializer.class.getName())
			.start()) {
			Http http = Http.actuator(app);
			RigService.patiently().until(() -> http.get("queues/ledger/keys").at("/failing").equals("1"));

			assertThat(http.get("queues/ledger/keys?name=42").at("/keys/0/target")).isEqualTo(this.topic + "-0@0");
			assertThat(http.get("queues/ledger/keys?name=43").json().get("keys").toString()).isEqualTo("[]");
			assertThat(http.get("queues/ledger/keys?name=acct-7").at("/type")).isEqualTo("queue/key-not-text");
		}
	}

	private QueueApp.Builder app() {
		return Checkout.exposed(QueueApp.of(Ledger.class))
			.with("topic", this.topic)
			.with("kafka-queue.defaults.retry.max-attempts", 1_000);
	}

	private Http.Answer act(Http http, String action, String name, String value) {
		return this.api.post(http, "queues/ledger", Map.of("action", action, name, value, "reason", "INC-7"));
	}

	private void send(Object... keysAndValues) {
		for (int index = 0; index < keysAndValues.length; index += 2) {
			Broker.send(new ProducerRecord<>(this.topic, (byte[]) keysAndValues[index],
					Broker.bytes((String) keysAndValues[index + 1])));
		}
	}

	static class Ledger {

		final List<String> booked = new CopyOnWriteArrayList<>();

		@QueueListener(id = "ledger", topics = "${topic}", groupId = "${topic}", ordering = "key")
		void book(String entry) {
			if (entry.equals("bad")) {
				throw new IllegalStateException("Locked", new IllegalArgumentException("row 12"));
			}
			this.booked.add(entry);
		}

	}

}
