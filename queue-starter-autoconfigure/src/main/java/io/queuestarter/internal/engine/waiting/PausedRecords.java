package io.queuestarter.internal.engine.waiting;

import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Holds the records of a lane while an operator has paused their partition. That includes
 * records that have moved from there to another topic. <em>Thread-safe.</em>
 */
final class PausedRecords implements RecordHolder {

	private final Map<TopicPartition, Deque<Delivery>> parked = new ConcurrentHashMap<>();

	/** Volatile; names of the partitions that operators have paused. */
	private volatile Set<String> names = Set.of();

	void pause(Set<String> partitions) {
		this.names = partitions;
	}

	boolean isPaused(TopicPartition partition) {
		Set<String> paused = this.names;
		return !paused.isEmpty() && paused.contains(partition.toString());
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		return admitOrPark(delivery, delivery.source()) && admitOrPark(delivery, delivery.range().partition());
	}

	private boolean admitOrPark(Delivery delivery, TopicPartition partition) {
		boolean isPaused = isPaused(partition);
		if (isPaused && delivery.park(DeliveryState.QUEUED, WaitReason.PAUSE, Delivery.NOT_KNOWN)) {
			this.parked.computeIfAbsent(partition, (key) -> new ConcurrentLinkedDeque<>()).add(delivery);
		}
		return !isPaused;
	}

	/** Dispatches the records whose pause has ended. Must not be called concurrently. */
	void dispatchReady(Consumer<Delivery> dispatch) {
		this.parked.forEach((partition, records) -> {
			records.removeIf((delivery) -> delivery.state() != DeliveryState.WAITING);
			while (!isPaused(partition) && !records.isEmpty()) {
				dispatch.accept(records.remove());
			}
		});
	}

	int waiting() {
		return this.parked.values().stream().mapToInt(Deque::size).sum();
	}

}
