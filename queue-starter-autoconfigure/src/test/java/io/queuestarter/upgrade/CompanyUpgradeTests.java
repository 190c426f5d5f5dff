package io.queuestarter.upgrade;

import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The data of the first release on a cluster that denies by default.
 */
@Tag("slow")
class CompanyUpgradeTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	@Test
	void twoInstancesDrainWhatTheyMayReadAndAskForTheRest() {
		String name = this.service.name();
		StoredData data = StoredData.of(Release.FIRST, name).only((topic) -> !topic.equals(name));
		data.topics()
			.forEach((topic, partitions) -> this.rig.createTopic(topic, partitions, 1, Map.of("retention.ms", "-1")));
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(this.rig.administrator(),
				new ByteArraySerializer(), new ByteArraySerializer())) {
			data.records().forEach((record) -> Broker.await(producer.send(record.toSend())));
		}
		data.commits().forEach((commit) -> this.rig.ask(commit::restore));
		grant(name + "-billing-retry-1", AclOperation.READ);
		grant(name + ".later", AclOperation.READ);
		grant(name + "-billing-park", AclOperation.DESCRIBE);

		try (QueueApp first = this.service.app().start(); QueueApp second = this.service.app().start()) {
			Charges.awaitHandled(20, first, second);
			Charges.awaitFinding(first, "PERMISSION_MISSING", "--operation Read --topic " + name + "-billing-park");

			grant(name + "-billing-park", AclOperation.READ);
			Charges.awaitHandled(23, first, second);
			Charges.awaitFinding(second, "TOPIC_DRAINED " + name + "-billing-park");

			Charges.repair(first, second);
			assertThat(Charges.runJob(second, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(5);
			assertThat(this.rig.denials(name)).isEmpty();
		}
	}

	private void grant(String topic, AclOperation operation) {
		AclBinding binding = new AclBinding(new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
				new AccessControlEntry("User:" + this.service.name(), "*", operation, AclPermissionType.ALLOW));
		this.rig.ask((admin) -> admin.createAcls(List.of(binding)).all());
	}

}
