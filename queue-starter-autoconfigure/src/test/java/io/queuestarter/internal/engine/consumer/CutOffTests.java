package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance loses its connection to Kafka while it retries records.
 */
@Tag("slow")
class CutOffTests {

	@ParameterizedTest
	@Cases(value = "session.timeout.ms=10000", variants = "group.protocol=consumer")
	void nothingStartsUntilTheGroupAnswersAgain(String property) {
		try (Relay relay = new Relay(); Cluster cluster = Cluster.behind(relay, "PLAINTEXT", Map.of())) {
			String topic = cluster.newTopic("cut", 1);
			cluster.send(topic, 1, 20);
			try (QueueApp app = QueueApp.of(Provider.class)
				.with("topic", topic)
				.with("property", property)
				.with("spring.kafka.bootstrap-servers", relay.bootstrap())
				.start()) {
				Provider provider = app.bean(Provider.class);
				QueueApp.eventually().until(() -> provider.calls.get() > 40);

				relay.refuse();
				Charges.awaitFinding(app, "CUT_OFF");
				QueueApp.eventually().until(() -> app.queue(Charges.ID).figures().inFlight() == 0);
				int calls = provider.calls.get();
				provider.isUp = true;

				QueueApp.eventually().during(Duration.ofSeconds(2)).until(() -> provider.calls.get() == calls);
				relay.heal();
				RigService.patiently().ignoreExceptions().until(() -> cluster.committed(topic, topic) == 20);
				assertThat(Charges.findings(app)).noneMatch((finding) -> finding.startsWith("CUT_OFF"));
			}
		}
	}

	@Test
	void idleQueueIsNotCutOffWhileARebalanceWaitsForASlowMember() {
		String topic = Broker.newTopic("rebalance", 1);
		List<String> other = List.of(Broker.newTopic("other", 1));
		try (QueueApp app = QueueApp.of(Charges.class)
			.with("topic", topic)
			.with("listener-properties", "session.timeout.ms=10000")
			.start();
				KafkaConsumer<String, String> slow = member(topic);
				KafkaConsumer<String, String> joining = member(topic)) {
			slow.subscribe(other);
			QueueApp.eventually()
				.pollInSameThread()
				.until(() -> slow.poll(Duration.ofMillis(100)).isEmpty() && !slow.assignment().isEmpty()
						&& !app.queue(Charges.ID).partitions().isEmpty());

			joining.subscribe(other);

			RigService.patiently()
				.pollInSameThread()
				.during(Duration.ofSeconds(16))
				.until(() -> joining.poll(Duration.ofMillis(100)).isEmpty()
						&& !app.queue(Charges.ID).findings().has(Finding.Kind.CUT_OFF));
			Broker.send(topic, null, "first");

			Charges.awaitHandled(1, app);
			QueueApp.eventually()
				.untilAsserted(
						() -> assertThat(app.queue(Charges.ID).consumers().commitProblem()).contains("Rebalance"));
			// The other one would wait for it when it is closed.
			slow.unsubscribe();
		}
	}

	/** With this protocol, Kafka's client takes the denial as fatal. */
	@Test
	@Variant(of = "nothingStartsUntilTheGroupAnswersAgain")
	void recordsRunAgainOnceTheGroupIsNoLongerDenied() {
		RigService service = RigService.on(CompanyRig.standard()).grantAll();
		List<AclBinding> denial = List
			.of(new AclBinding(new ResourcePattern(ResourceType.GROUP, service.name(), PatternType.LITERAL),
					new AccessControlEntry("User:" + service.name(), "*", AclOperation.READ, AclPermissionType.DENY)));
		try (QueueApp app = service.app().with("spring.kafka.consumer.properties.group.protocol", "consumer").start()) {
			service.send("before", 10);
			service.awaitCommitted(10);

			service.rig().ask((admin) -> admin.createAcls(denial).all());
			RigService.patiently()
				.until(() -> String.valueOf(app.queue(Charges.ID).consumers().pollProblem())
					.contains("GroupAuthorization"));
			service.rig().ask((admin) -> admin.deleteAcls(List.of(denial.get(0).toFilter())).all());
			service.send("after", 10);

			service.awaitCommitted(20);
			assertThat(Charges.handled(app)).hasSize(20).doesNotHaveDuplicates();
			assertThat(app.queue(Charges.ID).consumers().pollProblem()).isNull();
		}
	}

	private static KafkaConsumer<String, String> member(String group) {
		return new KafkaConsumer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "group.id", group, "enable.auto.commit", false,
						"partition.assignment.strategy", CooperativeStickyAssignor.class.getName()),
				new StringDeserializer(), new StringDeserializer());
	}

	static class Provider {

		final AtomicInteger calls = new AtomicInteger();

		volatile boolean isUp;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", properties = "${property}",
				maxAttempts = "10000")
		void charge(String value) {
			this.calls.incrementAndGet();
			if (!this.isUp) {
				throw new QueueRetryException(Duration.ofMillis(300));
			}
		}

	}

}
