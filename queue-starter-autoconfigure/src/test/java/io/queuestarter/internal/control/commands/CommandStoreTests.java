package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Instances change and renew the same commit.
 */
@Tag("broker")
class CommandStoreTests {

	private static final Command PAUSE = new Command(Command.Action.PAUSE, "", Instant.EPOCH, null, "ops", "INC-7");

	private final String topic = Broker.newTopic("commands", 1);

	private final CommandStore store = store("billing", this.topic);

	@Test
	void lateRenewalDoesNotBringAnEndedPauseBack() {
		this.store.change("", List.of(PAUSE));
		OffsetAndMetadata readByAnother = stored();
		this.store.change("", List.of());
		commit(readByAnother);

		this.store.read();
		this.store.repair();

		assertThat(this.store.commands()).isEmpty();
		assertThat(CommandMetadata.of(stored()).commands()).isEmpty();
	}

	@Test
	void commandsOfAVersionWithoutRevisionsCount() {
		String pause = "PAUSE  1970-01-01T00%3A00%3A00Z  ops INC-7";
		this.store.change("", List.of());
		commit(new OffsetAndMetadata(0, pause));
		this.store.renew();
		assertThat(this.store.commands()).containsExactly(PAUSE);

		this.store.change("", List.of(PAUSE));
		assertThat(stored().metadata()).endsWith("\n" + pause);
		commit(new OffsetAndMetadata(0, ""));
		this.store.renew();

		assertThat(this.store.commands()).isEmpty();
	}

	@Test
	void limitOfFormatVersion7IsReadAndOneOfALaterVersionIsKept() {
		String line = "RETRY LIMIT+%s+%%2F%s 1970-01-01T00%%3A00%%3A00Z  ops INC-7";
		commit(new OffsetAndMetadata(0, String.join("\n", line.formatted("5", "rate"),
				line.formatted("0", "max-in-flight"), line.formatted("1", "colour"))));

		this.store.read();

		assertThat(this.store.commands())
			.containsExactly(new Command(Command.Action.LIMIT, "/rate", Instant.EPOCH, null, "ops", "INC-7", "5"));
		assertThat(CommandMetadata.of(stored()).unreadable()).hasSize(2);
		assertThat(this.store.mayHidePause()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, Long.MAX_VALUE / 4 })
	void changeThatAnotherInstanceOverwroteIsAppliedAgain(long theirRevision) {
		Command theirs = new Command(Command.Action.SKIP, this.topic + "-0@7", Instant.EPOCH, null, "dev", "INC-8");
		this.store.change("", List.of(PAUSE));
		commit(new OffsetAndMetadata(theirRevision,
				CommandMetadata.of(null)
					.with(theirs.target(), List.of(theirs), Instant.now())
					.signed("billing", "other", theirRevision)
					.text(false)));

		this.store.read();

		assertThat(this.store.repair()).isTrue();
		assertThat(CommandMetadata.of(stored()).commands()).containsExactlyInAnyOrder(PAUSE, theirs);
	}

	@Test
	void pauseThatOtherInstancesEndedStaysEnded() {
		this.store.change("", List.of(PAUSE));
		for (int others = 0; others < 20; others++) {
			CommandStore other = store("billing", this.topic);
			other.change("", List.of(PAUSE));
			other.change("", List.of());
			this.store.read();

			assertThat(this.store.commands()).isEmpty();
		}
	}

	@Test
	void overwrittenResumeDoesNotEndALaterPause() {
		this.store.change("", List.of(PAUSE));
		OffsetAndMetadata readByAnother = stored();
		this.store.change("", List.of());
		Command later = new Command(Command.Action.PAUSE, "",
				Instant.ofEpochMilli(CommandMetadata.of(stored()).revision() + 1), null, "dev", "INC-8");
		commit(readByAnother);
		store("billing", this.topic).change("", List.of(later));

		this.store.read();

		assertThat(this.store.commands()).containsExactly(later);
	}

	@Test
	void commandBelongsToTheQueueWithItsTopicOrItsId() {
		this.store.change("", List.of(PAUSE));
		CommandStore other = store("mail", Broker.newTopic("mails", 1));
		other.change("", List.of());
		List<CommandStore> same = List.of(store("renamed", this.topic), store("billing", "moved"));
		same.forEach(CommandStore::read);

		assertThat(other.commands()).isEmpty();
		assertThat(same).allSatisfy((store) -> assertThat(store.commands()).containsExactly(PAUSE));
	}

	@ParameterizedTest
	@ValueSource(strings = { "LIMIT 50 1970-01-01T00%3A00%3A00Z  ops INC-7",
			"SKIP trips-0 1970-01-01T00%3A00%3A00Z  ops INC-7", "100%" })
	void unreadableCommandIsKeptBesideOthers(String line) {
		commit(new OffsetAndMetadata(0, line));

		this.store.change("", List.of(PAUSE));
		assertThat(this.store.commands()).containsExactly(PAUSE);
		this.store.change("", List.of());
		this.store.renew();

		assertThat(stored().metadata().lines()).contains(line);
		assertThat(this.store.unreadable().orElseThrow()).contains("It is kept", "--topic " + this.topic + ":0");
	}

	@ParameterizedTest
	@ValueSource(strings = {
			"PAUSE qc4 1970-01-01T00%3A00%3A00Z 1970-01-01T00%3A00%3A00Z billing \nSKIP t-0@1 1970-01-01T00%3A00%3A00Z  ops x",
			"PAUSE  tomorrow  ops INC-7", "PAUSE  1970-01-01T00%3A00%3A00Z  ops INC-7 seventh", "garbage" })
	void commitThatMayBeAPauseIsNeverOverwritten(String text) {
		this.store.change("", List.of(PAUSE));
		commit(new OffsetAndMetadata(1, text));

		this.store.renew();

		assertThatExceptionOfType(UnreadableException.class).isThrownBy(() -> this.store.change("", List.of()));
		assertThat(this.store.commands()).isEmpty();
		assertThat(stored().metadata()).isEqualTo(text);
	}

	@Test
	void pauseOfADeletedTopicFailsNoRequestAndCanBeEnded() {
		this.store.change("", List.of(PAUSE));
		Broker.deleteTopic(this.topic);
		QueueApp.eventually().until(() -> stored() == null);

		this.store.renew();
		this.store.repair();
		assertThat(this.store.commands()).containsExactly(PAUSE);
		this.store.change("", List.of());

		assertThat(this.store.commands()).isEmpty();
	}

	private CommandStore store(String id, String source) {
		return new CommandStore(this.topic,
				new CommandPartitions(id, source::equals, new SideTopics(null, source::equals),
						(target) -> new TopicPartition(source, 0), () -> Broker.cluster(Map.of())),
				TimeSource.SYSTEM, Randomness.SYSTEM);
	}

	private OffsetAndMetadata stored() {
		return Broker.committed(this.topic + ".control", this.topic, 0);
	}

	private void commit(OffsetAndMetadata commit) {
		Broker.cluster(Map.of())
			.groups()
			.commit(this.topic + ".control", Map.of(new TopicPartition(this.topic, 0), commit));
	}

}
