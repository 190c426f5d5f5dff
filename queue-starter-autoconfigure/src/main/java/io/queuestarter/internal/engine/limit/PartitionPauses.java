package io.queuestarter.internal.engine.limit;

import java.util.Set;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * The limit of the partitions that operators have paused. It also covers the records that
 * have moved from there to another topic, or wait in the task queue of the retries.
 * <em>Thread-safe.</em>
 */
public final class PartitionPauses implements Limit.Sorting<Delivery> {

	private static final Object PAUSED = new Object();

	private static final Grant NONE = new Grant(0, Obstacle.PARTITION_PAUSE);

	private final Dispatcher<Delivery> dispatcher;

	/** Volatile; names of the paused partitions. */
	private volatile Set<String> names = Set.of();

	PartitionPauses(Dispatcher<Delivery> dispatcher) {
		this.dispatcher = dispatcher;
	}

	/**
	 * Sets what is paused. Must not be called concurrently.
	 * @param paused names such as {@code trips-0}
	 */
	public void pause(Set<String> paused) {
		if (!paused.equals(this.names)) {
			this.names = paused;
			this.dispatcher.sortAgain();
		}
	}

	public boolean isPaused(TopicPartition partition) {
		Set<String> paused = this.names;
		return !paused.isEmpty() && paused.contains(partition.toString());
	}

	/** Whether the source partition of a record is paused, or the one that it is in. */
	public boolean covers(Delivery delivery) {
		return !this.names.isEmpty() && (isPaused(delivery.source()) || isPaused(delivery.range().partition()));
	}

	@Override
	public @Nullable Object kindOf(Delivery delivery) {
		return covers(delivery) ? PAUSED : null;
	}

	@Override
	public @Nullable Grant grant(Line line) {
		return (line.kind() == PAUSED) ? NONE : null;
	}

}
