package io.queuestarter.internal.engine.consumer.topicid;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.PendingDescriptions;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * What a broker says of a topic, and what of it is a proof that the topic is another one.
 */
class TopicIdTrackerTests {

	private static final TopicPartition P0 = new TopicPartition("orders", 0);

	private static final TopicPartition P3 = new TopicPartition("orders", 3);

	private static final Uuid FIRST = Uuid.randomUuid();

	private static final Uuid SECOND = Uuid.randomUuid();

	private final DescribeTopicsResult topics = mock();

	private final DescribeClusterResult cluster = mock();

	private final TopicIdTracker lives = new TopicIdTracker("queue",
			(names) -> new PendingDescriptions(this.cluster.clusterId(), this.topics.topicNameValues()));

	private final RecreatedTopicDetector watch = new RecreatedTopicDetector(this.lives);

	private final Map<TopicPartition, OwnedPartition> partitions = new HashMap<>();

	@BeforeEach
	void answer() {
		given(this.cluster.clusterId()).willReturn(KafkaFuture.completedFuture("cluster"));
		begin(0);
		see(FIRST, 3);
	}

	@Test
	void metadataOfATopicThatWasNotDescribedYetIsNotTrusted() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(3, 5);
		String identity = new TopicIdTracker("queue", (names) -> null).identity(P0.topic());
		String metadata = new AckedSetCodec()
			.encode(0, new AckedSet(settled.build(), 6), PartitionStamp.of(identity, 0))
			.text();

		assertThat(this.watch.findCopiedCommits(Map.of(P0, new OffsetAndMetadata(0, metadata)))).containsExactly(P0);
	}

	@Test
	void anotherIdIsAnotherLife() {
		assertThat(renew()).isEmpty();

		see(SECOND, 3);

		assertThat(mayCommit()).isFalse();
		assertThat(renew()).containsExactly(P0);
		assertThat(renew()).isEmpty();
		assertThat(mayCommit()).isTrue();
	}

	@Test
	void anIdOfThePastIsNoOtherLife() {
		see(SECOND, 3);
		renew();

		see(FIRST, 3);
		see(SECOND, 3);

		assertThat(renew()).isEmpty();
	}

	@Test
	void aTopicThatIsMissingIsNotCommittedUntilItIsBack() {
		miss();

		assertThat(mayCommit()).isFalse();
		assertThat(renew()).isEmpty();
		see(FIRST, 3);
		assertThat(mayCommit()).isTrue();
		assertThat(renew()).isEmpty();
	}

	@Test
	void aPartitionAssignedAfterItsTopicWasMissingBelongsToTheNewLife() {
		miss();
		this.partitions.clear();
		answerWith(SECOND, 3);

		assertThat(begin(0)).containsExactly(P0);

		assertThat(renew()).isEmpty();
		assertThat(mayCommit()).isTrue();
	}

	@Test
	void aPartitionThatTheClientHasBegunAnewIsNotBegunAgain() {
		answerWith(SECOND, 3);

		this.watch.startedOver(List.of(p0()));

		assertThat(this.watch.identityOf(P0)).isEqualTo(SECOND.toString());

		assertThat(renew()).isEmpty();
	}

	@Test
	void aPartitionThatTheClientHasBegunAnewAfterItsTopicWasMissingIsNotBegunAgain() {
		miss();
		this.watch.startedOver(List.of(p0()));
		answerWith(SECOND, 3);

		this.watch.requestIdsIfDue(this.partitions.values(), Duration.ofSeconds(2).toNanos());

		assertThat(renew()).isEmpty();
	}

	@Test
	void aPartitionThatWentBackInTheLifeBeforeIsBegunAgain() {
		this.watch.startedOver(List.of(p0()));
		see(FIRST, 3);

		see(SECOND, 3);

		assertThat(renew()).containsExactly(P0);
	}

	@Test
	void aPartitionThatTheClientBeginsAnewAfterTheNewTopicWasSeenIsNotBegunAgain() {
		see(SECOND, 3);
		this.watch.startedOver(List.of(p0()));

		assertThat(renew()).isEmpty();
	}

	@Test
	void anotherClusterIsNoOtherLife() {
		given(this.cluster.clusterId()).willReturn(KafkaFuture.completedFuture("standby"));

		see(SECOND, 3);

		assertThat(renew()).isEmpty();
	}

	@Test
	void aBrokerWithoutIdsTellsNothing() {
		see(Uuid.ZERO_UUID, 3);

		assertThat(renew()).isEmpty();
	}

	@Test
	void onlyPartitionsThatWereNotThereAtFirstAreNew() {
		answerWith(FIRST, 6);

		assertThat(begin(0)).isEmpty();
		assertThat(begin(3)).containsExactly(P3);
	}

	@Test
	void aPartitionWithAnOffsetOrWhoseOffsetIsNotKnownIsNotReadFromItsBeginning() {
		answerWith(FIRST, 6);

		assertThat(this.watch.assigned(List.of(P3), Map.of(P3, new OffsetAndMetadata(7)), (id) -> false)).isEmpty();
		assertThat(this.watch.assigned(List.of(P3), Map.of(), (id) -> false)).isEmpty();
	}

	private Set<TopicPartition> begin(int partition) {
		TopicPartition begun = new TopicPartition("orders", partition);
		Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
		committed.put(begun, null);
		Set<TopicPartition> fromBeginning = this.watch.assigned(List.of(begun), committed, (id) -> false);
		own(begun);
		return fromBeginning;
	}

	/** As the queue's consumer does. */
	private void own(TopicPartition partition) {
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		});
		this.partitions.put(partition, new OwnedPartition(Records.range(dispatcher), null,
				this.watch.incarnationOf(partition), new IntakeCounts("test")));
	}

	private List<TopicPartition> renew() {
		List<TopicPartition> outlived = this.watch.findStale(this.partitions.values());
		outlived.forEach(this::own);
		return outlived;
	}

	private OwnedPartition p0() {
		return Objects.requireNonNull(this.partitions.get(P0));
	}

	private boolean mayCommit() {
		return this.watch.mayCommit(p0());
	}

	private void see(Uuid id, int count) {
		answerWith(id, count);
		this.lives.await(List.of("orders"), Duration.ZERO);
	}

	private void answerWith(Uuid id, int count) {
		List<TopicPartitionInfo> infos = IntStream.range(0, count)
			.mapToObj((partition) -> new TopicPartitionInfo(partition, null, List.of(), List.of()))
			.toList();
		answerWith(new TopicDescription("orders", false, infos, null, id), null);
	}

	private void miss() {
		answerWith(null, new UnknownTopicOrPartitionException());
		this.lives.await(List.of("orders"), Duration.ZERO);
	}

	private void answerWith(@Nullable TopicDescription description, @Nullable Throwable error) {
		KafkaFutureImpl<TopicDescription> answer = new KafkaFutureImpl<>();
		if (error != null) {
			answer.completeExceptionally(error);
		}
		else {
			answer.complete(description);
		}
		given(this.topics.topicNameValues()).willReturn(Map.of("orders", answer));
	}

}
