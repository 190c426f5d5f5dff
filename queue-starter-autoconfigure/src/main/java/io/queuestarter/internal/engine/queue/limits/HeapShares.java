package io.queuestarter.internal.engine.queue.limits;

import java.util.Collection;
import java.util.Set;
import java.util.function.LongSupplier;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Divides the heap among the queues that deliver to an endpoint. There may be hundreds,
 * whose default limits would add up to gigabytes. A limit that is configured stays as it
 * is. <em>Thread-safe.</em>
 */
public final class HeapShares {

	/** Buffers get this part of the heap, and requests get as much again. */
	private static final int PART = 8;

	/** What a request and its connection take, besides the record. */
	private static final int REQUEST_BYTES = 32 * 1024;

	private static final int LEAST_IN_FLIGHT = 4;

	private final long heapBytes;

	/** Volatile; replaced as a whole. */
	private volatile Set<String> queues = Set.of();

	public HeapShares(long heapBytes) {
		this.heapBytes = heapBytes;
	}

	/**
	 * Sets the queues. Running ones follow within a second.
	 * @param ids their ids
	 */
	public void queues(Collection<String> ids) {
		this.queues = OrderedCopy.of(ids);
	}

	public boolean includes(QueueSettings queue) {
		return this.queues.contains(queue.id());
	}

	/**
	 * Most bytes that a queue may buffer.
	 * @param queue its settings
	 * @return returns the current share, or {@link Long#MAX_VALUE} if only the settings
	 * apply
	 */
	public LongSupplier bytes(QueueSettings queue) {
		boolean isFree = queue.isDefault("buffer.max-size") && queue.isDefault("buffer.partition.max-size");
		return () -> isFree ? share(queue) : Long.MAX_VALUE;
	}

	/** Most records in flight of a queue or lane. */
	int maxInFlight(QueueSettings lane) {
		int configured = lane.properties().dispatch().maxInFlight();
		return lane.isDefault("dispatch.max-in-flight")
				? (int) Math.min(configured, Math.max(LEAST_IN_FLIGHT, share(lane) / REQUEST_BYTES)) : configured;
	}

	private long share(QueueSettings queue) {
		Set<String> all = this.queues;
		return all.contains(queue.id()) ? this.heapBytes / PART / all.size() : Long.MAX_VALUE;
	}

}
