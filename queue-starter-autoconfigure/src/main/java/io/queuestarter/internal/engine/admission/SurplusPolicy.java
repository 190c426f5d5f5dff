package io.queuestarter.internal.engine.admission;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.ShareLoad;

/**
 * The rule for tenants and lanes alike: if room is short, the records of each slow scope
 * are <em>surplus</em>, and move to the side topic. <em>Thread-safe.</em>
 */
final class SurplusPolicy {

	/** Time between two samples of the loads. */
	static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/** Quicker calls free the buffer about as soon as a move would. */
	private static final long NOTICEABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Such calls hold memory and window, even if no record waits. */
	private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Fewer waiting records are no backlog. */
	private static final int BACKLOG = 8;

	private static final long MOVING_NANOS = TimeUnit.SECONDS.toNanos(2);

	/** When each scope last had a surplus record. */
	private final Map<String, Long> moving = new ConcurrentHashMap<>();

	static boolean isSlow(ShareLoad load) {
		return !load.isNew() && load.callNanos() >= ((load.waiting() >= BACKLOG) ? NOTICEABLE_NANOS : SLOW_NANOS);
	}

	/** Whether records of a scope have just moved. */
	boolean isMoving(String scope) {
		return this.moving.containsKey(scope);
	}

	/** Call it with each sample. */
	void forgetOldMoves(long nowNanos) {
		this.moving.values().removeIf((nanos) -> nowNanos - nanos >= MOVING_NANOS);
	}

	/**
	 * Whether a record of a slow scope should move. Call it on the thread of its
	 * consumer.
	 * @param isShort whether room is short
	 */
	boolean isSurplus(ShareLoad slow, Delivery delivery, boolean isShort, long nowNanos) {
		// A scope with a backlog keeps moving, because its records between quick ones
		// would hold the window. With fresh-first, new records must not follow older
		// ones.
		boolean isSurplus = isShort
				|| (isMoving(slow.name()) && slow.waiting() > 0 && !delivery.range().ranges().isFreshFirst());
		if (isSurplus) {
			this.moving.put(slow.name(), nowNanos);
		}
		return isSurplus;
	}

}
