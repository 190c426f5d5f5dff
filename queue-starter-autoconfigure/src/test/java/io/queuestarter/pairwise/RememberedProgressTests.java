package io.queuestarter.pairwise;

import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance gets a partition back whose progress it could not commit. That progress
 * must apply only in the same topic.
 */
@ExtendWith(Quiet.class)
class RememberedProgressTests {

	private final World world = new Setup().start();

	private final Instance instance = this.world.instances.get(0);

	@BeforeEach
	void join() {
		this.world.run(12_000);
	}

	@ParameterizedTest
	@CsvSource({ "fake, false, 10", "fake, true, 20", "mirror, true, 20" })
	void progressBeforeTheFirstCommitSurvivesAnOutageOnlyInTheSameTopic(String cluster, boolean hasOtherId, int calls) {
		send(10);
		this.world.runUntil(1_000, () -> !this.world.started.isEmpty());
		// With clients before Kafka 4.0, the start of the empty partition is committed.
		assertThat(this.world.kafka.commits.values()).containsExactlyElementsOf(FakeConsumer.RETURNS_POSITIONS
				? List.of() : List.of(new OffsetAndMetadata(0, new AckedSetCodec().idleMark(0))));

		reconnectTo(cluster, hasOtherId ? new Uuid(2, 1) : this.world.kafka.ids.get(World.TOPIC));

		this.world.finish(10_000);
		assertThat(this.world.started).hasSize(calls);
	}

	/**
	 * A commit without metadata does not name its topic, so a mirror may hold the same.
	 */
	@ParameterizedTest
	@CsvSource({ "false, 10", "true, 20" })
	void progressBeyondTheLastCommitDoesNotSkipTheRecordsOfAMirror(boolean failsOver, int calls) {
		commitFiveRecordsWithoutMetadata();
		startTenRecords();

		reconnectTo(failsOver ? "mirror" : this.world.kafka.clusterId,
				failsOver ? new Uuid(2, 1) : this.world.kafka.ids.get(World.TOPIC));

		this.world.finish(10_000);
		assertThat(this.world.started).hasSize(calls);
	}

	@Test
	void progressOnAMirrorDoesNotSkipRecordsAfterTheWayBack() {
		String cluster = this.world.kafka.clusterId;
		Uuid topicId = this.world.kafka.ids.get(World.TOPIC);
		commitFiveRecordsWithoutMetadata();
		reconnectTo("mirror", new Uuid(2, 1));
		commitFiveRecordsWithoutMetadata();
		startTenRecords();

		reconnectTo(cluster, topicId);

		this.world.finish(10_000);
		assertThat(this.world.started).hasSize(20);
	}

	/** Nothing tells the first owner that another has run the first version again. */
	@ParameterizedTest
	@ValueSource(strings = { "key", "partition" })
	void newestVersionRunsLastAfterAnOwnerThatHasCommittedNothing(String ordering) {
		World ordered = new Setup().with("ordering", ordering).on(2, 1).start();
		ordered.run(12_000);
		List<Trip> versions = ordered.send(3, (trip, number) -> trip.millis = 200);
		ordered.runUntil(1_000, () -> !ordered.started.isEmpty());
		int owner = (ordered.instances.get(0).sourcePartitions() > 0) ? 0 : 1;
		Instance first = ordered.instances.get(owner);
		Instance second = ordered.instances.get(1 - owner);
		Map<TopicPartition, OffsetAndMetadata> commits = Map.copyOf(ordered.kafka.commits);
		ordered.cutOff(first, 20_000);
		ordered.runUntil(15_000, () -> versions.get(0).starts.size() == 2);
		assertThat(ordered.started).map(versions::indexOf).containsExactly(0, 1, 2, 0);

		ordered.crash(second);
		ordered.kafka.commits.clear();
		ordered.kafka.commits.putAll(commits);
		ordered.reconnect(first);
		ordered.run(20_000);

		assertThat(ordered.started).map(versions::indexOf).containsExactly(0, 1, 2, 0, 0, 1, 2);
	}

	private void commitFiveRecordsWithoutMetadata() {
		send(5);
		this.world.finish(10_000);
		this.world.run(60_000);
	}

	private void startTenRecords() {
		this.world.started.clear();
		send(10);
		this.world.runUntil(1_000, () -> !this.world.started.isEmpty());
		assertThat(this.world.kafka.commits.values()).extracting(OffsetAndMetadata::metadata)
			.singleElement()
			.matches(AckedSetText::isIdleMark);
	}

	/** The instance loses its session, and then finds this cluster. */
	private void reconnectTo(String cluster, Uuid topicId) {
		this.world.cutOff(this.instance, 10_000);
		this.world.run(10_000);
		this.world.reconnect(this.instance);
		this.instance.member.afterHandover = () -> {
			this.world.kafka.clusterId = cluster;
			this.world.kafka.ids.put(World.TOPIC, topicId);
		};
	}

	private void send(int count) {
		this.world.send(count, (trip, number) -> trip.millis = 300);
	}

}
