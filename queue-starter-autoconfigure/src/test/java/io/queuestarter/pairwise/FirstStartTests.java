package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.control.topics.FirstStartCheck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** Which queues are refused, because they take over from a plain consumer. */
@ExtendWith(Quiet.class)
class FirstStartTests {

	private static final TopicPartition FIRST = new TopicPartition(World.TOPIC, 0);

	private final FirstStartCheck check = new FirstStartCheck();

	private World world;

	@ParameterizedTest
	@CsvSource({ ",,,", ",0,,", ",0,member-7,", ",0,,trips-dlq", ",0,,trips-dlq trips-billing-retry",
			"dlq.create=false,0,,trips-dlq trips-billing-retry queue-reports-billing", "reports.topic=none,0,,",
			"dlq.enabled=false retry.side-topic=none,0,," })
	void queueThatHasNeverRunIsRefused(String settings, Integer epoch, String metadata, String topics) {
		prepare(settings);
		split(topics).forEach((topic) -> this.world.kafka.create(topic, 3));
		commitAsPlainConsumer(epoch, (metadata != null) ? metadata : "");
		Set<String> before = Set.copyOf(this.world.kafka.ids.keySet());

		assertThat(refusal()).hasMessageContainingAll("Queue 'billing'", "group 'billing'", "[trips]",
				"kafka-queue.listeners.billing.ordering");
		assertThat(this.world.kafka.ids.keySet()).isEqualTo(before);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void reportsAreNoRunIfTheGroupHasAnotherQueue(boolean hasAnother) {
		prepare(null);
		run();
		List.of(World.SIDE, "trips-dlq").forEach(this.world.kafka::delete);
		commitAsPlainConsumer(0, "");
		if (hasAnother) {
			this.world.kafka.commits.put(new TopicPartition("other", 0), new OffsetAndMetadata(0));
		}

		assertThat(refusal() != null).isEqualTo(hasAnother);
	}

	@ParameterizedTest
	@ValueSource(strings = { "unordered", "key", "partition" })
	void anyOrderingIsTheCure(String ordering) {
		prepare("ordering=" + ordering);
		commitAsPlainConsumer(null, "");

		assertThat(refusal()).isNull();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "dlq.enabled=false retry.side-topic=none", "reports.topic=none", "dlq.create=false",
			"dlq.enabled=false retry.side-topic=none reports.topic=none" })
	void queueThatHasRunStartsWhateverItsCommitsLookLike(String settings) {
		prepare(settings);
		run();
		assertThat(refusal()).isNull();

		commitAsPlainConsumer(0, "");
		assertThat(refusal()).as("idle in format 20").isNull();
		commitAsPlainConsumer(null, "");
		assertThat(refusal()).as("after a reset").isNull();
	}

	@Test
	void topicWithUnknownSettingsMayBeOfAFormatWithoutReports() {
		prepare(null);
		this.world.kafka.create("trips-dlq", 1);
		this.world.kafka.configError = Errors.TOPIC_AUTHORIZATION_FAILED;
		commitAsPlainConsumer(0, "");

		assertThat(refusal()).isNull();
	}

	@Test
	void offsetsThatAToolHasSetForANewGroupStopNoneOfItsQueues() {
		prepare(null);
		this.world.kafka.commits.put(FIRST, new OffsetAndMetadata(1));
		assertThat(refusal()).isNull();

		this.world.kafka.hasHadMembers = true;

		assertThat(refusal()).isNull();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void memberIsAPlainConsumerUnlessItLeavesTraces(boolean isQueue) {
		prepare(null);
		commitAsPlainConsumer(null, "");
		this.world.kafka.members.add(new FakeConsumer(this.world.kafka));
		Instance second = new Instance(this.world);
		second.clock.onSleep = () -> {
			this.world.kafka.members.clear();
			if (isQueue) {
				run();
				commitAsPlainConsumer(null, "");
			}
		};

		assertThat(refusal(second) == null).isEqualTo(isQueue);
	}

	@ParameterizedTest
	@ValueSource(strings = { "denied", "silent", "may not create" })
	void queueThatCannotCheckStarts(String why) {
		prepare(null);
		commitAsPlainConsumer(null, "");
		this.world.kafka.deniedGroup = why.equals("denied") ? World.GROUP : null;
		this.world.kafka.silentGroup = why.equals("silent") ? World.GROUP : null;
		this.world.kafka.isCreateDenied = why.equals("may not create");

		assertThat(refusal()).isNull();
	}

	private void prepare(String settings) {
		Setup setup = new Setup().on(0, 1).withReports();
		split(settings).map((setting) -> setting.split("=")).forEach((setting) -> setup.with(setting[0], setting[1]));
		this.world = setup.start();
		this.world.isWatched = false;
	}

	private static Stream<String> split(String words) {
		return (words == null || words.isEmpty()) ? Stream.empty() : Stream.of(words.split(" "));
	}

	private void run() {
		this.world.join();
		this.world.send(1, (trip, number) -> trip.key = "old");
		this.world.run(1_500);
		this.world.leave(this.world.instances.get(0));
	}

	private void commitAsPlainConsumer(Integer epoch, String metadata) {
		this.world.kafka.hasHadMembers = true;
		this.world.kafka.commits.putAll(Map.of(FIRST, new OffsetAndMetadata(1, Optional.ofNullable(epoch), metadata)));
	}

	private QueueConfigurationException refusal() {
		return refusal(new Instance(this.world));
	}

	private QueueConfigurationException refusal(Instance instance) {
		return catchThrowableOfType(QueueConfigurationException.class, () -> this.check.check(instance.queue, true));
	}

}
