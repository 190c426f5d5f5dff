package io.queuestarter.internal.base.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the team that runs the cluster sees of a queue.
 */
@Tag("slow")
class FootprintTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig);

	private final String control = this.service.name() + ".control";

	@Test
	void idleQueueHasTheFootprintOfTheGuideAndNoLag() throws IOException {
		int count = Effort.of(200, 20_000);
		this.service.grantAll();
		try (QueueApp one = this.service.app().start(); QueueApp two = this.service.app().start()) {
			this.service.send("bad", 4);
			this.service.awaitCommitted(4);
			pauseAndResume(one, two, count);
			schedule(count);
			Charges.repair(one, two);
			Charges.runJob(one, JobAction.MERGE, JobTarget.HANDLER);
			Charges.awaitHandled(2 * count + 4, one, two);
			Charges.pause(two, this.service.name() + "-1");

			RigService.patiently()
				.untilAsserted(() -> assertThat(groups())
					.allSatisfy((group) -> assertThat(this.rig.lag(group).values()).as(group).containsOnly(0L)));
		}
		this.service.send("while nobody runs", 10);

		assertThat(this.rig.lag(this.control).values()).containsOnly(0L);
		assertThat(this.rig.denials(this.service.name())).isEmpty();
		List<String> topics = this.rig.ask((admin) -> admin.listTopics().names())
			.stream()
			.filter((topic) -> topic.contains(this.service.name()) && !topic.equals(this.service.name()))
			.toList();
		int partitions = topics.stream().mapToInt((topic) -> this.rig.partitions(topic).size()).sum();
		assertThat(Files.readString(Path.of("../src/docs/reference/limits.md"))).contains(
				"| topics | " + topics.size() + " |",
				"| partitions | 2P + " + (partitions - 2 * RigService.PARTITIONS) + " |",
				"| groups | " + groups().size() + " |");
	}

	@Test
	void pauseNeedsOnlyTheSourceAndTheGroupsAndLeavesNoLag() {
		this.service.grant((resource, operation) -> operation == AclOperation.READ
				&& List.of(this.service.name(), this.control).contains(resource));
		try (QueueApp one = this.service.app().start(); QueueApp two = this.service.app().start()) {
			pauseAndResume(one, two, 100);

			RigService.patiently()
				.untilAsserted(() -> assertThat(this.rig.lag(this.control).values()).containsOnly(0L));
		}
	}

	@Test
	void pauseOutlivesThePermissionForTheSideTopicAndDoesNotReturnWithIt() {
		this.service.grantAll();
		TopicPartition side = new TopicPartition(this.service.side(), 0);
		try (QueueApp app = this.service.app().start()) {
			RigService.patiently().until(() -> this.rig.exists(side.topic()));
			Charges.pause(app, "");

			this.service.revoke((resource, operation) -> resource.equals(side.topic()));
			RigService.patiently().until(() -> this.rig.commits(this.control).size() == 2);
			assertThat(QueueControl.of(app.queue(Charges.ID)).commands().pauses()).hasSize(1);
			QueueControl.of(app.queue(Charges.ID)).commands().end("");
			this.service.grantAll();

			RigService.patiently()
				.untilAsserted(
						() -> assertThat(this.rig.commits(this.control).get(side).metadata()).doesNotContain("INC-7"));
			assertThat(QueueControl.of(app.queue(Charges.ID)).commands().pauses()).isEmpty();
		}
	}

	private void pauseAndResume(QueueApp one, QueueApp two, int count) {
		Charges.pause(one, "");
		RigService.patiently().until(() -> two.queue(Charges.ID).state() == QueueState.PAUSED);
		this.service.send("held", count);
		assertThat(this.rig.lag(this.control).values()).allMatch((lag) -> lag >= 0);
		assertThat(Charges.handled(one, two)).isEmpty();
		QueueControl.of(two.queue(Charges.ID)).commands().end("");
		Charges.awaitHandled(count, one, two);
	}

	private void schedule(int count) {
		this.service.send("later", count, (record) -> {
			record.headers().add(QueueSchedule.HEADER, Broker.bytes(Instant.now().plusSeconds(20).toString()));
			return record;
		});
	}

	@SuppressWarnings({ "deprecation", "removal" })
	private List<String> groups() {
		return this.rig.ask((admin) -> admin.listConsumerGroups().all())
			.stream()
			.map((group) -> group.groupId())
			.filter((group) -> group.contains(this.service.name()))
			.toList();
	}

}
