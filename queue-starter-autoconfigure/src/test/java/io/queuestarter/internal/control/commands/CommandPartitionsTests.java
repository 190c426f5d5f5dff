package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicChoices;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Where commands are stored, how they move there, and what happens if a commit is full.
 */
@Tag("broker")
class CommandPartitionsTests {

	private static final Command PAUSE = new Command(Command.Action.PAUSE, "", Instant.EPOCH, null, "ops", "INC-7");

	/** As 3520198 writes it, with the revision as its offset. */
	private static final OffsetAndMetadata RELEASED = new OffsetAndMetadata(1_798_438_893_103L, """
			PAUSE qc3 1970-01-01T00%3A00%3A00Z 1970-01-01T00%3A00%3A00Z billing 1x2y3z-my6v5ukv
			PAUSE  1970-01-01T00%3A00%3A00Z  ops INC-7""");

	private final String topic = Broker.newTopic("commands", 1);

	private final TopicPartition source = new TopicPartition(this.topic, 0);

	private final TopicPartition side = new TopicPartition(this.topic + "-billing-retry", 0);

	private final String group = this.topic + ".control";

	private final ManualClock clock = new ManualClock();

	private KafkaCluster cluster = Broker.cluster(Map.of());

	private final CommandStore store = store("billing");

	@Test
	void pauseOfAReleaseMovesToTheSideTopicAndIsAlwaysSeen() {
		createSide();
		commit(this.source, RELEASED);
		this.store.read();
		for (int round = 0; round < 7; round++) {
			Broker.send(this.topic, null, "traffic");

			renew();

			assertThat(lag().values()).containsOnly(0L);
			assertThat(seenBy("billing")).containsExactly(PAUSE);
		}
		assertThat(lag()).containsOnlyKeys(this.side);
		assertThat(seenBy("renamed")).containsExactly(PAUSE);
		assertThat(this.store.commits().showsRecords(this.side.topic())).isFalse();
	}

	@Test
	void copyThatIsOverwrittenIsMadeAgain() {
		createSide();
		commit(this.source, RELEASED);
		renew();
		renew();
		assertThat(lag()).hasSize(2);

		commit(this.side, new OffsetAndMetadata(0));
		IntStream.range(0, 6).forEach((round) -> renew());

		assertThat(lag()).containsOnlyKeys(this.side);
		assertThat(seenBy("billing")).containsExactly(PAUSE);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3 })
	void resumeEndsAPauseAtEachStepOfItsMove(int steps) {
		createSide();
		commit(this.source, RELEASED);
		IntStream.range(0, steps).forEach((round) -> renew());

		store("billing").change("", List.of());
		IntStream.range(0, 5).forEach((round) -> renew());

		assertThat(seenBy("billing")).isEmpty();
		assertThat(lag()).doesNotContainKey(this.source);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void instanceThatMissedTheResumeAndTheDeletionDoesNotPauseAgain(boolean isReleased) {
		CommandStore frozen = store("billing");
		if (isReleased) {
			commit(this.source, RELEASED);
			frozen.read();
		}
		else {
			frozen.change("", List.of(PAUSE));
		}
		this.store.change("", List.of());
		IntStream.range(0, 4).forEach((round) -> renew());
		assertThat(lag()).isEmpty();

		frozen.renew();

		assertThat(frozen.commands()).isEmpty();
	}

	@Test
	void pauseThatAnAdvancingAnnouncementOverwritesIsStoredAgain() {
		createSide();
		commit(this.side, new OffsetAndMetadata(0));
		renew();
		CommandStore other = store("billing");
		other.change("", List.of(PAUSE));

		this.store.commits().advance(Map.of(this.side, 1L));
		other.read();

		assertThat(other.repair()).isTrue();
		assertThat(seenBy("billing")).containsExactly(PAUSE);
	}

	@Test
	void commandsOfSeveralCommitsOutliveTheSideTopic() {
		Broker.growTopic(this.topic, 3);
		Broker.createTopic(this.side.topic(), 3, Map.of());
		IntStream.range(0, 30)
			.mapToObj((lane) -> new Command(Command.Action.PAUSE, "x".repeat(150) + lane, Instant.EPOCH, null, "ops",
					"INC-7"))
			.forEach((pause) -> this.store.change(pause.target(), List.of(pause)));
		Broker.deleteTopic(this.side.topic());
		QueueApp.eventually().until(() -> this.cluster.groups().commits(this.group).isEmpty());

		this.store.renew();

		assertThat(seenBy("billing")).hasSize(30);
	}

	@Test
	void pauseOutlivesTheSideTopic() {
		createSide();
		this.store.change("", List.of(PAUSE));
		Broker.deleteTopic(this.side.topic());
		QueueApp.eventually().until(() -> this.cluster.groups().commits(this.group).isEmpty());

		this.store.read();
		this.store.repair();

		assertThat(seenBy("billing")).containsExactly(PAUSE);
	}

	@Test
	void skipDoesNotReachARecordOfTheNextTopicWithThatName() {
		createSide();
		Command skip = new Command(Command.Action.SKIP, this.source + "@0", Instant.EPOCH, null, "ops", "INC-7");
		this.store.change(skip.target(), List.of(skip));
		assertThat(seenBy("billing")).containsExactly(skip);

		Broker.deleteTopic(this.topic);
		Broker.createTopic(this.topic, 1, Map.of());

		assertThat(seenBy("billing")).isEmpty();
		this.store.change("", List.of(PAUSE));
		assertThat(seenBy("billing")).containsExactly(PAUSE);
	}

	@Test
	void pauseFitsWhateverElseIsStoredInAKilobyte() {
		String reason = "Zahlungsstörung 障害 ".repeat(15);
		try (Cluster small = Cluster.of(1, Map.of("offset.metadata.max.bytes", "1024"))) {
			this.cluster = Broker.cluster(Map.of("bootstrap.servers", small.bootstrap()));
			this.cluster.writtenTopics().create(this.topic, 1, TopicChoices.NONE);
			assertThatExceptionOfType(QueueException.class)
				.isThrownBy(() -> IntStream.range(0, 20)
					.mapToObj((lane) -> new Command(Command.Action.LIMIT, "lane" + lane + "/rate", Instant.now(), null,
							"ops", reason, "5"))
					.forEach((limit) -> this.store.change(limit.target(), List.of(limit))))
				.withMessageContaining("offset.metadata.max.bytes");
			int limits = seenBy("billing").size();
			assertThat(limits).isGreaterThanOrEqualTo(3);

			for (int instance = 0; instance < 14; instance++) {
				store("billing").change("", List.of(new Command(Command.Action.PAUSE, "", Instant.now(),
						Instant.now().plusSeconds(600), reason, reason)));
			}

			assertThat(seenBy("billing")).hasSize(limits + 1)
				.allMatch((command) -> command.reason().startsWith("Zahlungsstörung"));
		}
	}

	private void createSide() {
		Broker.createTopic(this.side.topic(), 1, Map.of());
	}

	private void renew() {
		this.store.renew();
		new CommandMigration(this.store, places("billing"), this.clock).proceed();
		this.clock.advance(Duration.ofSeconds(20));
	}

	private List<Command> seenBy(String id) {
		CommandStore started = store(id);
		started.read();
		return started.commands();
	}

	private CommandStore store(String id) {
		return new CommandStore(this.topic, places(id), this.clock, Randomness.SYSTEM);
	}

	private CommandPartitions places(String id) {
		return new CommandPartitions(id, this.topic::equals,
				new SideTopics("{topic}-" + id + "-retry", this.topic::equals), (target) -> this.source,
				() -> this.cluster);
	}

	private Map<TopicPartition, Long> lag() {
		return Broker.lag(Broker.admin(), this.group);
	}

	private void commit(TopicPartition place, OffsetAndMetadata commit) {
		this.cluster.groups().commit(this.group, Map.of(place, commit));
	}

}
