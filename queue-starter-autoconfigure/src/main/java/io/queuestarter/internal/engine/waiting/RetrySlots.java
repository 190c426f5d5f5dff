package io.queuestarter.internal.engine.waiting;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Limits the retries of timed-out records to a quarter of a lane's slots during a
 * <em>partial outage</em>, in which a service hangs for some records while others
 * succeed. Each such retry may hold its slot until the timeout, so these retries would
 * otherwise take all slots. Records that have long held their key share that quarter,
 * because their number can grow for days. <em>Thread-safe.</em>
 */
final class RetrySlots implements RecordHolder {

	private static final int ONE_IN = 4;

	private final IntSupplier slots;

	private final Consumer<Delivery> dispatch;

	private final SlotGroup group = new SlotGroup(WaitReason.SLOT);

	/** The circuits whose partial outage has made records wait. */
	private final Set<Circuit> circuits = new ConcurrentSkipListSet<>(Circuit.OLDEST_FIRST);

	RetrySlots(IntSupplier slots, Consumer<Delivery> dispatch) {
		this.slots = slots;
		this.dispatch = dispatch;
	}

	/** Returns whether a record that has a slot may start. Otherwise it is parked. */
	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		Circuit circuit = request.circuit();
		if (delivery.hasFailed() && delivery.failedAttempts().isHeld()) {
			return this.group.admitOrPark(delivery, maxSlots());
		}
		// A copy from the side topic does not show how it has failed, so it is assumed
		// to have timed out.
		boolean mayHang = delivery.hasFailed() ? delivery.failedAttempts().hasTimedOut()
				: delivery.history().attempts() > 0;
		return !mayHang || !circuit.partialOutage().affects(delivery.tenantOrNull()) || admitOrPark(delivery, circuit);
	}

	private boolean admitOrPark(Delivery delivery, Circuit circuit) {
		boolean isAdmitted = this.group.admitOrPark(delivery, maxSlots());
		this.circuits.add(circuit);
		return isAdmitted;
	}

	private int maxSlots() {
		return Math.max(1, this.slots.getAsInt() / ONE_IN);
	}

	/**
	 * Dispatches the records whose turn it is. When an outage ends, all are dispatched,
	 * and those of other outages are parked again.
	 */
	void dispatchReady() {
		this.group.forgetEnded();
		boolean hasEnded = this.circuits.removeIf((circuit) -> circuit.partialOutage().since() == null);
		(hasEnded ? this.group.removeWaiting() : this.group.admitNext(maxSlots())).forEach(this.dispatch);
	}

	int waiting() {
		return this.group.waiting();
	}

}
