package io.queuestarter.queue;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances change and renew the same commit.
 */
class CommandStoreTests {

	private static final Command PAUSE = new Command(Command.Action.PAUSE, "", Instant.EPOCH, null, "ops", "INC-7");

	private final String topic = Broker.newTopic("commands", 1);

	private final CommandStore store = new CommandStore(this.topic, () -> Broker.cluster(Map.of()),
			(target) -> new TopicPartition(this.topic, 0));

	@Test
	void lateRenewalDoesNotBringAnEndedPauseBack() {
		this.store.change("", List.of(PAUSE));
		OffsetAndMetadata readByAnother = stored();
		this.store.change("", List.of());
		commit(readByAnother);

		this.store.read();
		this.store.repair();

		assertThat(this.store.commands()).isEmpty();
		assertThat(stored().metadata()).isEmpty();
	}

	@Test
	void commandsOfAVersionWithoutRevisionsCount() {
		String pause = "PAUSE  1970-01-01T00%3A00%3A00Z  ops INC-7";
		this.store.change("", List.of());
		commit(new OffsetAndMetadata(0, pause));
		this.store.renew();
		assertThat(this.store.commands()).containsExactly(PAUSE);

		this.store.change("", List.of(PAUSE));
		assertThat(stored().metadata()).isEqualTo(pause);
		commit(new OffsetAndMetadata(0, ""));
		this.store.renew();

		assertThat(this.store.commands()).isEmpty();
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

	private OffsetAndMetadata stored() {
		return Broker.committed(this.topic + ".control", this.topic, 0);
	}

	private void commit(OffsetAndMetadata commit) {
		Broker.cluster(Map.of())
			.groups()
			.commit(this.topic + ".control", Map.of(new TopicPartition(this.topic, 0), commit));
	}

}
