package io.queuestarter.pairwise;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.GroupDescription;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicChoices;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.copies.WriteErrors;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * {@link FakeKafka} answers the requests of control as a real broker does.
 */
@Tag("broker")
class KafkaContractTests {

	private static final Duration LIMIT = Duration.ofSeconds(30);

	private final FakeKafka fake = new FakeKafka(TimeSource.SYSTEM);

	private final String topic = "contract" + UUID.randomUUID();

	private final TopicPartition first = new TopicPartition(this.topic, 0);

	private final TopicPartition second = new TopicPartition(this.topic, 1);

	@ParameterizedTest
	@EnumSource
	void topicIsCreatedOnceWithItsSettings(Side side) {
		KafkaCluster cluster = connect(side);
		assertThat(cluster.topics().mayCreate(this.topic)).isTrue();
		assertThat(cluster.topics().state(this.topic).exists()).isFalse();
		assertThat(cluster.topics().names()).doesNotContain(this.topic);

		TopicState created = create(side);
		TopicState again = cluster.writtenTopics().create(this.topic, 5, TopicChoices.NONE);

		assertThat(again.id()).isEqualTo(created.id()).isNotEqualTo(Uuid.ZERO_UUID);
		assertThat(again.partitions()).containsExactly(this.first, this.second);
		assertThat(again.allows(AclOperation.WRITE)).isTrue();
		assertThat(cluster.topics().names()).contains(this.topic);
		Config config = cluster.topics().configs(List.of(again)).get(this.topic);
		assertThat(
				Stream.of("retention.ms", "retention.bytes", "cleanup.policy").map((name) -> config.get(name).value()))
			.containsExactly("-1", "-1", "delete");
	}

	@ParameterizedTest
	@EnumSource
	void deletedTopicLosesItsIdAndItsCommits(Side side) {
		KafkaCluster cluster = connect(side);
		create(side);
		Uuid id = cluster.topics().withDenialBackoff().state(this.topic).id();
		cluster.groups().commit(this.topic, Map.of(this.first, new OffsetAndMetadata(0, "pause")));

		switch (side) {
			case FAKE -> this.fake.delete(this.topic);
			case BROKER -> Broker.deleteTopic(this.topic);
		}

		QueueApp.eventually().until(() -> cluster.groups().commits(this.topic).isEmpty());
		create(side);
		assertThat(Broker.await(cluster.topics().requestDescriptions(List.of(this.topic)).topics().get(this.topic))
			.topicId()).isNotEqualTo(id);
	}

	@ParameterizedTest
	@EnumSource
	void recordsAreFoundByOffsetAndTime(Side side) {
		KafkaCluster cluster = connect(side);
		List<TopicPartition> both = create(side).partitions();

		List<RecordMetadata> written = List.of(write(cluster, 1_000, "a"), write(cluster, 2_000, null));

		assertThat(written).map((each) -> each.offset() + " at " + each.timestamp())
			.containsExactly("0 at 1000", "1 at 2000");
		assertThat(cluster.topics().latestTimestamp(both)).hasValue(Instant.ofEpochMilli(2_000));
		assertThat(cluster.producers().hasOutage(this.topic)).isFalse();
		Map<TopicPartition, Long> starts = Map.of(this.first, 0L, this.second, 0L);
		Map<TopicPartition, Long> ends = Map.of(this.first, 2L, this.second, 0L);
		assertThat(cluster.topics().offsets(both, OffsetSpec.earliest())).isEqualTo(starts);
		assertThat(cluster.topics().offsets(both, OffsetSpec.latest())).isEqualTo(ends);
		assertThat(cluster.topics().offsets(both, OffsetSpec.forTimestamp(1_001)))
			.isEqualTo(Map.of(this.first, 1L, this.second, -1L));
		assertThat(cluster.topics().size(this.first)).hasValue(137);
		try (Consumer<byte[], byte[]> reader = cluster.newConsumer(Map.of())) {
			reader.assign(both);
			assertThat(reader.beginningOffsets(both, LIMIT)).isEqualTo(starts);
			assertThat(reader.endOffsets(both, LIMIT)).isEqualTo(ends);
			assertThat(reader.offsetsForTimes(Map.of(this.first, 1_001L), LIMIT).get(this.first).offset()).isOne();
			assertThat(reader.offsetsForTimes(Map.of(this.first, 2_001L), LIMIT).get(this.first)).isNull();
			reader.seek(this.first, 1);
			assertThat(reader.poll(LIMIT)).singleElement().matches((record) -> record.value() == null);
			assertThat(reader.position(this.first, LIMIT)).isEqualTo(2);
		}
	}

	@ParameterizedTest
	@EnumSource
	void groupWithoutMembersStoresCommitsOfLimitedSize(Side side) {
		GroupAdmin groups = connect(side).groups();
		create(side);
		OffsetAndMetadata full = new OffsetAndMetadata(7, "x".repeat(4096));
		assertThat(groups.commits(this.topic)).isEmpty();
		assertThat(groups.members(this.topic)).isEmpty();
		groups.deleteCommits(this.topic, Set.of(this.first));

		groups.commit(this.topic, Map.of(this.first, full, this.second, full));
		groups.deleteCommits(this.topic, Set.of(this.second));

		assertThatExceptionOfType(ClusterException.class)
			.isThrownBy(() -> groups.commit(this.topic, Map.of(this.first, new OffsetAndMetadata(8, "x".repeat(4097)))))
			.withCauseInstanceOf(OffsetMetadataTooLarge.class);
		assertThatExceptionOfType(ClusterException.class)
			.isThrownBy(() -> groups.commit(this.topic, Map.of(new TopicPartition(this.topic, 2), full)))
			.withCauseInstanceOf(UnknownTopicOrPartitionException.class);
		assertThat(groups.commits(this.topic)).isEqualTo(Map.of(this.first, full));
		assertThat(groups.names()).contains(this.topic);
	}

	@ParameterizedTest
	@EnumSource
	void onlyMembersCommitForAGroupThatHasAny(Side side) {
		KafkaCluster cluster = connect(side);
		create(side);
		String group = (side == Side.FAKE) ? World.GROUP : this.topic;
		Map<TopicPartition, OffsetAndMetadata> commit = Map.of(this.first, new OffsetAndMetadata(3, "settled"));
		cluster.groups().commit(group, commit);
		assertThat(cluster.groups().description(group).orElseThrow().isSimpleConsumerGroup()).isTrue();
		try (Consumer<byte[], byte[]> member = cluster.newConsumer(Map.of("group.id", group))) {
			member.subscribe(List.of(this.topic), new ConsumerAwareRebalanceListener() {
			});
			QueueApp.eventually()
				.pollInSameThread()
				.until(() -> member.poll(Duration.ofMillis(50)).isEmpty() && !member.assignment().isEmpty());

			assertThatExceptionOfType(OffsetMetadataTooLarge.class)
				.isThrownBy(() -> member.commitSync(Map.of(this.first, new OffsetAndMetadata(2, "x".repeat(4096)),
						this.second, new OffsetAndMetadata(2, "x".repeat(4097))), LIMIT));
			assertThat(cluster.groups().commits(group)).containsOnlyKeys(this.first)
				.allSatisfy((partition, stored) -> assertThat(stored.offset()).isEqualTo(2));
			member.commitSync(commit, LIMIT);

			assertThat(cluster.groups().members(group)).map((each) -> each.assignment().topicPartitions())
				.containsExactly(Set.of(this.first, this.second));
			assertThat(cluster.groups().commits(group)).isEqualTo(commit);
			assertThat(Broker.await(cluster.groups().requestDescription(group)))
				.isEqualTo(new GroupDescription(false, List.of(member.groupMetadata().memberId())));
			assertThatExceptionOfType(ClusterException.class).isThrownBy(() -> cluster.groups().commit(group, commit))
				.withCauseInstanceOf(UnknownMemberIdException.class);
		}
		assertThat(cluster.groups().description(group).orElseThrow().isSimpleConsumerGroup()).isFalse();
	}

	@ParameterizedTest
	@EnumSource
	void timestampFarAheadIsRefused(Side side) {
		// The default from Kafka 4.0 on.
		create(side, TopicChoices.NONE.then("message.timestamp.after.max.ms", "3600000"));

		assertThatThrownBy(() -> write(connect(side), System.currentTimeMillis() + 7_200_000, "a"))
			.hasRootCauseInstanceOf(InvalidTimestampException.class);
	}

	@Test
	void refusedTimestampsOfOneBatchAreRecognized() {
		create(Side.BROKER, TopicChoices.NONE.then("message.timestamp.after.max.ms", "3600000"));
		List<Exception> errors = new CopyOnWriteArrayList<>();

		try (Producer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "linger.ms", 60_000), new ByteArraySerializer(),
				new ByteArraySerializer())) {
			for (String value : List.of("a", "b")) {
				producer.send(new ProducerRecord<>(this.topic, 0, System.currentTimeMillis() + 7_200_000, null,
						Broker.bytes(value)), (written, error) -> errors.add(error));
			}
		}

		assertThat(errors).hasSize(2)
			.hasOnlyElementsOfType(InvalidRecordException.class)
			.allMatch(WriteErrors::isTimestampRefused);
	}

	@ParameterizedTest
	@EnumSource
	void topicWithLogAppendTimeAnswersWithTheBrokersClock(Side side) {
		create(side, TopicChoices.NONE.then("message.timestamp.type", "LogAppendTime"));
		long before = System.currentTimeMillis();

		assertThat(write(connect(side), before + 7_200_000, "a").timestamp()).isBetween(before,
				System.currentTimeMillis());
	}

	@ParameterizedTest
	@EnumSource
	void positionBeyondTheEndIsResetToTheOldestRecord(Side side) {
		KafkaCluster cluster = connect(side);
		create(side);
		write(cluster, 1_000, "a");

		try (Consumer<byte[], byte[]> reader = cluster.newConsumer(Map.of())) {
			reader.assign(List.of(this.first));
			reader.seek(this.first, 10);

			assertThat(reader.poll(LIMIT)).singleElement()
				.matches((record) -> record.offset() == 0 && record.leaderEpoch().isPresent());
		}
	}

	private KafkaCluster connect(Side side) {
		return switch (side) {
			case FAKE ->
				new Clusters(Map::of, Map::of, new FakeClients(this.fake, TimeSource.SYSTEM, () -> false)).of(Map.of());
			case BROKER -> Broker.cluster(Map.of());
		};
	}

	private TopicState create(Side side) {
		return create(side, TopicChoices.NONE.then("retention.ms", "-1"));
	}

	private TopicState create(Side side, TopicChoices settings) {
		TopicState created = connect(side).writtenTopics().create(this.topic, 2, settings);
		if (side == Side.BROKER) {
			Broker.awaitLeaders(this.topic, 2);
		}
		return created;
	}

	private RecordMetadata write(KafkaCluster cluster, long timestamp, String value) {
		CompletableFuture<RecordMetadata> answer = new CompletableFuture<>();
		cluster.producers()
			.of(this.topic, Compression.CONFIGURED)
			.send(new ProducerRecord<>(this.topic, 0, timestamp, null, Broker.bytes(value)), (written, error) -> {
				if (error != null) {
					answer.completeExceptionally(error);
				}
				answer.complete(written);
			});
		this.fake.answer();
		return Broker.await(answer);
	}

	enum Side {

		FAKE, BROKER

	}

}
