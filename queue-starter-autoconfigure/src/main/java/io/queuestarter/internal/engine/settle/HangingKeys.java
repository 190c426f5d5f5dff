package io.queuestarter.internal.engine.settle;

import java.util.LinkedHashMap;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the keys of an ordered queue whose last record was dead-lettered because it
 * timed out. If the next record of such a key times out, too, the service probably hangs
 * for that key. That timeout then gets extra weight in the detection of outages, because
 * a hanging key starts too few records to raise the share of timeouts.
 * <em>Thread-safe.</em>
 */
final class HangingKeys {

	private static final int MAX_KEYS = 1_000;

	/** Time of the dead letter, by key; the oldest first. */
	@GuardedBy("this")
	private final Map<Object, Long> times = new LinkedHashMap<>();

	synchronized void deadLettered(@Nullable Object key, long nowNanos) {
		if (key != null) {
			this.times.put(key, nowNanos);
		}
		if (this.times.size() > MAX_KEYS) {
			this.times.remove(this.times.keySet().iterator().next());
		}
	}

	/**
	 * Whether an attempt that has just timed out began soon after its key's dead letter.
	 * For an attempt that ran 30 seconds, soon means within 30 seconds. Forgets the key.
	 */
	synchronized boolean hangsAgain(@Nullable Object key, long startedNanos, long nowNanos) {
		Long time = (key != null) ? this.times.remove(key) : null;
		return time != null && startedNanos - time < nowNanos - startedNanos;
	}

}
