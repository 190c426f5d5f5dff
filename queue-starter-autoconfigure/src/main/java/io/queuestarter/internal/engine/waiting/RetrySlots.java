package io.queuestarter.internal.engine.waiting;

import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Limits the retries of timed-out records to a quarter of a lane's slots. Each such retry
 * may hold its slot until the timeout, so these retries would otherwise take all slots.
 * Records that have long held their key share that quarter, because their number can grow
 * for days. <em>Thread-safe.</em>
 */
public final class RetrySlots implements RecordHolder {

	private static final int ONE_IN = 4;

	/** Fewer records that hang are no news for an operator. */
	private static final int MANY = 8;

	private final IntSupplier slots;

	private final Consumer<Delivery> dispatch;

	private final TimeSource time;

	private final SlotGroup group = new SlotGroup(WaitReason.SLOT);

	/** The unfinished records whose last attempt has timed out. */
	private final Set<Delivery> hanging = ConcurrentHashMap.newKeySet();

	/** Volatile; null while few records hang. */
	private volatile @Nullable Instant manyHangSince;

	RetrySlots(IntSupplier slots, Consumer<Delivery> dispatch, TimeSource time) {
		this.slots = slots;
		this.dispatch = dispatch;
		this.time = time;
	}

	/** Returns whether a record that has a slot may start. Otherwise it is parked. */
	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		// An outage pause chooses its trials itself.
		boolean isLimited = (delivery.hasFailed() && delivery.failedAttempts().isHeld())
				|| (mayHang(delivery) && !request.circuit().pauseOf(delivery.tenantOrNull()).isPaused());
		return !isLimited || this.group.admitOrPark(delivery, maxSlots());
	}

	/** A copy from the side topic does not show how it has failed. */
	private boolean mayHang(Delivery delivery) {
		return delivery.hasFailed() ? delivery.failedAttempts().hasTimedOut()
				: this.manyHangSince != null && delivery.history().attempts() > 0;
	}

	private int maxSlots() {
		return Math.max(1, this.slots.getAsInt() / ONE_IN);
	}

	/** Notes a record that is retried after a timeout. */
	public void timedOut(Delivery delivery) {
		this.hanging.add(delivery);
	}

	/** Passes the slot of a successful retry on. */
	public void succeeded(Delivery delivery) {
		if (mayHang(delivery)) {
			this.group.admitNext(maxSlots()).forEach(this.dispatch);
		}
	}

	/** Since when many records wait for a retry after a timeout, or null. */
	public @Nullable Instant manyHangSince() {
		return this.manyHangSince;
	}

	/**
	 * Dispatches the records whose turn it is. When only few still hang, all are
	 * dispatched, so that the copies among them get all slots.
	 */
	void dispatchReady() {
		this.group.forgetEnded();
		this.hanging.removeIf((delivery) -> delivery.isEnded() || !delivery.failedAttempts().hasTimedOut());
		boolean haveMany = this.hanging.size() >= MANY;
		boolean hasChanged = haveMany != (this.manyHangSince != null);
		if (hasChanged) {
			this.manyHangSince = haveMany ? this.time.now() : null;
		}
		((hasChanged && !haveMany) ? this.group.removeWaiting() : this.group.admitNext(maxSlots()))
			.forEach(this.dispatch);
	}

	int waiting() {
		return this.group.waiting();
	}

}
