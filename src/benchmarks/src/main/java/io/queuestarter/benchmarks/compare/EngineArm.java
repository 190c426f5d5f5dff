package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.ToIntFunction;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.admission.SlowLanes;
import io.queuestarter.internal.engine.admission.SurplusRule;
import io.queuestarter.internal.engine.consumer.ConsumerProxyHandler;
import io.queuestarter.internal.engine.consumer.ConsumerWiring;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.host.MetadataLimit;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.host.PollLoopSettings;
import io.queuestarter.internal.engine.consumer.host.SharedState;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.room.BacklogStrategies;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.room.QueuedSurplus;
import io.queuestarter.internal.engine.waiting.Refetcher;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * The queue's stages without Spring: its side of the consumer, ledger, dispatcher and
 * settler, and the handler called by the worker itself.
 */
final class EngineArm implements Arm {

	private static final long BYTES = 64L * 1024 * 1024;

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
		Engine engine = new Engine(scenario, records.consumer(), probe, Workers.UNLIMITED, timer);
		engine.consumer.subscribe(List.of(records.topic()), engine);
		PollLoop loop = PollLoop.start("engine", engine, engine.consumer::close);
		return new Running() {

			@Override
			public boolean isCommitted() {
				return records.isCommitted();
			}

			@Override
			public void close() {
				loop.stop();
				timer.shutdownNow();
			}

		};
	}

	private static final class Engine implements PollLoop.Turn, ConsumerRebalanceListener, ConsumerHost {

		private final Consumer<byte[], byte[]> consumer;

		private final IntakeListener listener = new IntakeListener();

		private final Probe probe;

		private final Stages stages;

		private final PollLoopSettings settings = new PollLoopSettings(Duration.ofMillis(500), Duration.ofSeconds(1),
				Duration.ofSeconds(1), false);

		private final SharedState shared = new SharedState(new TopicIdTracker(id(), null), new PartitionMemory(),
				new Handovers(id(), TimeSource.SYSTEM, () -> "handover"), new MetadataLimit(), new PollBudget(1), null);

		Engine(Scenario scenario, Consumer<byte[], byte[]> kafka, Probe probe, Executor workers,
				ScheduledExecutorService timer) {
			this.probe = probe;
			ConsumerSignal signal = new ConsumerSignal();
			this.stages = new Stages(scenario.inFlight(), Math.max(1000, 2 * scenario.inFlight()), workers, timer,
					this::handle, signal::raise);
			SurplusRule surplus = new SurplusRule(new SlowLanes(List.of(), 0, TimeSource.SYSTEM), false,
					(topic) -> false);
			PartitionUnblocker unblocker = new PartitionUnblocker(
					new BacklogStrategies.Settings(Ordering.UNORDERED, Deferring.UNSUPPORTED, false, () -> true,
							List.of()),
					List.of(), new Refetcher(Readers.NONE, 0, 0, 0, new LostRecords(""), TimeSource.SYSTEM),
					new QueuedSurplus(List.of(), surplus, Stages.NO_COPIES), new LogLimit(System::nanoTime), 0);
			this.consumer = new ConsumerProxyHandler(
					() -> ConsumerWiring.wire(this, kafka, Readers.NONE, TimeSource.SYSTEM, signal,
							this.stages.intake(BYTES, signal::raise), unblocker, OffsetReset.BY_CLIENT))
				.proxy();
		}

		/** As the queue's runner does, without arguments to be made. */
		private boolean handle(Delivery delivery, int slot) {
			Circuit circuit = this.stages.circuits().ofScope(delivery.scope());
			Attempt attempt = delivery.start(this.stages.settler(), slot, TimeSource.SYSTEM, Stages.TIMEOUT, circuit);
			if (attempt == null) {
				return true;
			}
			try {
				attempt.enter();
				ConsumerRecord<byte[], byte[]> record = attempt.record();
				this.probe.handle(record.value());
				this.stages.settler().handled(attempt);
			}
			catch (Throwable ex) {
				this.stages.settler().failed(attempt, ex);
			}
			finally {
				attempt.leave();
			}
			return attempt.hold().claimSlotIfEnded();
		}

		@Override
		public void run() {
			ConsumerRecords<byte[], byte[]> polled = this.consumer.poll(Duration.ofMillis(100));
			if (!polled.isEmpty()) {
				this.listener.onMessage(polled, null, this.consumer);
			}
		}

		@Override
		public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
			// The queue's side has heard of it.
		}

		@Override
		public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
			// The queue's own rebalance listener handles the revocation.
		}

		@Override
		public String id() {
			return "engine";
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
			return Stages.SIDE_TOPICS;
		}

		@Override
		public LogBounds logBounds(TopicPartition partition) {
			return LogBounds.UNKNOWN;
		}

		@Override
		public void assigned(Collection<TopicPartition> partitions, Set<String> subscription,
				ToIntFunction<String> partitionsOf) {
			// Nobody looks.
		}

		@Override
		public void polled(Instant now) {
			// Nobody looks.
		}

		@Override
		public void committed(@Nullable String problem) {
			// Nobody looks.
		}

		@Override
		public void closed(ConsumerSignal signal) {
			// Nobody looks.
		}

	}

}
