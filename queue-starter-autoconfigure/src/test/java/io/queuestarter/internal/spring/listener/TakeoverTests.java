package io.queuestarter.internal.spring.listener;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.renewal.CommitRenewal;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.DiskJournal;
import io.queuestarter.testkit.Load;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The short session, on real brokers. */
@Tag("slow")
class TakeoverTests {

	private static final int THIRD_BROKER = 2;

	private static final String COMMITS_TOPIC = "__consumer_offsets";

	@Test
	void refusedSessionFallsBackToKafkasDefault() {
		try (Cluster cluster = Cluster.of(1, Map.of("group.min.session.timeout.ms", "10000"))) {
			String topic = cluster.newTopic("refused", 1);
			cluster.send(topic, 1, 20);
			try (QueueApp app = app(topic, cluster.bootstrap(), "classic").logging("io.queuestarter", Level.WARN)
				.start()) {
				Charges.awaitHandled(20, app);

				assertThat(app.log().textsFrom(Level.WARN)).filteredOn((line) -> line.contains("ession"))
					.singleElement()
					.asString()
					.contains("8000 ms", "built-in default", "45000 ms", "group.min.session.timeout.ms");
				assertThat(app.queue(Charges.ID).consumers().pollProblem()).isNull();
			}
		}
	}

	/** Each broker refuses the ten seconds of a job. */
	@ParameterizedTest
	@Cases(value = "30000, 1800000, -", variants = { "1000, 9000, -", "60000, 90000, 70000" })
	void jobAndKeeperTakeASessionThatTheBrokerAccepts(String lowest, String highest, String configured) {
		try (Cluster cluster = Cluster.of(1,
				Map.of("group.min.session.timeout.ms", lowest, "group.max.session.timeout.ms", highest))) {
			String topic = cluster.newTopic("refused", 1);
			cluster.send(topic, 1, 1);
			try (QueueApp app = QueueApp.of(Declining.class)
				.with("topic", topic)
				.with("spring.kafka.bootstrap-servers", cluster.bootstrap())
				.with("session", configured.equals("-") ? "" : "session.timeout.ms=" + configured)
				.start()) {
				QueueApp.eventually().until(() -> cluster.committed(topic, topic) == 1);

				assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(1);

				Queue queue = app.queue(Charges.ID);
				app.bean(CommitRenewal.class).add(queue).run();
				QueueApp.eventually().until(() -> queue.cluster().groups().members(topic + ".dlq").size() == 1);
			}
		}
	}

	/**
	 * Without the group's configuration, the queue would run records for 36 seconds,
	 * which is longer than this test waits.
	 */
	@Test
	@Variant(of = "SessionPolicyTests#consumerProtocolFollowsTheBroker")
	void consumerProtocolStopsWithinTheSessionOfItsGroup() {
		Assumptions.assumeTrue(Broker.hasConsumerProtocol());
		try (Relay relay = new Relay();
				Cluster cluster = Cluster.behind(relay, "PLAINTEXT",
						Map.of("group.consumer.session.timeout.ms", "45000", "group.consumer.heartbeat.interval.ms",
								"5000", "group.consumer.min.session.timeout.ms", "8000",
								"group.consumer.min.heartbeat.interval.ms", "500"))) {
			String topic = cluster.newTopic("short", 1);
			cluster.ask(
					(admin) -> admin
						.incrementalAlterConfigs(
								Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic),
										List.of(set("consumer.session.timeout.ms", "8000"),
												set("consumer.heartbeat.interval.ms", "500"))))
						.all());
			cluster.send(topic, 1, 20);
			try (QueueApp app = app(topic, relay.bootstrap(), "consumer").start()) {
				QueueApp.eventually().ignoreExceptions().until(() -> cluster.committed(topic, topic) == 20);

				relay.refuse();

				QueueApp.eventually()
					.untilAsserted(() -> assertThat(Charges.findings(app))
						.anyMatch((finding) -> finding.startsWith("CUT_OFF")));
				relay.heal();
			}
		}
	}

	@Test
	@Variant(of = "MembershipFaultTests#nothingIsLostHeldOrLockedWhileMembersComeAndGo")
	void freezeOfFiveSecondsRepeatsNothing(@TempDir Path folder) {
		String topic = Broker.newTopic("paused", 2);
		try (ProcessTrial trial = new ProcessTrial(Broker.bootstrap(), topic, 2, folder)) {
			ProcessTrial.WorkerProcess frozen = startTwo(trial);

			frozen.jvm().freeze();
			QueueApp.eventually().during(Duration.ofSeconds(5)).until(() -> repeatsIn(trial) == 0);
			frozen.jvm().thaw();
			frozen.awaitNext(DiskJournal.Event.COMMITTED, 4);

			assertThat(trial.awaitAll().violations()).isEmpty();
			assertThat(repeatsIn(trial)).isZero();
		}
	}

	/**
	 * The other brokers need longer than the session to notice the kill. Alerts on
	 * findings wait for five minutes, so the findings must only end by themselves.
	 */
	@Test
	@Variant(of = "ClusterFaultTests#deadLettersWaitWhileTooFewReplicasAreInSync")
	void killedCoordinatorRepeatsNothingAndLeavesNoFinding(@TempDir Path folder) {
		try (Cluster cluster = Cluster.of(2, Map.of("default.replication.factor", "3", "min.insync.replicas", "2",
				"offsets.topic.replication.factor", "3", "offsets.topic.num.partitions", "3"))) {
			BrokerProcess third = cluster.addProcess(folder, List.of());
			String topic = topicWhoseGroupIsOnThirdBroker(cluster);
			QueueApp.Builder instance = app(topic, cluster.bootstrap(), "classic").logging("io.queuestarter",
					Level.WARN);
			try (QueueApp one = instance.start();
					QueueApp other = instance.start();
					Load load = Load.of(cluster.bootstrap(), topic, 6, 100)) {
				QueueApp.eventually()
					.until(() -> Charges.handled(one).size() > 50 && Charges.handled(other).size() > 50);
				assertThat(cluster.coordinator(topic)).isEqualTo(THIRD_BROKER);

				third.kill();
				int before = Charges.handled(one, other).size();

				RigService.patiently().until(() -> Charges.handled(one, other).size() > before + 2_000);
				int sent = load.stop();
				RigService.patiently().ignoreExceptions().until(() -> cluster.committed(topic, topic) == sent);
				assertThat(Charges.handled(one, other)).hasSize(sent).doesNotHaveDuplicates();
				assertThat(cluster.records(topic + "-dlq")).isZero();
				for (QueueApp app : List.of(one, other)) {
					assertThat(app.log().textsFrom(Level.WARN)).noneMatch((line) -> line.contains("crash"));
					RigService.patiently().untilAsserted(() -> assertThat(Charges.findings(app)).isEmpty());
				}
			}
		}
	}

	/**
	 * A group has the name of its topic here, and the hash of that name chooses its
	 * broker.
	 */
	private static String topicWhoseGroupIsOnThirdBroker(Cluster cluster) {
		RigService.duringStartup().until(() -> cluster.ask((admin) -> admin.describeCluster().nodes()).size() == 3);
		// The first request for a group creates the topic of commits.
		cluster.committed("unused", "unused");
		cluster.awaitReplicas(COMMITS_TOPIC);
		return Stream.generate(() -> cluster.newTopic("killed", 6))
			.limit(3)
			.filter((name) -> cluster.leader(COMMITS_TOPIC, Utils.abs(name.hashCode()) % 3) == THIRD_BROKER)
			.findFirst()
			.orElseThrow();
	}

	@Test
	void queuesThatStartFirstCountTheConsumersOfAllOthers() {
		String topic = Broker.newTopic("crowded", 1);
		List<Object> heartbeats = new CopyOnWriteArrayList<>();
		ConsumerFactory<Object, Object> factory = factoryThatShows(
				(properties) -> heartbeats.add(properties.get("heartbeat.interval.ms")));

		try (QueueApp app = QueueApp.of(Crowded.class)
			.with("topic", topic)
			.with("spring.kafka.consumer.properties.group.protocol", "classic")
			.prepare((context) -> context.registerBean(ConsumerFactory.class, () -> factory))
			.start()) {
			assertThat(app.queue("small").isStarted()).isTrue();
			assertThat(heartbeats).contains("810").doesNotContain("500");
		}
	}

	@Test
	void heartbeatThatTheCodeOfAFactorySetsGetsASessionThatFits() {
		String topic = Broker.newTopic("own-factory", 1);
		Broker.sendNumbers(topic, 1, 5);
		List<Object> sessions = new CopyOnWriteArrayList<>();
		ConsumerFactory<Object, Object> factory = factoryThatShows((properties) -> {
			properties.put("heartbeat.interval.ms", "10000");
			sessions.add(properties.get("session.timeout.ms"));
		});
		try (QueueApp app = app(topic, Broker.bootstrap(), "classic")
			.prepare((context) -> context.registerBean(ConsumerFactory.class, () -> factory))
			.start()) {
			Charges.awaitHandled(5, app);

			assertThat(sessions).contains("30000").doesNotContain("8000");
		}
	}

	/** A factory whose code sees, and may change, the properties of each consumer. */
	private static ConsumerFactory<Object, Object> factoryThatShows(
			java.util.function.Consumer<Map<String, Object>> code) {
		return new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap(), "key.deserializer",
				StringDeserializer.class, "value.deserializer", StringDeserializer.class)) {

			@Override
			protected Consumer<Object, Object> createRawConsumer(Map<String, Object> properties) {
				code.accept(properties);
				return super.createRawConsumer(properties);
			}

		};
	}

	private static ProcessTrial.WorkerProcess startTwo(ProcessTrial trial) {
		ProcessTrial.WorkerProcess first = trial.start();
		trial.awaitOwned(first, 2);
		trial.awaitOwned(trial.startHere(), 1);
		trial.load(100);
		return first.awaitEnd();
	}

	private static long repeatsIn(ProcessTrial trial) {
		List<String> starts = trial.lines()
			.stream()
			.filter((line) -> line.event() == DiskJournal.Event.STARTED)
			.map((line) -> line.partition() + "@" + line.offset())
			.toList();
		return starts.size() - starts.stream().distinct().count();
	}

	private static AlterConfigOp set(String name, String value) {
		return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
	}

	private static QueueApp.Builder app(String topic, String bootstrap, String protocol) {
		return QueueApp.of(Charges.class)
			.with("topic", topic)
			.with("spring.kafka.bootstrap-servers", bootstrap)
			.with("spring.kafka.consumer.properties.group.protocol", protocol);
	}

	static class Declining {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", properties = "${session}")
		void charge(String value) {
			throw new QueueRejectException("Declined");
		}

	}

	static class Crowded {

		@QueueListener(id = "small", topics = "${topic}", groupId = "${topic}-small")
		void small(String value) {
		}

		@QueueListener(id = "large", topics = "${topic}", groupId = "${topic}-large", concurrency = "80",
				autoStartup = "false")
		void large(String value) {
		}

	}

}
