package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.Journal;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The group's offset was committed by another tool, with metadata that is no acked set. A
 * queue that takes over must start at the offset, run every record from there on, and say
 * once that it does not understand the metadata.
 */
@Tag("threads")
@ExtendWith(OutputCaptureExtension.class)
@Tag("broker")
class CommitMetadataTests {

	/*
	 * Every second of 2,000 records waits for its next attempt, which takes 300
	 * characters to tell.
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
				cluster.send(topic, 1, 2_000);
				QueueApp app = trial.start("spring.kafka.bootstrap-servers=" + cluster.bootstrap());
				trial.awaitHandled(1_000);

				QueueApp.eventually()
					.untilAsserted(() -> assertThat(Trial.queue(app).partitions()).singleElement()
						.satisfies((view) -> assertThat(view.commit().metadataLength()).isBetween(20, 100)));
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

}
