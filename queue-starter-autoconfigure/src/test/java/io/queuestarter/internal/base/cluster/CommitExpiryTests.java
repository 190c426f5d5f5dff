package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Queues are quiet for longer than the broker keeps commits, and then restart. All cases
 * share one wait.
 */
@Tag("slow")
class CommitExpiryTests {

	private final CompanyRig rig = CompanyRig.expiring();

	@AfterAll
	static void stopBrokers() {
		CompanyRig.expiring().close();
	}

	@Test
	@Variant(of = "ResolvedGroupMemberTests#oneInstanceStaysInTheGroupOnceItHasOffsetsAndJobsStillRun")
	void offsetsPausesAndResolvedDeadLettersOutliveTheRetention() {
		List<QuietQueue> queues = List.of(new QuietQueue("classic", "earliest"), new QuietQueue("consumer", "earliest"),
				new QuietQueue("consumer", "latest"));
		try {
			queues.forEach(QuietQueue::work);
			awaitExpiry(queues.get(0).service.name(), () -> queues.forEach(QuietQueue::assertStored));
			queues.forEach(QuietQueue::restart);
		}
		finally {
			queues.forEach((queue) -> queue.app.close());
		}
	}

	private void awaitExpiry(String topic, Runnable meanwhile) {
		this.rig.ask((admin) -> admin
			.alterConsumerGroupOffsets("witness", Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
			.all());
		RigService.patiently().pollInterval(Duration.ofSeconds(1)).until(() -> {
			meanwhile.run();
			return this.rig.commits("witness").isEmpty();
		});
	}

	private final class QuietQueue {

		private final RigService service = RigService.on(CommitExpiryTests.this.rig).grantAll();

		private final Supplier<QueueApp> start;

		private QueueApp app;

		QuietQueue(String protocol, String reset) {
			this.start = () -> this.service.app()
				.with("spring.kafka.consumer.properties.group.protocol", protocol)
				.with("spring.kafka.consumer.auto-offset-reset", reset)
				.start();
			this.service.rig()
				.ask((admin) -> admin.alterConsumerGroupOffsets(this.service.name(),
						Map.of(new TopicPartition(this.service.name(), 0), new OffsetAndMetadata(0),
								new TopicPartition(this.service.name(), 1), new OffsetAndMetadata(0)))
					.all());
			this.app = this.start.get();
		}

		void work() {
			this.service.send("good", 100);
			this.service.send("bad", 3);
			this.service.awaitCommitted(103);
			Charges.repair(this.app);
			assertThat(Charges.runJob(this.app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(3);
			Charges.pause(this.app, "");
		}

		void assertStored() {
			for (String suffix : List.of("", ".control", ".dlq")) {
				assertThat(this.service.rig().commits(this.service.name() + suffix))
					.as("commits of group %s%s", this.service.name(), suffix)
					.isNotEmpty();
			}
		}

		void restart() {
			this.app.close();
			this.service.send("new", 10);
			RigService.patiently().during(Duration.ofSeconds(2)).untilAsserted(this::assertStored);
			this.app = this.start.get();
			RigService.patiently().until(() -> this.app.queue(Charges.ID).figures().buffered() >= 10);
			assertThat(Charges.handled(this.app)).isEmpty();

			QueueControl.of(this.app.queue(Charges.ID)).commands().end("");
			Charges.repair(this.app);

			this.service.awaitCommitted(113);
			assertThat(Charges.runJob(this.app, JobAction.MERGE, JobTarget.HANDLER)).isZero();
			assertThat(Charges.handled(this.app)).hasSize(10).allMatch((value) -> value.startsWith("new"));
		}

	}

}
