package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

import io.queuestarter.QueueMonitor;
import io.queuestarter.QueueSnapshot;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Implements the public {@link QueueMonitor}: it copies the current figures of this
 * instance's queues into the snapshots that applications see. <em>Thread-safe.</em>
 */
public record QueueSnapshots(Queues queues) implements QueueMonitor {

	@Override
	public List<QueueSnapshot> all() {
		return this.queues.all().stream().map(QueueSnapshots::of).toList();
	}

	@Override
	public Optional<QueueSnapshot> find(String id) {
		return this.queues.find(id).map(QueueSnapshots::of);
	}

	private static QueueSnapshot of(Queue queue) {
		return new QueueSnapshot(queue.id(), queue.figures().inFlight(), queue.figures().retryWaiting(),
				queue.copyWriter().counts().published(),
				queue.figures()
					.circuitStates()
					.stream()
					.filter(CircuitState::paused)
					.map(CircuitState::name)
					.collect(OrderedCopy.toSet()),
				queue.partitions().stream().map(QueueSnapshots::of).toList());
	}

	private static QueueSnapshot.Partition of(PartitionView view) {
		OpenRecord head = view.head();
		return new QueueSnapshot.Partition(view.partition().topic(), view.partition().partition(), view.committed(),
				view.watermark(), view.end(), view.settled(), view.fill(), (head != null) ? head.age() : Duration.ZERO);
	}

}
