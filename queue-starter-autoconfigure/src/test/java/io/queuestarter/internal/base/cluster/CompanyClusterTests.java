package io.queuestarter.internal.base.cluster;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueSchedule;
import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The main job on the company rig, and the ways in which applications connect to it.
 */
@Tag("slow")
class CompanyClusterTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig);

	@ParameterizedTest
	@Cases(value = "classic", variants = "consumer")
	void twoInstancesDoTheMainJobWithThePermissionsOfTheGuide(String protocol) {
		this.service.grantAll();
		int good = Effort.of(200, 20_000);
		try (QueueApp first = operated(protocol); QueueApp second = operated(protocol)) {
			RigService.patiently().until(() -> second.queue(Charges.ID).partitions().size() == 1);
			this.service.send("good", good);
			this.service.send("flaky", 4);
			this.service.send("bad", 3);
			this.service.send("later", 10, (record) -> QueueSchedule.at(Instant.now().plusSeconds(8), record));
			Charges.awaitHandled(good + 14, first, second);
			this.service.awaitCommitted(good + 17);
			assertThat(Http.actuator(second).get("queuedlq/charges").json().get("records")).hasSize(3);

			assertThat(
					Http.actuator(first).post("queues/charges", Map.of("action", "pause", "reason", "INC-7")).status())
				.isLessThan(300);
			RigService.patiently().until(() -> second.queue(Charges.ID).state() == QueueState.PAUSED);
			this.service.send("paused", 6);
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).figures().buffered()
						+ second.queue(Charges.ID).figures().buffered() == 6);
			Http.actuator(second).post("queues/charges", Map.of("action", "resume"));
			Charges.awaitHandled(good + 20, first, second);

			assertThat(Charges.runJob(first, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(3);
			this.service.awaitCommitted(good + 26);
			Charges.repair(first, second);
			assertThat(Charges.runJob(second, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(3);
			Charges.runJob(first, JobAction.PURGE, JobTarget.HANDLER);

			assertThat(this.rig.records(this.service.deadLetters())).isZero();
			assertThat(Charges.handled(first, second)).hasSize(good + 23).doesNotHaveDuplicates();
			assertThat(Charges.findings(first)).isEmpty();
			assertThat(this.rig.denials(this.service.name())).isEmpty();
		}
	}

	@Test
	void twoInstancesSendAndScreenWithTypedHeaders() {
		this.service.grantAll();
		int count = Effort.of(2_000, 20_000);
		try (QueueApp first = screening(); QueueApp second = screening()) {
			RigService.patiently().until(() -> second.queue(Charges.ID).partitions().size() == 1);
			QueueTemplate.Draft draft = first.bean(QueueTemplate.class).to(this.service.name());
			String due = Long.toString(Instant.now().getEpochSecond() + 5);
			List<QueueTemplate.Draft> drafts = List.of(draft, draft.header("Tenancy", "\"TEST\""),
					draft.lane("test").header(QueueSchedule.HEADER, due), draft.header("heartbeat", ""));
			IntStream.range(0, count)
				.mapToObj((number) -> drafts.get(number % 4).key("card" + number).send(new Fare(number)))
				.toList()
				.forEach(CompletableFuture::join);

			Supplier<List<String>> runs = () -> Stream.of(first, second)
				.flatMap((app) -> app.bean(Fares.class).runs.stream())
				.toList();
			RigService.patiently().until(() -> runs.get().size() >= count / 4 * 3);
			this.service.awaitCommitted(count);
			assertThat(runs.get().stream().sorted().toList()).isEqualTo(IntStream.range(0, count)
				.filter((number) -> number % 4 < 3)
				.mapToObj((number) -> number + ((number % 4 == 0) ? " default" : " test"))
				.sorted()
				.toList());
			assertThat(this.rig.denials(this.service.name())).isEmpty();
		}
	}

	@Test
	void laneThatIsStuckOnOneInstanceShowsOnTheOtherAndHoldsUpNoOtherLane() {
		this.service.grantAll();
		int good = Effort.of(200, 2_000);
		try (QueueApp first = stubborn(); QueueApp second = stubborn()) {
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).partitions().size() == 1
						&& second.queue(Charges.ID).partitions().size() == 1);
			int partition = first.queue(Charges.ID).partitions().get(0).partition().partition();
			List<Header> lane = List.of(new RecordHeader("tenancy", "test".getBytes(StandardCharsets.UTF_8)));
			this.service.send("stuck", 5,
					(record) -> new ProducerRecord<>(record.topic(), partition, (String) null, record.value(), lane));
			Supplier<String> verdict = () -> Http.actuator(second)
				.get("queues/charges")
				.at("/summary/all/verdict/text");
			Supplier<List<String>> handled = () -> Stream.of(first, second)
				.flatMap((app) -> app.bean(Stubborn.class).handled.stream())
				.distinct()
				.toList();

			RigService.patiently()
				.untilAsserted(() -> assertThat(verdict.get())
					.isEqualTo("Handlers that ignore their interrupt keep 2 slots."));
			this.service.send("good", good);
			RigService.patiently().untilAsserted(() -> assertThat(handled.get()).hasSize(good));
			assertThat(Charges.findings(second)).noneMatch((finding) -> finding.startsWith("HANDLERS_STUCK"));

			first.bean(Stubborn.class).hold.release();
			second.bean(Stubborn.class).hold.release();
			RigService.patiently().untilAsserted(() -> assertThat(handled.get()).hasSize(good + 5));
			this.service.awaitCommitted(good + 5);
			RigService.patiently().untilAsserted(() -> assertThat(verdict.get()).doesNotContain("interrupt"));
			assertThat(this.rig.records(this.service.deadLetters())).isZero();
		}
	}

	private QueueApp stubborn() {
		String lane = "kafka-queue.defaults.lanes.named.test.";
		return Checkout.exposed(this.service.app(Stubborn.class))
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.with(lane + "dispatch.max-in-flight", "2")
			.with(lane + "dispatch.max-leaked", "1")
			.with(lane + "dispatch.grace", "100ms")
			.with(lane + "timeout", "500ms")
			.with(lane + "retry.max-attempts", "1000")
			.start();
	}

	private QueueApp screening() {
		return this.service.app(Fares.class)
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.with("kafka-queue.defaults.lanes.named.test.timeout", "20 s")
			.start();
	}

	private QueueApp operated(String protocol) {
		return this.service.app()
			.web()
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.with("management.endpoints.web.exposure.include", "queues,queuedlq")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.start();
	}

	@ParameterizedTest
	@Cases(value = "127.0.0.1", variants = "localhost")
	void userOfTheProducerWritesWhatThatOfTheConsumerMayNot(String host) {
		String writer = this.service.name() + "-writer";
		String login = this.service.login(writer, "other");
		Set<AclOperation> writing = Set.of(AclOperation.WRITE, AclOperation.CREATE);
		this.service.grant((resource, operation) -> !writing.contains(operation))
			.grant(writer, (resource, operation) -> writing.contains(operation));
		this.service.send("bad", 3);
		try (QueueApp app = this.service.app()
			.with("spring.kafka.producer.properties.sasl.jaas.config", login)
			.with("spring.kafka.producer.bootstrap-servers", this.rig.bootstrap().replace("localhost", host))
			.start()) {
			this.service.awaitCommitted(3);
			assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(3);

			Charges.repair(app);
			Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE);

			Charges.awaitHandled(3, app);
			assertThat(Charges.findings(app)).isEmpty();
		}
	}

	@Test
	void userOfTheConsumerWritesIfThatOfTheProducerMayNot() {
		String login = this.service.login(this.service.name() + "-writer", "other");
		this.service.grantAll().send("bad", 3);
		try (QueueApp app = this.service.app()
			.with("spring.kafka.producer.properties.sasl.jaas.config", login)
			.start()) {
			this.service.awaitCommitted(3);

			assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(3);
			assertThat(Charges.findings(app)).isEmpty();
		}
	}

	@Test
	void wrongPasswordOfTheProducerDoesNotOutlastADeniedWrite() {
		String login = this.service.login(this.service.name() + "-writer", "other").replace("other", "wrong");
		this.service.grantAll().send("bad", 1);
		try (QueueApp app = this.service.app()
			.with("spring.kafka.producer.properties.sasl.jaas.config", login)
			.start()) {
			this.service.awaitCommitted(1);
			this.service.revoke((resource, operation) -> operation == AclOperation.WRITE
					&& resource.equals(this.service.deadLetters()));
			this.service.send("bad", 1);
			RigService.patiently().until(() -> app.queue(Charges.ID).copyWriter().counts().failures() > 0);

			this.service.grantAll().awaitCommitted(2);

			assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(2);
		}
	}

	@Test
	void copiesNeverGoToTheClusterOfTheProducer() {
		Broker.createTopic(this.service.deadLetters(), 1, Map.of());
		this.service.grant((resource, operation) -> operation != AclOperation.WRITE).send("bad", 3);
		try (QueueApp app = this.service.app()
			.with("spring.kafka.producer.bootstrap-servers", Broker.bootstrap())
			.with("spring.kafka.producer.properties.security.protocol", "PLAINTEXT")
			.with("spring.kafka.producer.security.protocol", "PLAINTEXT")
			.start()) {
			RigService.patiently().until(() -> app.queue(Charges.ID).copyWriter().counts().failures() > 3);
			this.service.grantAll().awaitCommitted(3);

			assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(3);
			assertThat(Broker.records(this.service.deadLetters())).isEmpty();
		}
	}

	@Test
	void queueWithItsOwnClusterDoesEverythingThere() {
		this.service.grantAll();
		try (QueueApp app = this.service.app()
			.with("spring.kafka.bootstrap-servers", Broker.bootstrap())
			.with("spring.kafka.security.protocol", "PLAINTEXT")
			.with("listener-properties", "bootstrap.servers=" + this.rig.bootstrap() + "\nsecurity.protocol=SASL_SSL")
			.with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
			.with("kafka-queue.defaults.dispatch.max-in-flight", 8)
			.with("kafka-queue.doctor.interval", "1s")
			.with("kafka-queue.metrics.dlq-depth-interval", "1s")
			.start()) {
			// No record of a tenant moves before one of them has run.
			this.service.send("bad", 3, CompanyClusterTests::withTenant);
			RigService.patiently()
				.untilAsserted(
						() -> assertThat(app.bean(DeadLetterWatch.class).depth(app.queue(Charges.ID))).isEqualTo(3));
			this.service.send("good", 500, CompanyClusterTests::withTenant);
			Charges.awaitHandled(500, app);
			Charges.repair(app);
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE)).isEqualTo(3);
			Charges.awaitHandled(503, app);
			assertThat(Charges.findings(app)).isEmpty();
			Charges.pause(app, "");

			assertThat(this.rig.records(this.service.side())).isPositive();
			assertThat(this.rig.commits(this.service.name() + ".control")).isNotEmpty();
			assertThat(Broker.groups(this.service.name())).isEmpty();
			assertThat(Broker.await(Broker.admin().listTopics().names()))
				.noneMatch((topic) -> topic.startsWith(this.service.name()));
		}
	}

	private static ProducerRecord<String, String> withTenant(ProducerRecord<String, String> record) {
		record.headers().add("tenant", Broker.bytes("shop"));
		return record;
	}

	@Test
	void newPasswordOfTheApplicationIsUsed() {
		this.service.grantAll().send("good", 2);
		try (QueueApp app = this.service.app().start()) {
			this.service.awaitCommitted(2);
			ConsumerFactory<?, ?> consumers = app.bean(ConsumerFactory.class);

			consumers.updateConfigs(Map.of("sasl.jaas.config", this.service.login(this.service.name(), "rotated")));
			this.service.send("bad", 3);

			this.service.awaitCommitted(5);
			Charges.repair(app);
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(3);
		}
	}

	@Test
	void copiesFollowTheConsumersWhenTheApplicationSwitchesClusters() {
		Broker.createTopic(this.service.name(), 1, Map.of());
		this.service.grantAll().send("good", 2);
		try (QueueApp app = this.service.app().start()) {
			this.service.awaitCommitted(2);
			ConsumerFactory<?, ?> consumers = app.bean(ConsumerFactory.class);
			consumers.updateConfigs(Map.of("bootstrap.servers", Broker.bootstrap(), "security.protocol", "PLAINTEXT"));
			this.service.send("bad", 3);
			this.service.awaitCommitted(5);

			MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer(Charges.ID);
			container.stop();
			container.start();
			Broker.send(this.service.name(), null, "bad elsewhere");

			assertThat(DeadLetter.awaitOne(this.service.name()).value()).isEqualTo("bad elsewhere");
			assertThat(this.rig.records(this.service.deadLetters())).isEqualTo(3);
		}
	}

	static class Stubborn {

		final Hold hold = new Hold(Duration.ofMinutes(10));

		final Collection<String> handled = new ConcurrentLinkedQueue<>();

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			if (value.startsWith("stuck")) {
				this.hold.awaitStubbornly();
			}
			this.handled.add(value);
		}

	}

	record Fare(int number) {
	}

	@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", filter = "heartbeats")
	static class Fares {

		final Collection<String> runs = new ConcurrentLinkedQueue<>();

		@Bean
		static RecordFilterStrategy<String, String> heartbeats() {
			return (record) -> record.headers().lastHeader("heartbeat") != null;
		}

		@KafkaHandler
		void on(Fare fare, QueueContext context) {
			this.runs.add(fare.number() + " " + context.lane());
		}

	}

}
