package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnsupportedForMessageFormatException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Quotas and policies of a cluster slow a queue down, or cost only what they refuse.
 */
@Tag("slow")
class ClusterLimitTests {

	private final CompanyRig rig = CompanyRig.standard();

	@Test
	@Variant(of = "managedServiceGetsLargeDeadLettersMergesAndReports")
	void quotaSlowsDeadLettersAndMergesDownButRepeatsNone() {
		RigService service = RigService.on(this.rig).grantAll();
		int count = Effort.of(150, 1_500);
		ClientQuotaEntity user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, service.name()));
		this.rig.ask((admin) -> admin
			.alterClientQuotas(List.of(new ClientQuotaAlteration(user,
					List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1_000.0 * Effort.of(100, 500))))))
			.all());
		service.send("bad" + "x".repeat(20_000), count);
		try (QueueApp app = service.app().start(); LogLines log = LogLines.of("io.queuestarter", Level.INFO)) {
			service.awaitCommitted(count);
			assertThat(this.rig.records(service.deadLetters())).isEqualTo(count);
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(count);

			assertThat(this.rig.records(service.name())).isEqualTo(2L * count);
			assertThat(log.texts(Level.ERROR)).isEmpty();
		}
	}

	@Test
	void managedServiceGetsLargeDeadLettersMergesAndReports() {
		String largest = Integer.toString(8 << 20);
		RigService service = RigService.managed(this.rig, Map.of("max.message.bytes", largest)).grantAll();
		String reports = "queue-reports-" + service.name();
		byte[] noise = new byte[2_250_000];
		new SplittableRandom(1).nextBytes(noise);
		service.send("bad", 5);
		service.send("bad" + Base64.getEncoder().encodeToString(noise), 1);
		try (QueueApp app = service.app().start()) {
			service.awaitCommitted(6);
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(6);

			Charges.awaitHandled(6, app);
			RigService.patiently().until(() -> this.rig.exists(reports) && this.rig.records(reports) > 0);
			assertThat(Charges.findings(app)).isEmpty();
		}
		assertThat(this.rig.config(service.deadLetters(), "max.message.bytes")).isEqualTo(largest);
		assertThat(this.rig.config(service.deadLetters(), "retention.bytes")).isEqualTo("1000000000604800451");
		assertThat(Stream.of("retention.ms", "message.timestamp.type", "cleanup.policy")
			.map((name) -> this.rig.config(reports, name)))
			.containsExactly("604800000", "LogAppendTime", "compact,delete");
	}

	@Test
	void reportTopicIsNotCompactedIfThePolicyRefusesThat() {
		RigService service = RigService.named("uncompacted", this.rig, Map.of()).grantAll();
		String reports = "queue-reports-" + service.name();
		try (QueueApp app = service.app().start()) {
			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Reports.class).of(app.queue(Charges.ID)).problem()).isNull());
			RigService.patiently().until(() -> this.rig.records(reports) > 0);
		}
		assertThat(Stream.of("message.timestamp.type", "cleanup.policy").map((name) -> this.rig.config(reports, name)))
			.containsExactly("LogAppendTime", "delete");
	}

	@Test
	@Variant(of = "reportTopicIsNotCompactedIfThePolicyRefusesThat")
	void reportTopicThatThePolicyRefusesInEachFormNamesTheCure() {
		RigService service = RigService.named("forbidden", this.rig, Map.of()).grantAll();
		try (QueueApp app = service.app().start()) {
			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Reports.class).of(app.queue(Charges.ID)).problem())
					.contains("No further topic", "'reports.topic'", "--create", "cleanup.policy=delete"));
		}
	}

	@Test
	void mergeIsTheFirstToMeetTheDenialOfIdempotence() {
		RigService service = RigService.managed(this.rig, Map.of()).grantAll();
		// Reports would meet it first.
		QueueApp.Builder builder = service.app().with("kafka-queue.defaults.reports.topic", "none");
		service.send("bad", 200);
		try (QueueApp app = builder.start()) {
			service.awaitCommitted(200);
		}
		try (QueueApp app = builder.start();
				LogLines log = LogLines.of("io.queuestarter.internal.base.cluster", Level.INFO)) {
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(200);

			assertThat(this.rig.records(service.name())).isEqualTo(400);
			assertThat(log.texts(Level.WARN)).singleElement().asString().contains("IDEMPOTENT_WRITE");
		}
	}

	/** The topic takes the record only if it is compressed. */
	@Test
	void reportsAreCompressedUnlessTheApplicationOrTheClusterObjects() {
		String topic = Broker.newTopic("reports", 1, Map.of("max.message.bytes", "2000"));
		Function<CopyProducers, Future<?>> write = (producers) -> producers.of(topic, Compression.CONFIGURED)
			.send(new ProducerRecord<>(topic, new byte[10_000]));
		CopyProducers usual = Broker.cluster(Map.of()).newReportProducers();
		CopyProducers plain = Broker.cluster(Map.of("compression.type", "none")).newReportProducers();
		assertThat(write.apply(usual)).succeedsWithin(Duration.ofMinutes(1));

		assertThat(usual.onWriteFailure(topic, new UnsupportedForMessageFormatException("As Event Hubs answers")))
			.isTrue();

		for (CopyProducers producers : List.of(usual, plain)) {
			assertThat(write.apply(producers)).failsWithin(Duration.ofMinutes(1))
				.withThrowableThat()
				.withCauseInstanceOf(RecordTooLargeException.class);
			producers.reset();
		}
	}

}
