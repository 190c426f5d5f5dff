package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.PartitionLedger;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.reread.Readers;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One consumer thread of the simulation: a real {@link QueueConsumer} in front of a
 * simulated consumer, and what the listener container does with it.
 */
final class SimulatedMember {

	private static final int CRASHES_BEFORE_VERDICT = 6;

	private final Simulation simulation;

	private final SimulatedConsumer kafka;

	private final Signal signal = new Signal();

	private final QueueConsumer queue;

	private final Consumer<byte[], byte[]> consumer;

	private final Set<TopicPartition> pausedByContainer = new HashSet<>();

	/** Of assignments of which a record was handled. */
	private final Map<PartitionRange, Ownership> ownerships = new WeakHashMap<>();

	/** Whether the last poll waited in vain, with all partitions paused. */
	private boolean waited;

	private boolean raised;

	/** Times that the signal was raised. */
	private int signals;

	/** Whether the last poll drained partitions, which may take the signal. */
	private boolean drained;

	private boolean dropped;

	private boolean leaving;

	SimulatedMember(String name, Simulation simulation, Past past, Queue queue) {
		this.simulation = simulation;
		this.kafka = new SimulatedConsumer(name, simulation, past, this::checkPaused);
		this.queue = queue.consumers().add(this.kafka.proxy(), Readers.NONE, this.signal, OffsetReset.BY_CLIENT);
		this.consumer = new ConsumerProxyHandler(() -> this.queue).proxy();
		subscribe();
	}

	private void subscribe() {
		this.consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {

			@Override
			public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
				// Nothing of the container's own.
			}

			@Override
			public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
				SimulatedMember.this.pausedByContainer.removeAll(partitions);
				SimulatedMember.this.drained = true;
			}

		});
	}

	SimulatedConsumer kafka() {
		return this.kafka;
	}

	void poll() {
		List<Ownership> before = List.copyOf(this.kafka.owned.values());
		Set<TopicPartition> begunBefore = begun();
		boolean asleep = this.waited && !this.raised && !this.drained;
		this.waited = false;
		this.drained = false;
		this.dropped = false;
		int signalsBefore = this.signals;
		ConsumerRecords<byte[], byte[]> records;
		try {
			records = this.consumer.poll(Duration.ofMillis(1 + this.simulation.upTo(200)));
		}
		catch (KafkaException | RejectedExecutionException ex) {
			this.simulation.note("%s polls: %s", this.kafka.name, ex);
			return;
		}
		boolean unchanged = before.equals(List.copyOf(this.kafka.owned.values())) && begunBefore.equals(begun());
		// Others go on also while the poll asks for committed offsets.
		if (asleep && unchanged && this.signals == signalsBefore) {
			assertThat(this.queue.parts().intake().flowControl().isAllPaused())
				.as("%s goes on without a signal", this.kafka.name)
				.isTrue();
		}
		this.simulation.note("%s polled %s records of %s", this.kafka.name, records.count(), records.partitions());
		if (records.isEmpty()) {
			return;
		}
		// It waited before, and admits now.
		this.waited = false;
		if (this.simulation.fails(2)) {
			// As a container does that is stopped in between.
			this.dropped = true;
			return;
		}
		for (TopicPartition partition : records.partitions()) {
			this.kafka.owned.computeIfPresent(partition,
					(key, ownership) -> ownership.accepts(records.records(partition)));
		}
		try {
			this.queue.accept(records);
			checkAccepted();
		}
		catch (RejectedExecutionException ex) {
			this.simulation.note("%s admits: %s", this.kafka.name, ex);
		}
	}

	/** What an operator or the application does to the consumer. */
	void interfere() {
		if (this.kafka.owned.isEmpty() || this.dropped) {
			return;
		}
		Ownership ownership = this.simulation.shuffled(this.kafka.owned.values()).get(0);
		SimulatedLog log = ownership.log;
		switch (this.simulation.upTo(3)) {
			case 1 -> {
				this.consumer.pause(List.of(log.partition));
				this.pausedByContainer.add(log.partition);
			}
			case 2 -> {
				this.consumer.resume(this.pausedByContainer);
				this.pausedByContainer.clear();
			}
			default -> {
				boolean begun = begun().contains(log.partition);
				if (begun && this.simulation.happens(20) && !this.kafka.isFenced()) {
					long position = log.start + this.simulation.upTo((int) (log.end - log.start) + 1) - 1;
					this.simulation.note("%s seeks %s to %s", this.kafka.name, log.partition, position);
					ownership.ended = true;
					Ownership successor = this.simulation.successor(ownership, position);
					log.giveUp(position);
					this.kafka.owned.put(log.partition, successor);
					this.consumer.seek(log.partition, position);
					this.waited = false;
				}
			}
		}
	}

	void resumeAll() {
		this.consumer.resume(Set.copyOf(this.consumer.paused()));
		this.pausedByContainer.clear();
	}

	void wakeUp() {
		this.simulation.note("%s is woken up", this.kafka.name);
		this.consumer.wakeup();
	}

	/** Stops, and starts again if the container does so. */
	void stop(boolean forGood) {
		this.simulation.note("%s leaves", this.kafka.name);
		this.kafka.leaving();
		this.leaving = true;
		if (forGood) {
			this.consumer.close();
		}
		else {
			this.consumer.unsubscribe();
			subscribe();
		}
		this.leaving = false;
		this.waited = false;
	}

	/** Fetched is what neither the queue nor the container wants paused. */
	private void checkPaused(Set<TopicPartition> paused) {
		if (!this.leaving) {
			Set<TopicPartition> wanted = this.queue.parts().pauses().paused();
			wanted.addAll(this.pausedByContainer);
			assertThat(paused).as("%s pauses", this.kafka.name).isEqualTo(wanted);
		}
	}

	/** Compares all partitions with the model. */
	void check() {
		Intake intake = this.queue.parts().intake();
		Set<TopicPartition> begunOrHeld = this.queue.parts().pauses().paused();
		begunOrHeld.addAll(begun());
		assertThat(begunOrHeld).isEqualTo(Set.copyOf(this.kafka.owned.keySet()));
		for (PartitionRange range : intake.ranges()) {
			Ownership ownership = Objects.requireNonNull(this.kafka.owned.get(range.partition()));
			PartitionLedger<Delivery> ledger = range.ledger();
			List<Long> outstanding = new ArrayList<>();
			ledger.forEachOutstanding((delivery) -> outstanding.add(delivery.offset()));
			if (!outstanding.equals(ownership.open(ledger.next()))) {
				assertThat(outstanding).as("%s outstanding", range.partition())
					.isEqualTo(ownership.open(ledger.next()));
			}
			Long lowest = ownership.lowestOpen();
			long watermark = ledger.watermark();
			if (lowest != null && watermark > lowest) {
				assertThat(watermark).as("%s watermark", range.partition()).isLessThanOrEqualTo(lowest);
			}
			if (range.outstanding() != outstanding.size() || ledger.tracked() > ledger.capacity()) {
				assertThat(range.outstanding()).as("%s count", range.partition()).isEqualTo(outstanding.size());
				assertThat(ledger.tracked()).isLessThanOrEqualTo(ledger.capacity());
			}
		}
	}

	/** Now the watermark is exact, and a pause has a reason. */
	private void checkAccepted() {
		int outstanding = 0;
		for (PartitionRange range : this.queue.parts().intake().ranges()) {
			PartitionLedger<Delivery> ledger = range.ledger();
			outstanding += range.outstanding();
			Ownership ownership = Objects.requireNonNull(this.kafka.owned.get(range.partition()));
			Long lowest = ownership.lowestOpen();
			if (ledger.head() != null && (lowest == null || ledger.watermark() != lowest)) {
				assertThat(ledger.watermark()).as("%s watermark", range.partition()).isEqualTo(lowest);
			}
		}
		if (outstanding == 0 && !isHeldBack()) {
			assertThat(this.simulation.outstandingElsewhere(this) ? List.of()
					: this.queue.parts().intake().flowControl().paused())
				.as("%s is paused though nothing is outstanding", this.kafka.name)
				.isEmpty();
		}
	}

	/**
	 * Such records wait for a commit. They are pending, so they may pause others, too.
	 */
	private boolean isHeldBack() {
		return this.queue.parts().intake().flowControl().readers().stream().anyMatch(RangeReader::isHeldByCrashSearch);
	}

	/** An assignment that is drained has left the intake, and still runs. */
	@Nullable Ownership ownership(PartitionRange range) {
		Ownership now = this.kafka.owned.get(range.partition());
		OwnedPartition partition = this.queue.parts().intake().partition(range.partition());
		if (now != null && partition != null && partition.reader().range() == range) {
			this.ownerships.put(range, now);
		}
		return this.ownerships.get(range);
	}

	private Set<TopicPartition> begun() {
		return this.queue.parts().intake().partitions().stream().map(OwnedPartition::id).collect(Collectors.toSet());
	}

	int outstanding() {
		return this.queue.parts()
			.intake()
			.partitions()
			.stream()
			.mapToInt((partition) -> partition.reader().range().outstanding())
			.sum();
	}

	List<Delivery> convicted() {
		List<Delivery> convicted = new ArrayList<>();
		for (PartitionRange range : this.queue.parts().intake().ranges()) {
			CrashMark verdict = range.suspects().mark().crash();
			Delivery suspect = range.suspects().first((offset) -> offset == verdict.offset());
			if (suspect != null && verdict.crashes() >= CRASHES_BEFORE_VERDICT) {
				convicted.add(suspect);
			}
		}
		return convicted;
	}

	private final class Signal extends ConsumerSignal {

		@Override
		public void raise() {
			SimulatedMember.this.raised = true;
			SimulatedMember.this.signals++;
		}

		/** Others go on meanwhile. */
		@Override
		public void await(long nanos) {
			SimulatedMember member = SimulatedMember.this;
			boolean before = member.raised;
			member.raised = false;
			if (!before) {
				member.simulation.pass(Duration.ofNanos(1 + member.simulation.upTo((int) nanos)));
				member.simulation.elsewhere();
			}
			// An overflow ends after a time, a hold with a commit; neither by a signal.
			member.waited = !before && !member.raised && member.queue.parts().intake().flowControl().isAllPaused()
					&& !member.queue.parts().intake().flowControl().isBlockedByPending() && !member.isHeldBack();
			member.raised = false;
		}

	}

}
