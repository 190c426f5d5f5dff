package io.queuestarter.actuate;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import com.google.protobuf.StringValue;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records are found and shown as their handler sees them.
 */
@Tag("broker")
class DecodedContentTests {

	private final String topic = Broker.newTopic("decoded", 1);

	@Test
	void longKeysAndAvroAndProtobufPayloadsAreFoundAndShown() throws IOException {
		try (QueueApp app = AvroShop.app(this.topic).start()) {
			Http ops = Http.actuator(app).as("ops");
			ProducerRecord<byte[], byte[]> declined = AvroShop.order(this.topic, 4712, "Bob", -995);
			Broker.send(AvroShop.order(this.topic, 4711, "Ada", 1250));
			AvroShop.finish(declined);
			AvroShop.finish(new ProducerRecord<>(this.topic + ".names", StringValue.of("Müller").toByteArray()));

			for (String query : List.of("key=4711", "contains=1250")) {
				assertThat(Stream
					.of("/matched", "/complete", "/records/0/outcome/kind", "/records/0/key", "/records/0/decoded/key",
							"/records/0/decoded/payload")
					.map(ops.get("queuesearch/billing?" + query)::at)).containsExactly("1", "true", "PROCESSED",
							"AAAAAAAAEmc=", "4711", "{\"customer\": \"Ada\", \"cents\": 1250}");
			}
			Answer letters = ops.get("queuedlq/billing?key=4712&contains=-995");
			assertThat(letters.at("/records/0/decoded/payload")).contains("Bob");
			assertThat(letters.at("/records/0/payload")).asBase64Decoded().isEqualTo(declined.value());
			assertThat(ops.get("queuesearch/names?contains=value").at("/records/0/decoded/payload"))
				.isEqualTo("value: \"Müller\"\n");
			assertThat(Http.actuator(app).as("support").get("queuesearch/billing?key=4711").body())
				.contains("PROCESSED")
				.doesNotContain("Ada");
			assertThat(ops.runJob("billing", Map.of("action", "purge", "key", "4712", "confirm", this.topic + "-dlq")))
				.isOne();
			assertThat(AvroShop.DECODED).noneMatch((call) -> call.startsWith(this.topic + "-dlq"));
		}
	}

	@Test
	void searchThatCannotCompareSaysSoAndNeverDecodesWhatHasCrashed() throws IOException {
		try (QueueApp app = AvroShop.app(this.topic).start()) {
			Http ops = Http.actuator(app).as("ops");
			Broker.send(AvroShop.order(this.topic, 1, "Deadly", 77));
			AvroShop.finish(new ProducerRecord<>(this.topic, new byte[] { 0, 0, 7 }));
			Broker.send(crashLetterOfTheFirstRecord());
			Broker.send(AvroShop.order(this.topic, 2, "Bob", -5));
			AvroShop.finish(AvroShop.order(this.topic, 3, "Bob", -5));
			AvroShop.finish(AvroShop.order(this.topic + ".notes", 4711, "Ada", 5));
			AvroShop.DECODED.remove(this.topic + " Deadly");

			assertThat(ops.get("queuesearch/billing?contains=77").body()).contains("\"complete\":false", "could crash",
					"has failed");
			assertThat(ops.get("queuesearch/billing?key=1").at("/records/0/decoded/problem")).contains("could crash");
			assertThat(ops.get("queuesearch/notes?key=4711").body()).contains("\"complete\":false",
					"Some keys are not compared, because they are binary");
			String cursor = ops.get("queuedlq/billing?contains=Bob&limit=1").at("/nextCursor");
			assertThat(ops.get("queuedlq/billing?contains=Bob&cursor=" + cursor).body()).contains("\"matched\":1",
					"\"complete\":false", "An earlier step");
			assertThat(ops.post("queuedlq/billing", Map.of("action", "merge", "contains", "Bob"))
				.at("/plan/skipped/not_compared")).isEqualTo("2");
			requireEnd(ops, "queuesearch/billing?contains=Bob", "");
			requireEnd(ops, "queuedlq/billing?contains=Bob&limit=1", "");
			requireEnd(ops, "queuedlq/billing?contains=Bob&limit=1", "&cursor=newest");
			assertThat(AvroShop.DECODED).doesNotContain(this.topic + " Deadly");
		}
	}

	@Test
	void maskedDigitsAreNeitherShownNorConfirmedNorStoredWithTheException() throws IOException {
		try (QueueApp app = AvroShop.withMask(AvroShop.app(this.topic))
			.with("kafka-queue.defaults.dlq.exception-details", false)
			.start()) {
			Http ops = Http.actuator(app).as("ops");
			AvroShop.finish(AvroShop.order(this.topic, 1, "Ada " + AvroShop.CARD, -1));
			AvroShop.finish(new ProducerRecord<>(this.topic + ".notes", Broker.bytes("typo Ada " + AvroShop.CARD)));

			for (String path : List.of("queuedlq/billing", "queuedlq/notes", "queuesearch/billing",
					"queuesearch/notes")) {
				assertThat(ops.get(path + "?contains=Ada").body()).contains("Ada ****").doesNotContain(AvroShop.CARD);
				assertThat(ops.get(path + "?contains=41111").body().replace("41111", "42222"))
					.contains("\"matched\":0", "masked parts")
					.isEqualTo(ops.get(path + "?contains=42222").body());
			}
			assertThat(ops.runJob("notes", Map.of("action", "merge", "contains", AvroShop.CARD))).isZero();
			assertThat(ops.get("queuejobs").at("/jobs/0/filter/contains")).isEqualTo("****");
			assertThat(Broker.letters(this.topic + "-dlq").get(0).headers()).extracting(Header::key)
				.contains(KafkaHeaders.DLT_EXCEPTION_FQCN)
				.doesNotContain(KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
		}
	}

	@Test
	void jobLeavesTheLettersThatItsPlanCouldNotDecode() throws IOException {
		try (QueueApp app = AvroShop.app(this.topic).start()) {
			Http ops = Http.actuator(app).as("ops");
			Broker.send(AvroShop.order(this.topic, 1, "Ada", -995));
			AvroShop.finish(AvroShop.order(this.topic, 2, "Bob", -995));
			AvroShop.FAILING.add(this.topic + " Ada");
			Answer plan = ops.post("queuedlq/billing", Map.of("action", "purge", "contains", "-995"));
			AvroShop.FAILING.clear();

			assertThat(plan.at("/plan/toMove")).isEqualTo("1");
			assertThat(ops.runJob("billing",
					Map.of("action", "purge", "planId", plan.at("/planId"), "confirm", plan.at("/confirm"))))
				.isOne();
			assertThat(ops.get("queuedlq/billing").at("/records/0/decoded/key")).isEqualTo("1");
		}
	}

	/** Pages until {@code complete}, as a script does. */
	private static void requireEnd(Http ops, String search, String start) {
		List<Answer> pages = new ArrayList<>(List.of(ops.get(search + start)));
		String cursor = "";
		while (!pages.get(0).at("/complete").equals("true")) {
			assertThat(pages).hasSizeLessThan(10);
			assertThat(pages.get(0).body()).contains("\"nextCursor\":\"");
			cursor = pages.get(0).at("/nextCursor");
			pages.add(0, ops.get(search + "&cursor=" + cursor));
		}
		assertThat(pages.stream().mapToInt((page) -> Integer.parseInt(page.at("/matched"))).sum()).isEqualTo(2);
		assertThat(pages.get(0).body()).contains("\"records\":[]", "\"nextCursor\":null",
				pages.get(1).body().replaceFirst(".*(\"gaps\":\\[\".*?]).*", "$1"));
		assertThat(ops.get(search + "&cursor=" + cursor.substring(0, cursor.length() - 8)).status()).isEqualTo(400);
	}

	private ProducerRecord<byte[], byte[]> crashLetterOfTheFirstRecord() throws IOException {
		ProducerRecord<byte[], byte[]> letter = AvroShop.order(this.topic + "-dlq", 1, "Deadly", 77);
		letter.headers()
			.add(DeadLetterHeaders.REASON, Broker.bytes("crash"))
			.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(this.topic))
			.add(KafkaHeaders.DLT_ORIGINAL_PARTITION, new byte[4])
			.add(KafkaHeaders.DLT_ORIGINAL_OFFSET, new byte[8])
			.add(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, new byte[8]);
		return letter;
	}

}
