package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What a queue may not read is unknown, not absent.
 */
@Tag("slow")
class MissingPermissionTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig);

	private LogLines log;

	@AfterEach
	void closeLog() {
		if (this.log != null) {
			this.log.close();
		}
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	@Variant(of = "sourceIsProcessedWhileTheScheduleTopicIsDenied")
	void scheduledRecordsRunOnceThePermissionIsBack(boolean isVisible) {
		this.service.grantAll();
		try (QueueApp app = this.service.app().start()) {
			this.service.send("good", 2);
			this.service.awaitCommitted(2);
			Charges.pause(app, "");
			this.service.send("later", 10, (record) -> QueueSchedule.at(Instant.now().plusSeconds(25), record));
			this.service.awaitCommitted(12);
		}
		this.service.revoke((resource, operation) -> resource.equals(this.service.scheduled())
				&& (!isVisible || operation == AclOperation.READ));
		try (QueueApp app = this.service.app().start()) {
			QueueControl.of(app.queue(Charges.ID)).commands().end("");
			Charges.awaitFinding(app, "PERMISSION_MISSING", "--topic " + this.service.scheduled());
			this.service.send("good", 2);
			Charges.awaitHandled(2, app);

			this.service.grantAll();

			RigService.patiently().atMost(Duration.ofMinutes(1)).until(() -> Charges.handled(app).size() == 12);
			RigService.patiently().until(() -> Charges.findings(app).isEmpty());
		}
	}

	@Test
	@Variant(of = "sourceIsProcessedWhileTheScheduleTopicIsDenied")
	void sideTopicIsPreparedOnceThatIsAllowed() {
		this.service.grant((resource, operation) -> !resource.equals(this.service.side()));
		try (QueueApp app = this.service.app()
			.with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
			.with("kafka-queue.defaults.dispatch.max-in-flight", 4)
			.start()) {
			Charges.awaitFinding(app, "PERMISSION_MISSING", "--topic " + this.service.side());

			this.service.grantAll();
			RigService.patiently().until(() -> Charges.findings(app).isEmpty());
			// No record of a tenant moves before one of them has run.
			this.service.send("first", 1);
			Charges.awaitHandled(1, app);
			this.service.send("good", 500);

			Charges.awaitHandled(501, app);
			assertThat(this.rig.records(this.service.side())).isPositive();
		}
	}

	@Test
	void permissionsOfAPlainListenerCauseOneMessageAndThenSilence() {
		String name = this.service.name();
		this.rig.createTopic(this.service.deadLetters(), 1, 1, Map.of("retention.ms", "-1"));
		this.service.grant((resource, operation) -> (resource.equals(name) && operation == AclOperation.READ)
				|| (resource.equals(this.service.deadLetters()) && operation == AclOperation.WRITE));
		this.service.send("good", 10);
		this.service.send("bad", 3);
		try (QueueApp app = watched()) {
			this.service.awaitCommitted(13);
			Charges.awaitFinding(app, "PERMISSION_MISSING");
			int lines = linesOfChecks().size();

			RigService.patiently()
				.during(Duration.ofSeconds(Effort.of(25, 100)))
				.until(() -> app.queue(Charges.ID).state() == QueueState.RUNNING);

			assertThat(linesOfChecks().stream().skip(lines)).hasSizeLessThanOrEqualTo(3);
			assertThat(linesOfChecks())
				.filteredOn((line) -> !line.startsWith("INFO") && line.contains("io.queuestarter"))
				.singleElement()
				.asString()
				.contains("kafka-acls.sh", "--topic " + this.service.side(), "--topic " + this.service.scheduled(),
						"--topic " + this.service.deadLetters(), "--group " + name + ".dlq",
						"--group " + name + ".control");
			assertThat(this.rig.denials(name)).hasSizeBetween(4, Effort.of(14, 18));
			assertThat(app.bean(DeadLetterWatch.class).depth(app.queue(Charges.ID))).isNull();
		}
	}

	private List<String> linesOfChecks() {
		return this.log.textsFrom(Level.INFO)
			.stream()
			.filter((line) -> !line.contains("QueueRejectException"))
			.toList();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "copiesAreKeptWithoutALimitIfTheRetentionOfTheSourceIsUnknown")
	void permissionsOfTheGuideCauseNoWarning(boolean maySeeSettingsOfSideTopics) {
		this.service.grant((resource, operation) -> maySeeSettingsOfSideTopics
				|| operation != AclOperation.DESCRIBE_CONFIGS || !resource.startsWith(this.service.side()));
		for (int start = 1; start <= 2; start++) {
			this.service.send("good", 2);
			try (QueueApp app = watched()) {
				this.service.awaitCommitted(2L * start);
				RigService.patiently()
					.until(() -> this.rig.exists(this.service.deadLetters())
							&& app.bean(DeadLetterWatch.class).depth(app.queue(Charges.ID)) != null);

				assertThat(this.log.textsFrom(Level.WARN)).noneMatch((line) -> line.contains("io.queuestarter")
						&& line.contains(Charges.ID) && !line.contains("NO_PARTITIONS"));
				assertThat(this.rig.denials(this.service.name())).isEmpty();
			}
		}
	}

	@ParameterizedTest
	@Variant(of = "DeniedControlGroupTests#pausedQueueStaysPausedUntilItIsAllowedAndResumed")
	@ValueSource(strings = { "plain listener", "all but the side topic" })
	void pauseHoldsAfterARestartWithThePermissionsOf(String permissions) {
		this.service.grantAll();
		try (QueueApp app = this.service.app().start()) {
			this.service.send("good", 2);
			this.service.awaitCommitted(2);
			RigService.patiently().until(() -> this.rig.exists(this.service.side()));
			Charges.pause(app, "");
		}
		this.service.send("good", 20);
		boolean isPlain = permissions.equals("plain listener");
		this.service.revoke((resource, operation) -> isPlain
				? !resource.equals(this.service.name()) || operation != AclOperation.READ
				: resource.equals(this.service.side()));

		try (QueueApp app = this.service.app().start()) {
			RigService.patiently()
				.until(() -> app.queue(Charges.ID).figures().buffered() + Charges.handled(app).size() == 20
						&& app.queue(Charges.ID).pausesAndLimits().areKnown());

			assertThat(app.queue(Charges.ID).state()).isEqualTo(QueueState.PAUSED);
			Charges.awaitFinding(app, "PAUSED", "the pause is kept");
			assertThat(Charges.handled(app)).isEmpty();

			this.service.grant((resource, operation) -> resource.equals(this.service.name() + ".control"));
			QueueControl.of(app.queue(Charges.ID)).commands().end("");
			this.service.awaitCommitted(22);
		}
	}

	/*
	 * Kafka leaves out the commits of a topic that may not be described, with no error.
	 */
	@ParameterizedTest
	@Cases(value = "consumer", variants = "classic")
	void pauseHoldsAlthoughItsTopicWasDeniedAtStartup(String protocol) {
		this.service.grantAll();
		try (QueueApp app = this.service.app().start()) {
			Charges.pause(app, "");
		}
		this.service.send("good", 100);
		this.service.revoke((resource, operation) -> resource.equals(this.service.name()));
		try (QueueApp app = this.service.app()
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.start()) {
			RigService.patiently().until(() -> app.queue(Charges.ID).consumers().pollProblem() != null);

			this.service.grantAll();

			RigService.patiently()
				.until(() -> app.queue(Charges.ID).figures().buffered() + Charges.handled(app).size() == 100);
			assertThat(Charges.handled(app)).isEmpty();
		}
	}

	@ParameterizedTest
	@Cases(value = "classic", variants = "consumer")
	void sourceIsProcessedWhileTheScheduleTopicIsDenied(String protocol) {
		this.service.grantAll().send("later", 2, (record) -> QueueSchedule.at(Instant.now().plusSeconds(3600), record));
		try (QueueApp app = this.service.app()
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.start()) {
			RigService.patiently().until(() -> readsSchedule(app));

			this.service.revoke((resource, operation) -> resource.equals(this.service.scheduled()));
			Charges.awaitFinding(app, "PERMISSION_MISSING", "--topic " + this.service.scheduled());
			this.service.send("good", 10);

			this.service.awaitCommitted(12);
			RigService.patiently().until(() -> !readsSchedule(app));
			this.service.grantAll();
			RigService.patiently().until(() -> readsSchedule(app));
		}
	}

	private boolean readsSchedule(QueueApp app) {
		return app.queue(Charges.ID).partitions().stream().anyMatch(PartitionView::scheduled);
	}

	@Test
	void copiesAreKeptWithoutALimitIfTheRetentionOfTheSourceIsUnknown() {
		this.service.grant((resource, operation) -> operation != AclOperation.DESCRIBE_CONFIGS).send("bad", 1);
		try (QueueApp app = this.service.app().start()) {
			this.service.awaitCommitted(1);

			assertThat(this.rig.config(this.service.deadLetters(), "retention.ms")).isEqualTo("-1");
		}
	}

	@Test
	void deniedCreationIsNotRepeatedWithOtherSettings() {
		this.service.grant((resource, operation) -> operation != AclOperation.CREATE);
		try (QueueApp app = this.service.app().start()) {
			Charges.awaitFinding(app, "--operation Create --topic " + this.service.deadLetters());

			assertThat(this.rig.denials(this.service.name())).hasSizeBetween(2, 6);
		}
	}

	private QueueApp watched() {
		closeLog();
		return this.service.app()
			.with("kafka-queue.doctor.interval", "5s")
			.with("kafka-queue.metrics.dlq-depth-interval", "1s")
			.prepare((context) -> this.log = LogLines.of("ROOT", Level.INFO).withoutEarlierThreads())
			.start();
	}

}
