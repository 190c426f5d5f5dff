package io.queuestarter.internal.engine.queue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Deliveries;
import io.queuestarter.testkit.DiskJournal;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A process is frozen until its group has moved on, and goes on as if nothing had
 * happened. It commits nothing of what it no longer owns, and joins again.
 */
@Tag("slow")
class FrozenProcessTests {

	private static final int PARTITIONS = 4;

	@ParameterizedTest
	@Cases(value = "classic", variants = "consumer")
	@Variant(of = "MembershipFaultTests#nothingIsLostHeldOrLockedWhileMembersComeAndGo")
	void aRevivedProcessCommitsNothingOfWhatItLostAndWorksOn(String protocol, @TempDir Path folder) {
		Assumptions.assumeTrue(protocol.equals("classic") || Broker.hasConsumerProtocol());
		String topic = Broker.newTopic("frozen", PARTITIONS);
		shortenSession(topic);
		try (ProcessTrial trial = new ProcessTrial(Broker.bootstrap(), topic, PARTITIONS, folder)) {
			ProcessTrial.WorkerProcess frozen = trial.start(settings(protocol));
			trial.awaitOwned(frozen, PARTITIONS);
			trial.load(300);
			ProcessTrial.WorkerProcess other = trial.startHere(settings(protocol));
			frozen.awaitEnd();
			other.awaitEnd();
			trial.awaitOwned(frozen, PARTITIONS / 2);
			trial.awaitOwned(other, PARTITIONS / 2);
			trial.fault("freeze");
			frozen.jvm().freeze();
			trial.awaitOwned(other, PARTITIONS);
			other.awaitNext(DiskJournal.Event.COMMITTED, 2 * PARTITIONS);

			ProcessTrial.Fault thaw = trial.fault("thaw");
			frozen.jvm().thaw();

			trial.awaitOwned(frozen, PARTITIONS / 2);
			trial.awaitOwned(other, PARTITIONS / 2);
			frozen.awaitEnd();
			Deliveries deliveries = trial.awaitAll();
			assertThat(deliveries.violations()).isEmpty();
			assertThat(deliveries.takeovers())
				.allSatisfy((takeover) -> assertThat(takeover.beyond()).as(takeover.toString()).isEmpty());
			// Workers hold until the consumer knows; one may have been about to start.
			assertThat(deliveries.stale()).as("started of what another process had been assigned")
				.filteredOn((start) -> start.micros() < thaw.micros() + FreezeDetector.HOLD_NANOS / 1000)
				.hasSizeLessThanOrEqualTo(ProcessTrial.MAX_IN_FLIGHT);
		}
	}

	private static String[] settings(String protocol) {
		String properties = "spring.kafka.consumer.properties.";
		if (protocol.equals("consumer")) {
			return new String[] { properties + "group.protocol=consumer" };
		}
		return new String[] { properties + "session.timeout.ms=3000",
				"spring.kafka.consumer.heartbeat-interval=300ms" };
	}

	private static void shortenSession(String group) {
		ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
		AlterConfigOp operation = new AlterConfigOp(new ConfigEntry("consumer.session.timeout.ms", "3000"),
				AlterConfigOp.OpType.SET);
		Broker.await(Broker.admin().incrementalAlterConfigs(Map.of(resource, List.of(operation))).all());
	}

}
