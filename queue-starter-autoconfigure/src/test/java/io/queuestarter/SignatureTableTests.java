package io.queuestarter;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.GenericMessageListener;
import org.springframework.util.Assert;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each parameter type with each return type and each way to acknowledge, in Java and
 * Kotlin. The Java methods are generated, each beside a {@code @KafkaListener} of the
 * same signature.
 */
class SignatureTableTests {

	/** Each with the stream of its values. */
	private static final Map<String, String> PARAMETERS = new TreeMap<>(Map.of(
	// @formatter:off
			"Ride value", "Stream.of(value)",
			"@Valid RideEvent value", "Stream.of(value)",
			"Message<? extends RideEvent> value", "Stream.of(value.getPayload())",
			"ConsumerRecord<String, Ride> value", "Stream.of(value.value())",
			"Ride ride, ConsumerRecord<String, Ride> value", "Stream.of(value.value())",
			"List<? extends RideEvent> value", "value.stream()",
			"@Valid List<Ride> value", "value.stream()",
			"List<Message<Ride>> value", "value.stream().map(Message::getPayload)",
			"List<ConsumerRecord<String, Ride>> value", "value.stream().map(ConsumerRecord::value)"));
			// @formatter:on

	/** Each with the statement that runs the work. */
	private static final Map<String, String> RESULTS = new TreeMap<>(Map.of("void", "work.run()",
			"CompletableFuture<?>", "return CompletableFuture.runAsync(work, Runnable::run)", "Mono<?>",
			"return Mono.fromRunnable(work)"));

	/** Parameters before the value, each with its call. */
	private static final Map<String, String> ACKNOWLEDGMENTS = new TreeMap<>(
			Map.of("", "", "Acknowledgment ack, ", "ack.acknowledge()", "QueueContext context, ", "context.ack()"));

	private static final List<String> KOTLIN = List.of("sealed", "messages", "records", "acknowledged", "launched",
			"nested", "deferred", "each");

	private final MultiValueMap<String, String> cards = new LinkedMultiValueMap<>();

	private final BiConsumer<String, String> work = (id, card) -> {
		this.cards.add(id, card);
		Assert.state(!card.equals("bad"), "Declined");
	};

	@Test
	void eachSignatureGetsItsValueAndFailsItsRecord(@TempDir Path folder) throws Exception {
		List<Row> rows = rows();
		Map<String, Object> signatures = new LinkedHashMap<>();
		rows.forEach((row) -> signatures.put(row.id(), row));
		KOTLIN.forEach((id) -> signatures.put(id, "Kotlin: " + id));
		PlainListeners plain = new PlainListeners();
		try (URLClassLoader loader = compile(rows, folder);
				QueueSimulator queues = QueueSimulator.of(plain, new KotlinSignatures(this.work),
						loader.loadClass("Generated").getConstructor(BiConsumer.class).newInstance(this.work))) {
			signatures.keySet().forEach((id) -> queues.send(id, json("good")));
			queues.advance(Duration.ofSeconds(1));
			Map<String, TestRecord> bad = sendToAll(queues, signatures.keySet(), json("bad"));
			queues.advance(Duration.ofSeconds(1));
			Map<String, TestRecord> malformed = sendToAll(queues, signatures.keySet(), "{");
			queues.advance(Duration.ofSeconds(15));

			signatures.forEach((id, signature) -> {
				assertThat(this.cards.get(id)).as("%s", signature).first().isEqualTo("good");
				assertThat(this.cards.get(id)).as("%s", signature).hasSize(11).filteredOn("bad"::equals).hasSize(10);
				assertThat(bad.get(id).awaitDeadLettered().exceptionMessage()).as("%s", signature)
					.isEqualTo("Declined");
				assertThat(malformed.get(id).awaitDeadLettered().reason()).as("%s", signature)
					.isEqualTo("unprocessable");
			});
			rows.stream().filter(Row::isPlain).forEach((row) -> {
				plain.deliver(row, "good");
				assertThat(this.cards.get("plain-" + row.id())).as("%s", row).containsExactly("good");
			});
		}
	}

	@Test
	void kotlinsTimeoutAndCancelledScopeCostNoRecord() {
		try (QueueSimulator queues = QueueSimulator.of(new KotlinSignatures(this.work))) {
			assertThat(queues.send("impatient", json("good")).awaitProcessed().attempts()).isEqualTo(6);

			queues.send("fragile", json("bad")).awaitDeadLettered();
			queues.send("fragile", json("good")).awaitRetried();
		}
	}

	private static String json(String card) {
		return "{\"type\":\"ride\",\"card\":\"" + card + "\"}";
	}

	private static Map<String, TestRecord> sendToAll(QueueSimulator queues, Set<String> ids, String value) {
		return ids.stream().collect(Collectors.toMap(Function.identity(), (id) -> queues.send(id, value)));
	}

	private static List<Row> rows() {
		List<Row> rows = new ArrayList<>();
		PARAMETERS.keySet()
			.forEach((parameter) -> RESULTS.keySet()
				.forEach((result) -> ACKNOWLEDGMENTS.keySet()
					.forEach((acknowledgment) -> rows
						.add(new Row("row" + rows.size(), result, acknowledgment, parameter)))));
		// Startup refuses a batch with a QueueContext.
		rows.removeIf((row) -> row.isBatch() && !row.isPlain());
		return rows;
	}

	private static URLClassLoader compile(List<Row> rows, Path folder) throws IOException {
		String imports = Stream
			.of("java.util", "java.util.concurrent", "java.util.function", "java.util.stream", "io.queuestarter",
					"jakarta.validation", "org.apache.kafka.clients.consumer", "org.springframework.kafka.annotation",
					"org.springframework.kafka.support", "org.springframework.messaging", "reactor.core.publisher")
			.map("import %s.*;"::formatted)
			.collect(Collectors.joining());
		Path source = Files.writeString(folder.resolve("Generated.java"),
				imports + "public record Generated(BiConsumer<String, String> cards) {"
						+ rows.stream().map(Row::source).collect(Collectors.joining()) + "}");
		assertThat(ToolProvider.getSystemJavaCompiler()
			.run(null, null, null, "-proc:none", "-cp", System.getProperty("java.class.path"), source.toString()))
			.isZero();
		return new URLClassLoader(new URL[] { folder.toUri().toURL() }, SignatureTableTests.class.getClassLoader());
	}

	private record Row(String id, String result, String acknowledgment, String parameter) {

		boolean isBatch() {
			return this.parameter.contains("List");
		}

		boolean isPlain() {
			return !this.acknowledgment.contains("QueueContext");
		}

		/** After its short timeout, a record that was not settled would run again. */
		String source() {
			return method("QueueListener", this.id, "timeout = \"1s\"") + (isPlain() ? method("KafkaListener",
					"plain-" + this.id, "autoStartup = \"false\", batch = \"" + isBatch() + "\"") : "");
		}

		private String method(String annotation, String name, String attributes) {
			return """
					@%1$s(id = "%2$s", topics = "%2$s", groupId = "%2$s", %3$s)
					%4$s %5$s(%6$s) {
						Runnable work = () -> { %7$s.forEach((one) -> cards.accept("%2$s", ((Ride) one).getCard())); %8$s; };
						%9$s;
					}
					"""
				.formatted(annotation, name, attributes, this.result, name.replace('-', '_'),
						this.acknowledgment + this.parameter, PARAMETERS.get(this.parameter),
						ACKNOWLEDGMENTS.get(this.acknowledgment), RESULTS.get(this.result));
		}

	}

	/** Calls them as their container would, with the value of a JSON deserializer. */
	static class PlainListeners {

		@Autowired
		KafkaListenerEndpointRegistry registry;

		@SuppressWarnings("unchecked")
		void deliver(Row row, String card) {
			Ride ride = new Ride();
			ride.setCard(card);
			ConsumerRecord<String, Ride> record = new ConsumerRecord<>(row.id(), 0, 0, null, ride);
			((GenericMessageListener<Object>) this.registry.getListenerContainer("plain-" + row.id())
				.getContainerProperties()
				.getMessageListener()).onMessage(row.isBatch() ? List.of(record) : record, () -> {
				}, null);
		}

	}

}
