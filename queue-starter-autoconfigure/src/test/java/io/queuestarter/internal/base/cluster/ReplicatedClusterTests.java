package io.queuestarter.internal.base.cluster;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A copy is as safe as its original. The brokers' defaults are one replica and one hour.
 */
@Tag("slow")
class ReplicatedClusterTests {

	private final CompanyRig rig = CompanyRig.replicated();

	@AfterAll
	static void stopBrokers() {
		CompanyRig.replicated().close();
	}

	@Test
	void copiesSurviveTheLossOfABroker() {
		RigService service = RigService.on(this.rig, Map.of("min.insync.replicas", "2")).grantAll();
		service.send("bad", 30);
		service.send("later", 2, (record) -> QueueSchedule.at(Instant.now().plusSeconds(3600), record));
		try (QueueApp app = service.app().start()) {
			service.awaitCommitted(32);
			for (String topic : List.of(service.deadLetters(), service.side(), service.scheduled())) {
				RigService.patiently().ignoreExceptions().until(() -> !this.rig.partitions(topic).isEmpty());
				assertThat(this.rig.partitions(topic))
					.allSatisfy((partition) -> assertThat(partition.replicas()).hasSize(3));
				assertThat(this.rig.config(topic, "min.insync.replicas")).isEqualTo("2");
			}
			assertThat(List.of(service.deadLetters(), service.side(), service.scheduled()))
				.map((topic) -> this.rig.config(topic, "retention.ms"))
				.containsExactly("-1", "604800000", "3196800000");
			Charges.pause(app, "");
			service.send("later", 10, (record) -> QueueSchedule.at(Instant.now().plusSeconds(30), record));
			service.awaitCommitted(42);
		}

		this.rig.brokers().get(2).stop();
		try {
			awaitBrokers(2);
			try (QueueApp app = service.app().start()) {
				Charges.repair(app);
				RigService.patiently().until(() -> app.queue(Charges.ID).state() == QueueState.PAUSED);
				QueueControl.of(app.queue(Charges.ID)).commands().end("");

				assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(30);
				Charges.awaitHandled(40, app);
			}
		}
		finally {
			this.rig.brokers().get(2).start();
			awaitBrokers(3);
		}
	}

	private void awaitBrokers(int count) {
		RigService.patiently()
			.ignoreExceptions()
			.until(() -> this.rig.ask((admin) -> admin.describeCluster().nodes()).size() == count);
	}

	@Test
	void sharedTopicGetsTheSafestSettingsThatThePolicyAllows() {
		this.rig.createTopic("small", 1, 1, Map.of("retention.ms", "-1"));
		this.rig.createTopic("large", 2, 3, Map.of("min.insync.replicas", "2"));
		try (Clusters clusters = new Clusters(this.rig::administrator, Map::of,
				new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM))) {
			KafkaCluster cluster = clusters.of(Map.of());

			new TargetTopic("restricted", Destination.Kind.DEAD_LETTER, List.of("small", "large"))
				.ensure(TopicState.absent("restricted"), cluster, cluster.writtenTopics());

			RigService.patiently().ignoreExceptions().untilAsserted(() -> {
				assertThat(this.rig.partitions("restricted")).hasSize(2)
					.allSatisfy((partition) -> assertThat(partition.replicas()).hasSize(3));
				assertThat(this.rig.config("restricted", "min.insync.replicas")).isEqualTo("2");
				assertThat(this.rig.config("restricted", "retention.ms")).isEqualTo("-1");
			});
		}
	}

	@Test
	void weakerTopicIsAFindingWhoseCommandsRepairIt() {
		RigService service = RigService.on(this.rig, Map.of("min.insync.replicas", "2", "retention.ms", "-1"))
			.grantAll();
		this.rig.createTopic(service.deadLetters(), 2, 1, Map.of());
		try (QueueApp app = service.app().start()) {
			Charges.awaitFinding(app, "TOPIC_WEAK " + service.deadLetters(), "kafka-reassign-partitions.sh",
					"kafka-configs.sh");
			assertThat(this.rig.config(service.side(), "retention.ms")).isEqualTo("-1");

			repair(service.deadLetters(), String.join("\n", Charges.findings(app)));

			RigService.patiently().untilAsserted(() -> assertThat(Charges.findings(app)).isEmpty());
			assertThat(this.rig.config(service.deadLetters(), "retention.ms")).isEqualTo("-1");
			assertThat(this.rig.config(service.deadLetters(), "min.insync.replicas")).isEqualTo("2");
		}
	}

	/** Sends the requests that Kafka's scripts would send for these commands. */
	private void repair(String topic, String commands) {
		Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
		for (JsonNode partition : JsonMapper.shared().readTree(find("echo '(.*?)'", commands)).get("partitions")) {
			moves.put(new TopicPartition(partition.get("topic").asString(), partition.get("partition").asInt()),
					Optional.of(new NewPartitionReassignment(
							partition.get("replicas").valueStream().map(JsonNode::asInt).toList())));
		}
		this.rig.ask((admin) -> admin.alterPartitionReassignments(moves).all());
		List<AlterConfigOp> changes = Stream.of(find("--add-config (\\S+)", commands).split(","))
			.map((pair) -> pair.split("="))
			.map((pair) -> new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), AlterConfigOp.OpType.SET))
			.toList();
		this.rig.ask((admin) -> admin
			.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes))
			.all());
	}

	private static String find(String pattern, String text) {
		return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
	}

}
