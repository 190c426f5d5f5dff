package io.queuestarter.internal.view.observe;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.queue.Queue;

/**
 * Caches counts of a queue that several gauges show, such as its findings by kind, so
 * that they are computed once for each scrape instead of once for each gauge. They are
 * computed again when a gauge is read for the second time, or after 500 ms.
 * <em>Thread-safe.</em>
 *
 * @param <K> the key that selects the count of one gauge
 */
final class ScrapedCounts<K> {

	private static final long VALID_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final Function<Queue, Map<K, ? extends Number>> count;

	@GuardedBy("this")
	private @Nullable Map<K, ? extends Number> counts;

	@GuardedBy("this")
	private long countedNanos;

	/**
	 * The gauges that have shown the current counts. If one is read again, a new scrape
	 * has begun.
	 */
	@GuardedBy("this")
	private final Set<K> shown = new HashSet<>();

	ScrapedCounts(Function<Queue, Map<K, ? extends Number>> count) {
		this.count = count;
	}

	synchronized double of(Queue queue, K key) {
		if (this.counts == null || this.shown.contains(key)
				|| queue.time().nanoTime() - this.countedNanos >= VALID_NANOS) {
			this.counts = this.count.apply(queue);
			this.countedNanos = queue.time().nanoTime();
			this.shown.clear();
		}
		this.shown.add(key);
		Number found = this.counts.get(key);
		return (found != null) ? found.doubleValue() : 0;
	}

}
