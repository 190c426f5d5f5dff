package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.PendingDescriptions;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.host.MetadataLimit;
import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.host.PollLoopSettings;
import io.queuestarter.internal.engine.consumer.host.SharedState;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The regular commits of a consumer whose partition begins at the committed offset 5.
 */
class CommitterTests {

	private static final Duration INTERVAL = Duration.ofSeconds(1);

	private static final TopicPartition P0 = Records.partition(0);

	private static final Runnable NOTHING = () -> {
	};

	private final ManualClock clock = new ManualClock();

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true,
			NOTHING);

	private final Intake intake = new Intake(new IntakeLimits(100, 100, 1 << 20, 100, 1 << 20), TopicRole::source,
			new LaneSorter(this.dispatcher), new ByteBudget(1 << 20, NOTHING), new IntakeCounts("test"), this.clock,
			NOTHING);

	private final TopicIdTracker topicIds = new TopicIdTracker("orders", (names) -> describeTopic());

	private final RecreatedTopicDetector recreatedTopics = new RecreatedTopicDetector(this.topicIds);

	private final RecordingConsumer consumer = new RecordingConsumer();

	private final Host host = new Host();

	private final Committer committer = new Committer(this.host, this.consumer, this.clock, this.intake,
			this.recreatedTopics);

	private final OwnedPartition partition = begin(P0, AckedSet.EMPTY);

	private Uuid topicId = new Uuid(7, 1);

	/** The ids of topics are known once this is complete. */
	private KafkaFuture<String> cluster = KafkaFuture.completedFuture("cluster");

	@BeforeEach
	void readTopicId() {
		this.recreatedTopics.checkSoon();
		this.recreatedTopics.requestIdsIfDue(this.intake.partitions(), this.clock.nanoTime());
	}

	@Test
	void changedPartitionsAreCommittedAfterTheInterval() {
		begin(Records.partition(1), AckedSet.EMPTY);
		settle(5);

		assertThat(commitAfter(INTERVAL.minusNanos(1))).isNull();
		assertThat(commitAfter(Duration.ofNanos(1))).isEqualTo(commitOf(6));
	}

	@Test
	void crashSearchCanShortenTheInterval() {
		settle(5);

		this.committer.schedule().capInterval(10);

		assertThat(commitAfter(Duration.ofNanos(10))).isEqualTo(commitOf(6));
	}

	@Test
	void nextCommitWaitsForTheAnswer() {
		settle(5);
		commitAfter(INTERVAL);
		settle(6);
		assertThat(commitAfter(INTERVAL)).isNull();
		assertThat(this.partition.committedOffset()).isEqualTo(5);

		this.consumer.answer(null);

		assertThat(this.partition.committedOffset()).isEqualTo(6);
		assertThat(commitAfter(Duration.ZERO)).isEqualTo(commitOf(7));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void failedCommitIsReportedAndRetriedWithoutNewRecords(boolean isThrown) {
		KafkaException error = new RetriableCommitFailedException("No coordinator");
		settle(5);

		if (isThrown) {
			this.consumer.refusals.add(error);
			commitAfter(INTERVAL);
		}
		else {
			failCommit(error);
		}

		assertThat(this.partition.committedOffset()).isEqualTo(5);
		assertThat(this.host.problem).contains("No coordinator");
		assertThat(commitAfter(Duration.ofMillis(100))).isEqualTo(commitOf(6));
		this.consumer.answer(null);
		assertThat(this.host.problem).isNull();
	}

	@Test
	void markThatTheBrokerMayHaveStoredIsOverwritten() {
		this.partition.ranges().suspects().mark(CrashMark.START);
		failCommit(new TimeoutException());

		this.partition.ranges().suspects().mark(CrashMark.NONE);

		assertThat(commitAfter(INTERVAL)).isEqualTo(commitOf(5));
	}

	@Test
	void renewalCommitsAnUnchangedPartitionUntilItSucceeds() {
		this.committer.renew();
		failCommit(new TimeoutException());

		assertThat(commitAfter(INTERVAL)).isEqualTo(commitOf(5));
		this.consumer.answer(null);
		assertThat(commitAfter(INTERVAL)).isNull();
	}

	@Test
	void settledOffsetsAreStampedWithTheTopicId() {
		admit(5);
		settle(6);

		AckedSetText text = AckedSetText.read(5, commitAfter(INTERVAL).get(P0).metadata()).orElseThrow();

		assertThat(text.set().settled()).hasToString("[6-6]");
		assertThat(text.stamp()).isEqualTo(PartitionStamp.of(this.topicId.toString(), 0));
	}

	@ParameterizedTest
	@MethodSource
	void oldOffsetIsNotRetriedOnARecreatedTopic(KafkaException error) {
		failCommitAndRecreateTopic(error);

		assertThat(commitAfter(INTERVAL)).isNull();
	}

	static List<KafkaException> oldOffsetIsNotRetriedOnARecreatedTopic() {
		return List.of(new UnknownTopicOrPartitionException(),
				new RetriableCommitFailedException(new UnknownTopicIdException("Deleted")));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void commitWaitsForTheIdOfItsTopic(boolean isRecreated) {
		KafkaFutureImpl<String> answer = new KafkaFutureImpl<>();
		this.cluster = answer;
		this.topicId = isRecreated ? new Uuid(7, 2) : this.topicId;
		settle(5);

		assertThat(commitAfter(INTERVAL)).isNull();
		assertThat(commitAfter(INTERVAL)).isNull();
		assertThat(this.host.problem).isNull();
		assertThat(this.committer.hasUncommitted()).isTrue();
		assertThat(this.committer.schedule().nanosUntilDue(this.clock.nanoTime())).isEqualTo(10_000_000);
		answer.complete("cluster");

		assertThat(commitAfter(Duration.ofMillis(10))).isEqualTo(isRecreated ? null : commitOf(6));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void commitWithoutAConfirmedIdIsReportedAndRetried(boolean hasFailed) {
		KafkaFutureImpl<String> answer = new KafkaFutureImpl<>();
		if (hasFailed) {
			answer.completeExceptionally(new TimeoutException("No answer"));
		}
		this.cluster = answer;
		settle(5);

		assertThat(commitAfter(INTERVAL)).isNull();
		assertThat(commitAfter(Duration.ofSeconds(5))).isNull();
		assertThat(this.host.problem).contains("ids of the topics", "No answer");
		this.cluster = KafkaFuture.completedFuture("cluster");

		assertThat(commitAfter(Duration.ofMillis(100))).isEqualTo(commitOf(6));
	}

	@Test
	void otherFailuresRequestNoTopicIds() {
		failCommitAndRecreateTopic(new TimeoutException());

		assertThat(this.topicIds.incarnation(P0.topic())).isZero();
	}

	@Test
	void metadataIsShortenedOnlyIfTheBrokerFindsItTooLarge() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		for (long offset = 100; offset < 150_000; offset += 100) {
			settled.add(offset, offset);
		}
		begin(P0, new AckedSet(settled.build(), 0));

		failCommit(new TimeoutException());
		assertThat(commitAfter(INTERVAL).get(P0).metadata()).hasSizeGreaterThan(4_000);
		this.consumer.answer(new OffsetMetadataTooLarge());
		this.consumer.metadataLimit = 1_000;
		assertThat(commitAfter(INTERVAL).get(P0).metadata()).hasSizeBetween(995, 1_000);
	}

	@Test
	void failuresAreLoggedLessAndLessOftenAndNotInARebalance() {
		settle(5);
		try (LogLines log = LogLines.of(Committer.class.getName(), Level.WARN).withoutEarlierThreads()) {
			failCommit(new RebalanceInProgressException());
			failCommit(new RetriableCommitFailedException(new RebalanceInProgressException()));
			Collections.nCopies(7, new TimeoutException()).forEach(this::failCommit);

			assertThat(log.texts(Level.WARN)).satisfiesExactly((line) -> assertThat(line).contains("4 in a row"),
					(line) -> assertThat(line).contains("8 in a row"));
		}
	}

	@Test
	void recordIsUncommittedUntilTheBrokerHasAnswered() {
		this.intake.flowControl().add(this.partition.reader(), Records.records(P0, 5));
		assertThat(this.committer.hasUncommitted()).isFalse();

		Delivery delivery = admit(5);
		assertThat(this.committer.hasUncommitted()).isTrue();
		delivery.settle(DeliveryState.QUEUED);
		commitAfter(INTERVAL);
		assertThat(this.committer.hasUncommitted()).isTrue();
		this.consumer.answer(null);
		assertThat(this.committer.hasUncommitted()).isFalse();
	}

	@Test
	void changedCrashMarkIsUncommitted() {
		commitAfter(INTERVAL);

		this.partition.ranges().suspects().mark(CrashMark.START);

		assertThat(this.committer.hasUncommitted()).isTrue();
	}

	@Test
	void partitionWithAGapIsUncommitted() {
		begin(P0, new AckedSet(OffsetRanges.EMPTY, 0, List.of(5_000L)));

		assertThat(this.committer.hasUncommitted()).isTrue();
	}

	private OwnedPartition begin(TopicPartition id, AckedSet above) {
		return this.intake.begin(id, new Progress(5, above, -1), new OffsetAndMetadata(5), 0);
	}

	private Delivery admit(long offset) {
		return this.partition.reader().range().admit(Records.record(P0, offset, 10), RecordContext.DEFAULT, 0);
	}

	private void settle(long offset) {
		admit(offset).settle(DeliveryState.QUEUED);
	}

	/** Returns the commit that is sent after the wait, or null if none is sent. */
	private @Nullable Map<TopicPartition, OffsetAndMetadata> commitAfter(Duration wait) {
		this.clock.advance(wait);
		this.partition.ranges().advance();
		this.committer.run(this.clock.nanoTime());
		return this.consumer.sent.poll();
	}

	private void failCommit(KafkaException error) {
		commitAfter(INTERVAL);
		this.consumer.answer(error);
	}

	private void failCommitAndRecreateTopic(KafkaException error) {
		settle(5);
		failCommit(error);
		this.topicId = new Uuid(7, 2);
		this.recreatedTopics.requestIdsIfDue(this.intake.partitions(), this.clock.nanoTime());
	}

	private PendingDescriptions describeTopic() {
		TopicDescription topic = new TopicDescription(P0.topic(), false, List.of(), Set.of(), this.topicId);
		return new PendingDescriptions(this.cluster, Map.of(P0.topic(), KafkaFuture.completedFuture(topic)));
	}

	private static Map<TopicPartition, OffsetAndMetadata> commitOf(long offset) {
		return Map.of(P0, new OffsetAndMetadata(offset));
	}

	/** Answers a commit only when the test says so. */
	private static final class RecordingConsumer extends MockConsumer<byte[], byte[]> {

		private final Deque<Map<TopicPartition, OffsetAndMetadata>> sent = new ArrayDeque<>();

		private final Deque<OffsetCommitCallback> callbacks = new ArrayDeque<>();

		private final Deque<KafkaException> refusals = new ArrayDeque<>();

		private int metadataLimit = 4_096;

		// Kafka 3.9 has only this constructor.
		@SuppressWarnings("deprecation")
		RecordingConsumer() {
			super(OffsetResetStrategy.EARLIEST);
		}

		@Override
		public void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
			if (!this.refusals.isEmpty()) {
				throw this.refusals.remove();
			}
			this.sent.add(offsets);
			this.callbacks.add(callback);
		}

		@Override
		public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
			if (offsets.values().stream().anyMatch((commit) -> commit.metadata().length() > this.metadataLimit)) {
				throw new OffsetMetadataTooLarge();
			}
		}

		void answer(@Nullable Exception error) {
			this.callbacks.remove().onComplete(Map.of(), error);
		}

	}

	private static final class Host implements ConsumerHost {

		private @Nullable String problem;

		private final PollLoopSettings settings = new PollLoopSettings(INTERVAL, Duration.ZERO, Duration.ZERO, false);

		private final SharedState shared = new SharedState(new TopicIdTracker(id(), null), new PartitionMemory(),
				new Handovers(id(), TimeSource.SYSTEM, () -> "handover"), new MetadataLimit(), new PollBudget(1), null);

		@Override
		public String id() {
			return "orders";
		}

		@Override
		public void committed(@Nullable String problem) {
			this.problem = problem;
		}

		@Override
		public PollLoopSettings settings() {
			return this.settings;
		}

		@Override
		public SharedState shared() {
			return this.shared;
		}

		@Override
		public SideTopics sideTopics() {
			throw new UnsupportedOperationException();
		}

		@Override
		public LogBounds logBounds(TopicPartition partition) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void assigned(Collection<TopicPartition> partitions, Set<String> subscription,
				ToIntFunction<String> partitionsOf) {
		}

		@Override
		public void polled(Instant now) {
		}

		@Override
		public void closed(ConsumerSignal signal) {
		}

	}

}
