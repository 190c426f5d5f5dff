package io.queuestarter.internal.engine.queue.limits;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.intake.HeapShare;
import io.queuestarter.internal.engine.dispatch.limit.Heap;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Divides the heap equally among the queues of a process. There may be hundreds, whose
 * default limits would add up to gigabytes. With a heap of 1,200 MB and 50 queues, the
 * buffer of each gets 2 MB. For <em>push queues</em>, which deliver to an endpoint, the
 * heap also limits the requests in flight. A limit that is configured stays as it is.
 * <em>Thread-safe.</em>
 */
public final class HeapShares {

	/**
	 * The shares add up to a twelfth of the heap. A queue with a backlog takes about
	 * three times its share.
	 */
	private static final int SHARES_DIVISOR = 12;

	/** The requests of all push queues get an eighth of the heap. */
	private static final int REQUESTS_DIVISOR = 8;

	/** What a request and its connection take, besides the record. */
	private static final int REQUEST_BYTES = 32 * 1024;

	private static final int MIN_IN_FLIGHT = 4;

	private static final int MANY_QUEUES = 50;

	private final long heapBytes;

	private final @Nullable Heap heap;

	/** Volatile; the queues that deliver to an endpoint, also before they are created. */
	private volatile Set<String> pushQueues = Set.of();

	/** The id of each open queue. During a reload, two queues have one id. */
	@GuardedBy("this")
	private final Map<HeapShare, String> open = new HashMap<>();

	/** Volatile; written under this object's lock. */
	private volatile long shareBytes;

	/** Volatile; written under this object's lock. */
	private volatile int queueCount;

	/**
	 * Divides the heap of this JVM.
	 * @param heapBytes its size, or {@link Long#MAX_VALUE} if it limits nothing
	 */
	public HeapShares(long heapBytes) {
		this(heapBytes, (heapBytes != Long.MAX_VALUE) ? new Heap() : null);
	}

	public HeapShares(long heapBytes, @Nullable Heap heap) {
		this.heapBytes = heapBytes;
		this.heap = heap;
	}

	/** The heap to watch after repeated crashes, or null if it limits nothing. */
	public @Nullable Heap heap() {
		return this.heap;
	}

	/**
	 * Sets the ids of the push queues. Running queues adjust their limits within seconds.
	 */
	public synchronized void pushQueues(Collection<String> ids) {
		this.pushQueues = OrderedCopy.of(ids);
		divide();
	}

	/** Whether a queue is a push queue in a process that has 50 or more of them. */
	public boolean isOneOfManyPushQueues(QueueSettings queue) {
		return isPushQueue(queue) && this.pushQueues.size() >= MANY_QUEUES;
	}

	public boolean isPushQueue(QueueSettings queue) {
		return this.pushQueues.contains(queue.id());
	}

	/**
	 * Returns the share of a new queue. The other shares shrink until it is removed. If
	 * one of the queue's buffer sizes is configured, its share is unlimited, so that the
	 * configured size applies.
	 */
	public synchronized HeapShare add(QueueSettings queue) {
		boolean hasDefaultSizes = queue.isDefault("buffer.max-size") && queue.isDefault("buffer.partition.max-size");
		HeapShare share = hasDefaultSizes ? new HeapShare(() -> this.shareBytes) : HeapShare.unlimited();
		this.open.put(share, queue.id());
		divide();
		return share;
	}

	public synchronized void remove(HeapShare share) {
		this.open.remove(share);
		divide();
	}

	@GuardedBy("this")
	private void divide() {
		this.queueCount = (int) Stream.concat(this.open.values().stream(), this.pushQueues.stream()).distinct().count();
		this.shareBytes = this.heapBytes / SHARES_DIVISOR / Math.max(1, queueCount());
	}

	/**
	 * The number of queues in the process, including push queues that are not created
	 * yet.
	 */
	public int queueCount() {
		return this.queueCount;
	}

	/**
	 * The number of consumers of all queues. A push queue that is not created yet counts
	 * as one.
	 */
	public synchronized int consumerCount() {
		return this.queueCount + this.open.keySet().stream().mapToInt((share) -> share.consumers() - 1).sum();
	}

	/**
	 * Maximum number of records in flight of a queue or lane. Only the default of a push
	 * queue is lowered to fit the heap, and not below 4. With a heap of 1,200 MB and 50
	 * push queues, each has 3 MB for requests, which allows 96.
	 */
	int maxInFlight(QueueSettings lane) {
		int configured = lane.properties().dispatch().maxInFlight();
		return (isPushQueue(lane) && lane.isDefault("dispatch.max-in-flight"))
				? (int) Math.min(configured, Math.max(MIN_IN_FLIGHT, requestBytes(lane) / REQUEST_BYTES)) : configured;
	}

	private long requestBytes(QueueSettings queue) {
		Set<String> all = this.pushQueues;
		return all.contains(queue.id()) ? this.heapBytes / REQUESTS_DIVISOR / all.size() : Long.MAX_VALUE;
	}

}
