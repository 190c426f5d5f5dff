package io.queuestarter.internal.control.renewal;

import java.util.Collection;
import java.util.Map;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.MemberDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The group of the resolved dead letters has a member, so that its offsets do not expire.
 */
@Tag("broker")
class ResolvedGroupMemberTests {

	@Test
	void oneInstanceStaysInTheGroupOnceItHasOffsetsAndJobsStillRun() {
		String topic = Broker.newTopic("kept", 1);
		Supplier<Collection<MemberDescription>> members = () -> Broker.cluster(Map.of())
			.groups()
			.members(topic + ".dlq");
		Broker.send(topic, null, "bad");
		try (QueueApp app = QueueApp.of(Charges.class).with("topic", topic).start()) {
			app.bean(CommitRenewal.class).close();
			ResolvedGroupMember first = new ResolvedGroupMember(app.queue(Charges.ID), "first");
			ResolvedGroupMember second = new ResolvedGroupMember(app.queue(Charges.ID), "second");
			second.joinIfNeeded();
			DeadLetter.awaitOne(topic);
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isOne();
			QueueApp.eventually().until(() -> members.get().isEmpty());

			first.joinIfNeeded();
			QueueApp.eventually().until(() -> members.get().size() == 1);
			second.joinIfNeeded();
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isOne();
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(members.get()).singleElement()
					.satisfies((member) -> assertThat(member.clientId()).contains("first")));
			first.close();
			QueueApp.eventually().until(() -> members.get().isEmpty());
			assertThat(Broker.committedOffset(topic + ".dlq", topic + "-dlq", 0))
				.isGreaterThan(Broker.letters(topic + "-dlq").getLast().offset());
		}
	}

}
