package io.queuestarter.internal.control.jobs;

import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.InProcessBroker;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/** What a purge of all letters erases. */
@Tag("broker")
class PurgeOfAllTests {

	@Test
	void deletionStopsAtALetterThatNamesNoGroup() {
		String topic = Broker.newTopic("purge", 1);
		String letters = topic + "-dlq";
		Broker.createTopic(letters, 1, Map.of());
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), topic, 2, (number) -> "OfSpring");
		ProducerRecord<byte[], byte[]> foreign = new ProducerRecord<>(letters, Broker.bytes("of another service"));
		foreign.headers().add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(topic));
		Broker.send(foreign);
		Broker.send(letters, null, "without headers");
		try (QueueApp app = Checkout.exposed(QueueApp.of(Charges.class)).with("topic", topic).start()) {
			Http http = Http.actuator(app);
			Http.Answer plan = http.post("queuedlq/charges", Map.of("action", "purge"));
			http.runJob(Charges.ID, Map.of("action", "purge", "confirm", "delete " + letters));
			JobView job = app.bean(DeadLetterJobs.class).all().getFirst();

			assertThat(plan.at("/plan/keptFrom/" + letters + "-0")).isEqualTo("2");
			assertThat(job.keptFrom()).isEqualTo(Map.of(letters + "-0", 2L));
			assertThat(job.notDeleted()).isEqualTo(2);
			assertThat(Broker.records(letters)).map(ConsumerRecord::offset).startsWith(2L, 3L);
		}
	}

	@Test
	@Tag("slow")
	void payloadsLeaveTheDiskSoonAfterTheSegmentTime() {
		try (InProcessBroker broker = InProcessBroker
			.with(Map.of("log.retention.check.interval.ms", "300", "log.initial.task.delay.ms", "0"));
				Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
			Broker.await(
					admin
						.createTopics(
								List.of(new NewTopic("trips", 1, (short) 1),
										new NewTopic("trips-dlq", 1, (short) 1)
											.configs(Map.of("retention.ms", "-1", "segment.ms", "8000"))))
						.all());
			try (QueueApp app = QueueApp.of(Charges.class)
				.with("topic", "trips")
				.with("spring.kafka.bootstrap-servers", broker.bootstrap())
				.with("kafka-queue.metrics.dlq-depth-interval", "1s")
				.start()) {
				LetterDesk.write(Map.of("bootstrap.servers", broker.bootstrap()), "trips", 1_000, (number) -> "Bad");
				Charges.runJob(app, JobAction.PURGE, JobTarget.HANDLER);
				assertThat(bytesOnDisk(admin)).isGreaterThan(50_000);

				RigService.patiently().until(() -> bytesOnDisk(admin) < 1_000);
				RigService.patiently()
					.untilAsserted(() -> assertThat(Broker.records(broker.bootstrap(), "trips-dlq"))
						.map(ConsumerRecord::offset)
						.containsExactly(1_001L));
			}
		}
	}

	private static long bytesOnDisk(Admin admin) {
		return Broker.await(admin.describeLogDirs(List.of(1)).allDescriptions())
			.get(1)
			.values()
			.iterator()
			.next()
			.replicaInfos()
			.get(new TopicPartition("trips-dlq", 0))
			.size();
	}

}
