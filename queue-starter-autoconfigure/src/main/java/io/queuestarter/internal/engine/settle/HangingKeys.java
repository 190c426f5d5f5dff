package io.queuestarter.internal.engine.settle;

import java.util.LinkedHashMap;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an ordered queue whose last record was dead-lettered for its timeouts. Such
 * a key starts few records, so its timeouts hardly show in their share.
 * <em>Thread-safe.</em>
 */
final class HangingKeys {

	private static final int MOST = 1_000;

	/** Time of the dead letter, by key; the oldest first. */
	@GuardedBy("this")
	private final Map<Object, Long> times = new LinkedHashMap<>();

	synchronized void deadLettered(@Nullable Object key, long nowNanos) {
		if (key != null) {
			this.times.put(key, nowNanos);
		}
		if (this.times.size() > MOST) {
			this.times.remove(this.times.keySet().iterator().next());
		}
	}

	/** Whether a record that has timed out was started soon after such a dead letter. */
	synchronized boolean hangsAgain(@Nullable Object key, long startedNanos, long nowNanos) {
		Long time = (key != null) ? this.times.remove(key) : null;
		return time != null && startedNanos - time < nowNanos - startedNanos;
	}

}
