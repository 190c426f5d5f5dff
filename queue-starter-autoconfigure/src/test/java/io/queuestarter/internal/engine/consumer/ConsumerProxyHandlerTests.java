package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.autoconfigure.Settings;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ConsumerOverrides;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.queue.Directives;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.waiting.SideTopics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * The queue's consumer proxy over a consumer that the test scripts, without a broker:
 * what the container may do to the consumer, and what becomes of records that it does not
 * hand over.
 */
class ConsumerProxyHandlerTests {

	private static final TopicPartition P0 = new TopicPartition("orders", 0);

	private static final TopicPartition P1 = new TopicPartition("orders", 1);

	private ScriptedConsumer kafka = new ScriptedConsumer();

	private final QueueRuntime runtime = ManualRuntime.withoutCluster(TimeSource.SYSTEM,
			Executors.newSingleThreadScheduledExecutor(), (worker) -> new Thread(worker).start(),
			(topic, compression) -> {
				throw new IllegalStateException("No copy is expected");
			});

	private Queue queue;

	private Consumer<byte[], byte[]> consumer;

	@BeforeEach
	void start() {
		runWithoutControl(settings());
	}

	private void restartWith(Map<String, String> properties) {
		this.consumer.close();
		this.queue.close();
		this.kafka = new ScriptedConsumer();
		runWithoutControl(Settings.of(properties, false));
	}

	private void runWithoutControl(QueueSettings settings) {
		this.queue = new Queue(settings, "group", List.of("orders"), new ConsumerOverrides(null, Map.of()),
				this.runtime);
		this.consumer = this.queue.createConsumer(() -> this.kafka, Readers.NONE, OffsetReset.BY_CLIENT);
		this.queue.pausesAndLimits().applyDirectives(Directives.NONE);
	}

	@AfterEach
	void close() {
		this.consumer.close();
		this.queue.close();
		this.runtime.close();
	}

	@Test
	void recordsThatAreNotHandedOverAreFetchedAgain() {
		assign(P0);
		send(P0, 0, 3);
		assertThat(poll()).hasSize(3);

		send(P0, 0, 3);
		ConsumerRecords<byte[], byte[]> again = this.consumer.poll(Duration.ZERO);

		assertThat(again).extracting(ConsumerRecord::offset).containsExactly(0L, 1L, 2L);
	}

	@Test
	void pollThatCannotBeTakenOverIsFetchedAgainAsAWhole() {
		assign(P0);
		send(P0, 0, 2);
		ConsumerRecords<byte[], byte[]> mine = this.consumer.poll(Duration.ZERO);
		ConsumerRecords<byte[], byte[]> withForeign = new ConsumerRecords<>(
				Map.of(P0, mine.records(P0), P1, List.of(new ConsumerRecord<>("orders", 1, 0, null, null))), Map.of());

		assertThatIllegalStateException()
			.isThrownBy(() -> ((ProxiedConsumer) this.consumer).queue().accept(withForeign));
		send(P0, 0, 2);

		assertThat(poll()).extracting(ConsumerRecord::offset).containsExactly(0L, 1L);
	}

	@Test
	void containerSeesAndUndoesOnlyItsOwnPauses() {
		assign(P0, P1);
		this.consumer.pause(List.of(P0));
		this.kafka.pause(List.of(P1));

		assertThat(this.consumer.paused()).containsExactly(P0);
		this.consumer.poll(Duration.ZERO);

		assertThat(this.kafka.paused()).containsExactly(P0);
		this.consumer.resume(List.of(P0));
		assertThat(this.kafka.paused()).isEmpty();
	}

	/*
	 * With the consumer protocol the client tells of a loss before it gives the
	 * partitions up.
	 */
	@Test
	void recordsOfPartitionsThatWereLostAreNotHandedOver() {
		assign(P0, P1);
		send(P0, 0, 2);
		send(P1, 0, 2);
		this.kafka.schedulePollTask(() -> this.kafka.listener().onPartitionsLost(List.of(P0)));

		ConsumerRecords<byte[], byte[]> first = poll();
		send(P0, 2, 1);
		ConsumerRecords<byte[], byte[]> second = poll();

		assertThat(first.partitions()).containsExactly(P1);
		assertThat(first.nextOffsets()).containsOnlyKeys(P1);
		assertThat(second).isEmpty();
	}

	@Test
	void containerSeesEachChangeOfTheAssignment() {
		assign(P0, P1);
		assertThat(this.consumer.assignment()).containsOnly(P0, P1);

		this.kafka.rebalance(List.of(P1));
		assertThat(this.consumer.assignment()).containsOnly(P1);

		this.kafka.rebalance(List.of(P0));
		assertThat(this.consumer.assignment()).containsOnly(P0);

		this.consumer.unsubscribe();
		assertThat(this.consumer.assignment()).isEmpty();
	}

	@Test
	void recordsOfPartitionsThatCameBackAreHandedOver() {
		assign(P0);
		this.kafka.rebalance(List.of());
		this.kafka.rebalance(List.of(P0));
		send(P0, 0, 2);

		assertThat(poll()).hasSize(2);
	}

	@Test
	void partitionThatIsTakenAwayWhileItIsPausedDisturbsNobody() {
		assign(P0, P1);
		this.kafka.taken = P0;

		this.consumer.pause(List.of(P0, P1));
		this.consumer.poll(Duration.ZERO);
		this.kafka.taken = null;
		this.consumer.poll(Duration.ZERO);

		assertThat(this.kafka.paused()).containsExactlyInAnyOrder(P0, P1);
		this.kafka.taken = P0;
		this.consumer.resume(List.of(P0, P1));
		this.kafka.taken = null;
		this.consumer.poll(Duration.ZERO);
		assertThat(this.kafka.paused()).isEmpty();
	}

	@Test
	void pollIsShortUntilTheFirstPartitionsArrive() {
		assign();

		this.consumer.poll(Duration.ofSeconds(5));

		assertThat(this.kafka.timeout).isEqualTo(Duration.ofMillis(500));
	}

	@Test
	void pollEndsWhenTheEarliestStepIsDue() {
		// The second partition is never paused, so the consumer waits in Kafka's poll.
		assign(P0, P1);
		poll();
		this.consumer.poll(Duration.ofSeconds(5));
		assertThat(this.kafka.timeout).as("without work").isEqualTo(Duration.ofSeconds(5));

		send(P0, 0, 1);
		((ProxiedConsumer) this.consumer).queue().accept(poll());
		this.consumer.poll(Duration.ofSeconds(5));
		assertThat(this.kafka.timeout).as("with a record to commit")
			.isPositive()
			.isLessThanOrEqualTo(Duration.ofSeconds(1));

		this.consumer.poll(Duration.ofNanos(10));
		assertThat(this.kafka.timeout).as("the container's timeout").isEqualTo(Duration.ofNanos(10));
	}

	@Test
	void idlePollOfAnOrderedQueueDoesNotDelayAMerge() {
		restartWith(Map.of("ordering", "key"));
		assign(P0);
		poll();

		this.consumer.poll(Duration.ofSeconds(5));

		assertThat(this.kafka.timeout).isEqualTo(Duration.ofMillis(100));
	}

	@Test
	void pollsAreShortUntilTheReadersOfANewSideTopicAreKnown() {
		restartWith(Map.of());
		assign(P0);
		poll();
		SideTopics side = this.queue.topics().sideTopics();

		side.markWritten(side.nameFor("orders"));
		this.consumer.poll(Duration.ofSeconds(5));
		assertThat(this.kafka.timeout).isEqualTo(Duration.ofMillis(50));

		side.assignToSourcePartitions((topic) -> 0, Set.of());
		this.consumer.poll(Duration.ofSeconds(5));
		assertThat(this.kafka.timeout).isEqualTo(Duration.ofSeconds(5));
	}

	@Test
	void nobodyElseCommits() {
		assign(P0);

		assertThatIllegalStateException().isThrownBy(this.consumer::commitSync)
			.withMessageContaining("Queue 'billing' commits its offsets itself");
		assertThatIllegalStateException().isThrownBy(this.consumer::commitAsync);
	}

	@Test
	void consumerIsClosedThoughGivingUpItsPartitionsFails() {
		assign(P0);
		send(P0, 0, 1);
		((ProxiedConsumer) this.consumer).queue().accept(this.consumer.poll(Duration.ZERO));
		this.kafka.setOffsetsException(new org.apache.kafka.common.KafkaException("no offsets"));

		this.consumer.close();

		assertThat(this.kafka.closed()).isTrue();
		assertThat(this.queue.partitions()).isEmpty();
	}

	private ConsumerRecords<byte[], byte[]> poll() {
		return this.consumer.poll(Duration.ZERO);
	}

	private void assign(TopicPartition... partitions) {
		this.consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {

			@Override
			public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
			}

			@Override
			public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
			}

		});
		this.kafka.rebalance(List.of(partitions));
		for (TopicPartition partition : partitions) {
			this.kafka.updateBeginningOffsets(Map.of(partition, 0L));
			this.kafka.updateEndOffsets(Map.of(partition, 0L));
		}
	}

	private void send(TopicPartition partition, long from, int count) {
		for (long offset = from; offset < from + count; offset++) {
			this.kafka.addRecord(
					new ConsumerRecord<>(partition.topic(), partition.partition(), offset, null, new byte[] { 1 }));
		}
	}

	private static QueueSettings settings() {
		return Settings.of(Map.of("dispatch.max-in-flight", "1", "dispatch.grace", "0s", "ledger.capacity", "100",
				"buffer.max-records", "100", "buffer.partition.max-records", "100", "retry.side-topic", "none",
				"retry.initial-interval", "0s", "ledger.commit-interval", "1s", "dlq.enabled", "false",
				"shutdown.drain-timeout", "0s"), false);
	}

	/** Tells who listens to rebalances, and denies that a partition is assigned. */
	private static final class ScriptedConsumer extends MockConsumer<byte[], byte[]> {

		private @Nullable ConsumerRebalanceListener listener;

		private @Nullable TopicPartition taken;

		private Duration timeout = Duration.ZERO;

		ScriptedConsumer() {
			super("earliest");
		}

		ConsumerRebalanceListener listener() {
			return Objects.requireNonNull(this.listener);
		}

		@Override
		public synchronized void subscribe(Collection<String> topics, ConsumerRebalanceListener rebalanceListener) {
			this.listener = rebalanceListener;
			super.subscribe(topics, rebalanceListener);
		}

		@Override
		public synchronized ConsumerRecords<byte[], byte[]> poll(Duration longest) {
			this.timeout = longest;
			return super.poll(longest);
		}

		@Override
		public synchronized void pause(Collection<TopicPartition> partitions) {
			refuseTaken(partitions);
			super.pause(partitions);
		}

		@Override
		public synchronized void resume(Collection<TopicPartition> partitions) {
			refuseTaken(partitions);
			super.resume(partitions);
		}

		private void refuseTaken(Collection<TopicPartition> partitions) {
			if (this.taken != null && partitions.contains(this.taken)) {
				throw new IllegalStateException("No current assignment for partition " + this.taken);
			}
		}

	}

}
