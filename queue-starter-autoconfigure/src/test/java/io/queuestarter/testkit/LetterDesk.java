package io.queuestarter.testkit;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.support.KafkaHeaders;
import tools.jackson.databind.JsonNode;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handles the dead letters of {@link Charges} through the endpoints.
 */
public record LetterDesk(QueueApp app) implements AutoCloseable {

	public static LetterDesk of(QueueApp.Builder app) {
		return new LetterDesk(app.web()
			.with("management.endpoints.web.exposure.include", "*")
			.with("management.endpoints.access.default", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.start());
	}

	/**
	 * Writes letters of the group that is named like their source topic. Their values are
	 * their numbers.
	 */
	public static void write(Map<String, Object> connection, String topic, int count, IntFunction<String> exception) {
		Map<String, Object> settings = new HashMap<>(connection);
		settings.putAll(Map.of("max.in.flight.requests.per.connection", 1, "batch.size", 100_000, "buffer.memory",
				200_000_000));
		AtomicInteger written = new AtomicInteger();
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(),
				new StringSerializer())) {
			int partitions = producer.partitionsFor(topic + "-dlq").size();
			for (int number = 0; number < count; number++) {
				ProducerRecord<String, String> letter = new ProducerRecord<>(topic + "-dlq", number % partitions, null,
						Integer.toString(number));
				letter.headers()
					.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(topic))
					.add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, Broker.bytes(topic))
					.add(KafkaHeaders.DLT_EXCEPTION_FQCN, Broker.bytes(exception.apply(number)));
				producer.send(letter, (place, error) -> written.addAndGet((error != null) ? 0 : 1));
			}
		}
		assertThat(written).hasValue(count);
	}

	/**
	 * The complete count by exception.
	 */
	public Map<String, Integer> causes() {
		JsonNode topic = RigService.patiently()
			.until(() -> Http.actuator(this.app).get("queuedlq").json().at("/queues/0"),
					(queue) -> queue.at("/topics/0/complete").asBoolean(false))
			.at("/topics/0");
		Map<String, Integer> causes = new HashMap<>();
		topic.get("byException").properties().forEach((cause) -> causes.put(cause.getKey(), cause.getValue().asInt()));
		assertThat(topic.get("depth").asInt()).isEqualTo(causes.values().stream().mapToInt(Integer::intValue).sum());
		return causes;
	}

	/**
	 * Completes a plan and executes it. Returns the number of letters, which must be the
	 * same in both.
	 */
	public int run(Map<String, Object> request) {
		Http http = Http.actuator(this.app);
		Http.Answer plan = RigService.patiently()
			.until(() -> http.post("queuedlq/" + Charges.ID, request),
					(answer) -> !answer.at("/plan/complete").equals("false"));
		assertThat(plan.status()).as(plan.body()).isEqualTo(200);
		String confirm = (plan.at("/deletes").equals("true") ? "delete " : "")
				+ this.app.queue(Charges.ID).topics().deadLetters().iterator().next();
		Http.Answer started = http.post("queuedlq/" + Charges.ID, Map.of("action", plan.at("/action"), "planId",
				plan.at("/planId"), "dryRun", false, "confirm", confirm));
		assertThat(started.status()).as(started.body()).isEqualTo(202);
		Http.Answer job = RigService.patiently()
			.until(() -> http.get("queuejobs/" + started.at("/job/id")), (answer) -> !answer.at("/ended").isEmpty());
		assertThat(job.at("/status")).as(job.at("/lastError")).isEqualTo("COMPLETED");
		assertThat(job.at("/moved")).isEqualTo(plan.at("/plan/toMove"));
		return Integer.parseInt(job.at("/moved"));
	}

	@Override
	public void close() {
		this.app.close();
	}

}
