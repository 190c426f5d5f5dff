package io.queuestarter.internal.engine.waiting;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * During a partial outage, limits the records that have timed out to a quarter of the
 * slots. Their retries would otherwise take all. <em>Thread-safe.</em>
 */
public final class RetrySlots {

	private static final int PARTS = 4;

	private final IntSupplier slots;

	private final Consumer<Delivery> dispatch;

	/** The records that may run, each with the attempt that it had then. */
	@GuardedBy("this")
	private final Map<Delivery, @Nullable Attempt> admitted = new LinkedHashMap<>();

	@GuardedBy("this")
	private final Map<Delivery, Circuit> waiting = new LinkedHashMap<>();

	RetrySlots(IntSupplier slots, Consumer<Delivery> dispatch) {
		this.slots = slots;
		this.dispatch = dispatch;
	}

	/**
	 * Lets a queued record start, or parks it.
	 * @param delivery a record that has a slot
	 * @param circuit its circuit breaker
	 * @return whether it starts
	 */
	public boolean lets(Delivery delivery, Circuit circuit) {
		// A copy does not tell how it has failed.
		boolean mayHang = delivery.hasFailed() ? delivery.failed().hasTimedOut() : delivery.history().attempts() > 0;
		return !mayHang || !circuit.partialOutage().affects(delivery.tenantOrNull()) || admitOrPark(delivery, circuit);
	}

	private boolean admitOrPark(Delivery delivery, Circuit circuit) {
		int most = most();
		synchronized (this) {
			forgetFinished();
			if (this.admitted.containsKey(delivery) || (this.waiting.isEmpty() && this.admitted.size() < most)) {
				this.admitted.put(delivery, delivery.attempt());
				return true;
			}
			if (delivery.park(DeliveryState.QUEUED, WaitReason.SLOT, Delivery.NOT_KNOWN)) {
				this.waiting.put(delivery, circuit);
			}
			return false;
		}
	}

	private int most() {
		return Math.max(1, this.slots.getAsInt() / PARTS);
	}

	@GuardedBy("this")
	private void forgetFinished() {
		this.admitted.entrySet().removeIf((entry) -> {
			Delivery delivery = entry.getKey();
			boolean isAboutToRun = delivery.attempt() == entry.getValue()
					&& (isParked(delivery) || (delivery.state() == DeliveryState.QUEUED && !isPaused(delivery)));
			return !isAboutToRun && delivery.state() != DeliveryState.IN_FLIGHT;
		});
	}

	private static boolean isPaused(Delivery delivery) {
		TaskQueue<Delivery> queue = delivery.queue();
		return queue != null && queue.isPaused();
	}

	private static boolean isParked(Delivery delivery) {
		return delivery.state() == DeliveryState.BACKOFF && delivery.waitedFor(WaitReason.SLOT);
	}

	/** Dispatches the records whose turn it is, and all whose outage has ended. */
	void look() {
		Set<Circuit> ended = circuits();
		ended.removeIf((circuit) -> circuit.partialOutage().since() != null);
		takeDue(ended, most()).forEach(this.dispatch);
	}

	private synchronized Set<Circuit> circuits() {
		return new LinkedHashSet<>(this.waiting.values());
	}

	private synchronized List<Delivery> takeDue(Set<Circuit> ended, int most) {
		forgetFinished();
		this.waiting.keySet().removeIf((delivery) -> !isParked(delivery));
		List<Delivery> due = new ArrayList<>();
		this.waiting.forEach((delivery, circuit) -> {
			if (ended.contains(circuit)) {
				due.add(delivery);
			}
			else if (this.admitted.size() < most) {
				this.admitted.put(delivery, delivery.attempt());
				due.add(delivery);
			}
		});
		due.forEach(this.waiting::remove);
		return due;
	}

	synchronized int waiting() {
		return this.waiting.size();
	}

}
