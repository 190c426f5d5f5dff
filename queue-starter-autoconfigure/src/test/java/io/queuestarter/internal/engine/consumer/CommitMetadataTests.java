package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.Journal;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The group's offset was committed by another tool, with metadata that is no acked set. A
 * queue that takes over must start at the offset, run every record from there on, and say
 * once that it does not understand the metadata.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("broker")
class CommitMetadataTests {

	/*
	 * Every second of 700 records waits for its next attempt, which takes over 100
	 * characters to tell. The smallest window has room for them.
	 */
	@Test
	void commitsTellWhatFitsIfTheBrokerAllowsLessMetadata() {
		try (Cluster cluster = Cluster.of(1, Map.of("offset.metadata.max.bytes", "100"))) {
			String topic = cluster.newTopic("short", 1);
			try (Trial trial = Trial.in(topic)) {
				trial.work((record) -> {
					if (record.offset() % 2 == 0) {
						throw new QueueRetryException(Duration.ofMinutes(1));
					}
					return true;
				});
				cluster.send(topic, 1, 700);
				QueueApp app = trial.start("spring.kafka.bootstrap-servers=" + cluster.bootstrap());
				trial.awaitHandled(350);

				QueueApp.eventually()
					.untilAsserted(() -> assertThat(Trial.queue(app).partitions()).singleElement()
						.satisfies((view) -> assertThat(view.commit().metadataLength()).isBetween(20, 100)));
			}
		}
	}

	/*
	 * Five of 100 keys fail, and 12,000 records are twice the window. The second instance
	 * inherits the keys, and finds the limit again.
	 */
	@Test
	@Variant(of = "commitsTellWhatFitsIfTheBrokerAllowsLessMetadata")
	void keysAreDeferredAndNothingRepeatsWithTheLimitOfEventHubs() {
		try (Cluster cluster = Cluster.of(1, Map.of("offset.metadata.max.bytes", "1024"))) {
			String topic = cluster.newTopic("hubs", 1);
			Accounts accounts = new Accounts();
			for (int expected : List.of(11_400, 22_800, 24_000)) {
				accounts.isRepaired = expected == 24_000;
				if (!accounts.isRepaired) {
					sendToAccounts(cluster, topic);
				}
				try (QueueApp app = QueueApp.of()
					.with("topic", topic)
					.with("spring.kafka.bootstrap-servers", cluster.bootstrap())
					.prepare((context) -> context.registerBean(Accounts.class, () -> accounts))
					.start()) {
					QueueApp.eventually().until(() -> accounts.successes.size() == expected);
				}
			}
			assertThat(accounts.successes.values()).containsOnly(1);
		}
	}

	private static void sendToAccounts(Cluster cluster, String topic) {
		try (Producer<String, String> producer = new KafkaProducer<>(Map.of("bootstrap.servers", cluster.bootstrap()),
				new StringSerializer(), new StringSerializer())) {
			for (int number = 0; number < 12_000; number++) {
				producer.send(new ProducerRecord<>(topic, "account-" + number % 100, Integer.toString(number)));
			}
		}
	}

	@ParameterizedTest
	@Cases(value = { "hello", "qs2r!!", "qs3rAAEC" }, variants = { "\u0001\u0000\u0007", "AQAAAZ2k3ul_" })
	void foreignMetadataIsIgnoredWithOneWarningAndTheOffsetHonoured(String metadata, CapturedOutput output) {
		try (Trial trial = Trial.on("foreign", 1)) {
			trial.send(1, 20);
			for (long offset = 0; offset < 5; offset++) {
				trial.journal().settle(trial.partition(0), offset);
			}
			Broker.await(Broker.admin()
				.alterConsumerGroupOffsets(trial.topic(),
						Map.of(trial.partition(0), new OffsetAndMetadata(5, metadata)))
				.all());

			trial.start();

			trial.awaitHandled(15);
			trial.awaitCommitted(20);
			assertThat(Journal.offsets(trial.journal().started())).hasSize(15).startsWith(5L).doesNotHaveDuplicates();
			assertThat(trial.metadata(0)).isEmpty();
			assertThat(output.getAll().split("was not written by a queue of this version and is ignored", -1))
				.hasSize(2);
		}
	}

	static final class Accounts {

		final Map<Long, Integer> successes = new ConcurrentHashMap<>();

		volatile boolean isRepaired;

		@QueueListener(id = "accounts", topics = "${topic}", groupId = "${topic}", ordering = "key")
		void handle(ConsumerRecord<String, String> record) {
			if (record.offset() % 100 < 5 && !this.isRepaired) {
				throw new QueueRetryException(Duration.ofMinutes(1));
			}
			this.successes.merge(record.offset(), 1, Integer::sum);
		}

	}

}
