package io.queuestarter.internal.control.topics;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two services with one topic pattern on the company rig, one of them on two instances.
 */
@Tag("slow")
class CompanyNeighbourTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig);

	private final String name = this.service.name();

	@Test
	@Variant(of = "NeighbourTests#topicsStayFixedAndEachServiceHandlesEachRecordOnce")
	void topicsStayFixedAndEachServiceHandlesEachRecordOnce() {
		grant(ResourceType.TOPIC, this.name);
		grant(ResourceType.TOPIC, "queue-reports-" + this.name);
		grant(ResourceType.GROUP, this.name);
		int good = Effort.of(2_000, 20_000);
		try (QueueApp first = start("a"); QueueApp second = start("a"); QueueApp other = start("b")) {
			RigService.patiently()
				.until(() -> !second.queue("a").partitions().isEmpty()
						&& topics().containsAll(List.of("-a-retry", "-b-retry")));
			this.service.send("good", good);
			this.service.send("bad", 4);
			this.service.send("later", 10, (record) -> QueueSchedule.at(Instant.now().plusSeconds(15), record));

			awaitRead("a", "-b-retry");
			awaitRead("b", "-a-retry");
			RigService.patiently().untilAsserted(() -> {
				assertThat(handled(first, second)).hasSize(good + 14).doesNotHaveDuplicates();
				assertThat(handled(other)).hasSize(good + 14).doesNotHaveDuplicates();
				assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(8);
			});
			assertThat(topics()).containsOnly("", "-dlq", "-a-retry", "-a-retry-scheduled", "-b-retry",
					"-b-retry-scheduled");
		}
	}

	/** Kafka's consumer would look for new topics only every five minutes. */
	private QueueApp start(String id) {
		return this.service.app(Orders.class)
			.with("id", id)
			.with("spring.kafka.consumer.properties.metadata.max.age.ms", 1_000)
			.start();
	}

	private void grant(ResourceType type, String prefix) {
		AclBinding binding = new AclBinding(new ResourcePattern(type, prefix, PatternType.PREFIXED),
				new AccessControlEntry("User:" + this.name, "*", AclOperation.ALL, AclPermissionType.ALLOW));
		this.rig.ask((admin) -> admin.createAcls(List.of(binding)).all());
		RigService.patiently()
			.until(() -> this.rig.ask((admin) -> admin.describeAcls(binding.toFilter()).values()).contains(binding));
	}

	private void awaitRead(String id, String suffix) {
		RigService.patiently()
			.alias(id + " reads " + suffix)
			.until(() -> this.rig.commits(this.name + id)
				.entrySet()
				.stream()
				.anyMatch((commit) -> commit.getKey().topic().equals(this.name + suffix)
						&& commit.getValue().offset() > 0));
	}

	private List<String> topics() {
		return this.rig.ask((admin) -> admin.listTopics().names())
			.stream()
			.filter((topic) -> topic.startsWith(this.name))
			.map((topic) -> topic.substring(this.name.length()))
			.toList();
	}

	private static List<String> handled(QueueApp... apps) {
		return Stream.of(apps).flatMap((app) -> app.bean(Orders.class).handled.stream()).toList();
	}

	static class Orders {

		final Collection<String> handled = new ConcurrentLinkedQueue<>();

		@QueueListener(id = "${id}", topicPattern = "${topic}.*", groupId = "${topic}${id}")
		void handle(String value) {
			this.handled.add(value);
			if (value.startsWith("bad")) {
				throw new QueueRejectException("Declined");
			}
		}

	}

}
