package io.queuestarter.internal.engine.limit;

import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;

/**
 * Limits the retries of timed-out records to a quarter of a lane's slots. Each such retry
 * may hold its slot until the timeout, so these retries would otherwise take all slots.
 * Records that have long held their key share that quarter, because their number can grow
 * for days. <em>Thread-safe.</em>
 */
public final class HangingRetries implements Limit.Sorting<Delivery> {

	private static final Object MAY_HANG = new Object();

	private static final int ONE_IN = 4;

	/** Fewer records that hang are no news for an operator. */
	private static final int MANY = 8;

	private final Dispatcher<Delivery> dispatcher;

	private final TimeSource time;

	/** The unfinished records whose last attempt has timed out. */
	private final Set<Delivery> hanging = ConcurrentHashMap.newKeySet();

	/** Volatile; null while few records hang. */
	private volatile @Nullable Instant manyHangSince;

	HangingRetries(Dispatcher<Delivery> dispatcher, TimeSource time) {
		this.dispatcher = dispatcher;
		this.time = time;
	}

	/** A copy from the side topic does not show how it has failed. */
	@Override
	public @Nullable Object kindOf(Delivery delivery) {
		boolean mayHang = delivery.hasFailed()
				? delivery.failedAttempts().hasTimedOut() || delivery.failedAttempts().isHeld()
				: this.manyHangSince != null && delivery.polled().history().attempts() > 0;
		return mayHang ? MAY_HANG : null;
	}

	@Override
	public @Nullable Grant grant(Line line) {
		Usage usage = this.dispatcher.usage();
		return (line.kind() == MAY_HANG) ? new Grant(Math.max(1, usage.limit() / ONE_IN) - usage.slotsOfKind(MAY_HANG),
				Obstacle.HANGING, Scope.LANE) : null;
	}

	/** Notes a record that is retried after a timeout. */
	public void timedOut(Delivery delivery) {
		this.hanging.add(delivery);
	}

	/** Since when many records wait for a retry after a timeout, or null. */
	public @Nullable Instant manyHangSince() {
		return this.manyHangSince;
	}

	void update() {
		this.hanging.removeIf((delivery) -> delivery.isEnded() || !delivery.failedAttempts().hasTimedOut());
		boolean haveMany = this.hanging.size() >= MANY;
		if (haveMany != (this.manyHangSince != null)) {
			this.manyHangSince = haveMany ? this.time.now() : null;
			this.dispatcher.sortAgain();
		}
	}

}
