package io.queuestarter;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** A held key gives way on a real broker. The rules are tested in the simulation. */
@Tag("slow")
class HeldKeyRetentionBrokerTests {

	@ParameterizedTest
	@CsvSource({ "delete,retention.ms,10000", "delete,retention.bytes,1000000", "compact,delete.retention.ms,10000" })
	@Variant(of = "HeldKeyRetentionTests#heldRecordBecomesALetterBeforeItsDeletionAndItsFollowersRun")
	void heldRecordBecomesALetter(String policy, String setting, String value) {
		String topic = Broker.newTopic("held", 1, Map.of("cleanup.policy", policy, setting, value));
		try (QueueApp app = QueueApp.of(Accounts.class).with("topic", topic).start()) {
			List<String> booked = app.bean(Accounts.class).booked;
			Broker.send(topic, "ready", "0");
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 1);

			Broker.send(topic, "a", "bad");
			Broker.send(topic, "a", "2");
			Broker.send(topic, "a", null);
			Broker.sendAll(IntStream.range(0, 90)
				.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes("k" + number), new byte[10_000])));

			DeadLetter letter = DeadLetter.awaitOne(topic);
			assertThat(letter.value()).isEqualTo("bad");
			assertThat(letter.reason()).isEqualTo("retention");
			QueueApp.eventually().untilAsserted(() -> assertThat(booked).containsExactly("2", "null"));
			Charges.awaitFinding(app, "RETENTION", "its " + setting + " is " + value);
		}
	}

	/** Each record has its own transaction, and so a marker that is about as large. */
	@Test
	@Variant(of = "HeldKeyRetentionTests#heldRecordBecomesALetterBeforeItsDeletionAndItsFollowersRun")
	void markersOfTransactionsCountTowardsTheSize() {
		String topic = Broker.newTopic("markers", 1, Map.of("retention.bytes", "30000"));
		try (QueueApp app = QueueApp.of(Accounts.class).with("topic", topic).start();
				KafkaProducer<String, String> producer = new KafkaProducer<>(Map.of("bootstrap.servers",
						Broker.bootstrap(), "transactional.id", topic, "retry.backoff.ms", 5), new StringSerializer(),
						new StringSerializer())) {
			Broker.send(topic, "a", "bad");
			producer.initTransactions();
			for (int number = 0; number < 190; number++) {
				producer.beginTransaction();
				producer.send(new ProducerRecord<>(topic, "b", "1"));
				producer.commitTransaction();
			}

			assertThat(DeadLetter.awaitOne(topic).reason()).isEqualTo("retention");
			Charges.awaitFinding(app, "RETENTION", "retention.bytes");
		}
	}

	static class Accounts {

		final List<String> booked = new CopyOnWriteArrayList<>();

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", ordering = "key")
		void book(ConsumerRecord<String, String> entry) {
			if ("bad".equals(entry.value())) {
				throw new IllegalStateException("Locked");
			}
			if (entry.key().equals("a")) {
				this.booked.add(String.valueOf(entry.value()));
			}
		}

	}

}
