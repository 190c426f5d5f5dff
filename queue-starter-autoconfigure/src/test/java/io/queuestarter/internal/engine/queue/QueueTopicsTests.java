package io.queuestarter.internal.engine.queue;

import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("broker")
class QueueTopicsTests {

	@Test
	void patternExcludesTheForwardTopicsOfAllLanesButOnlyForeignOnesAreTargets() {
		String topic = Broker.newTopic("forwarding", 1);
		String lanes = "kafka-queue.listeners.charges.lanes.";
		try (QueueApp app = QueueApp.of(Charges.class)
			.with("topic", topic)
			.with(lanes + "header", "tenancy")
			.with(lanes + "named.test.values", "test")
			.with(lanes + "serve", "default")
			.with(lanes + "on-foreign", "forward")
			.with(lanes + "forward-topic", "{topic}-{lane}")
			.start()) {
			Queue queue = app.queue(Charges.ID);

			assertThat(queue.topics().sourcesOf(Pattern.compile("trips.*")).asMatchPredicate()).accepts("trips")
				.rejects("trips-test", "trips-default");
			assertThat(queue.topics().targets()).extracting(TargetTopic::name)
				.contains(topic + "-test")
				.doesNotContain(topic + "-default");
		}
	}

}
