package io.queuestarter.actuate;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * No record gets the outcome of another, or of a delivery that never happened.
 */
@Tag("broker")
class FalseOutcomeTests {

	private final String topic = Broker.newTopic("outcomes", 1);

	private final String notes = this.topic + ".notes";

	private final long timestamp = System.currentTimeMillis();

	@Test
	void recordsOfARecreatedTopicKeepTheirOwnOutcomesAlthoughOffsetsAndTimestampsRepeat() {
		try (QueueApp app = AvroShop.app(this.topic).start()) {
			Http ops = Http.actuator(app).as("ops");
			Broker.send(note(this.notes, "old-good", "fine"));
			Broker.send(note(this.notes, "same", "typo"));
			AvroShop.finish(note(this.notes, "old-last", "fine"));
			// The topic of the journal is only created while its source exists.
			QueueApp.eventually().until(() -> Broker.partitionsOf("queue-reports-" + this.notes) > 0);
			Broker.deleteTopic(this.notes);
			Broker.createTopic(this.notes, 1, Map.of());
			try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
				producer.send(note(this.notes, "new-bad", "typo"));
				producer.send(note(this.notes, "same", "new"));
			}
			QueueApp.eventually().until(() -> Broker.committedOffset(this.notes, this.notes, 0) == 2);

			assertThat(ops.get("queuesearch/notes?key=new-bad").at("/records/0/outcome/text"))
				.isEqualTo("Its dead letter is unresolved.");
			ops.runJob("notes", Map.of("action", "purge", "contains", "typo", "confirm", this.notes + "-dlq"));

			assertThat(ops.get("queuesearch/notes?key=new-bad").at("/records/0/outcome/kind")).isEqualTo("PURGED");
			assertThat(ops.get("queuesearch/notes?key=same").json().at("/records"))
				.extracting((hit) -> hit.at("/payload").asString() + " " + hit.at("/outcome/kind").asString())
				.containsExactlyInAnyOrder("typo PURGED", "new PROCESSED");
		}
	}

	@Test
	void recordsAndLettersOfAnAbortedTransactionAreNeitherFoundNorMerged() {
		try (QueueApp app = AvroShop.app(this.topic).start();
				KafkaProducer<byte[], byte[]> producer = producer(Map.of("transactional.id", this.topic))) {
			Http ops = Http.actuator(app).as("ops");
			AvroShop.finish(note(this.notes, "first", "typo"));
			ProducerRecord<byte[], byte[]> letter = note(this.notes + "-dlq", "aborted", "letter");
			letter.headers().add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(this.notes));
			producer.initTransactions();
			producer.beginTransaction();
			Broker.await(producer.send(letter));
			Broker.await(producer.send(note(this.notes, "aborted", "record")));
			assertThat(ops.get("queuesearch/notes?key=aborted").at("/gaps/0")).contains("open transaction");
			producer.abortTransaction();
			AvroShop.finish(note(this.notes, "last", "fine"));

			assertThat(ops.get("queuesearch/notes?key=aborted").at("/matched")).isEqualTo("0");
			assertThat(ops.get("queuedlq/notes?key=aborted").at("/matched")).isEqualTo("0");
			assertThat(ops.runJob("notes", Map.of("action", "merge", "key", "aborted"))).isZero();
			assertThat(app.bean(AvroShop.class).notes).containsExactly("fine");
		}
	}

	private ProducerRecord<byte[], byte[]> note(String target, String key, String text) {
		return new ProducerRecord<>(target, 0, this.timestamp, Broker.bytes(key), Broker.bytes(text));
	}

	private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> own) {
		Map<String, Object> properties = new HashMap<>(own);
		properties.put("bootstrap.servers", Broker.bootstrap());
		properties.put("max.in.flight.requests.per.connection", 1);
		return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
	}

}
