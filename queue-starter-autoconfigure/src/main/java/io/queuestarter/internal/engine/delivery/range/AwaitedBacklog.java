package io.queuestarter.internal.engine.delivery.range;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * Holds the scheduled and merged records of a deferred key until its backlog has passed
 * their position in the source partition. They give up their key meanwhile, and keep the
 * order in which they have come. <em>Thread-safe.</em>
 */
final class AwaitedBacklog implements RecordHolder {

	/** The records that are parked, or were woken and have not come back yet. */
	@GuardedBy("this")
	private final Map<Delivery, Consumer<Delivery>> held = new LinkedHashMap<>();

	/** The backlog has no unfinished record before this offset. */
	@GuardedBy("this")
	private long reached;

	@GuardedBy("this")
	private boolean isClosed;

	AwaitedBacklog(long from) {
		this.reached = from;
	}

	/** A merged letter does not wait for scheduled records. */
	@Override
	public synchronized boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		boolean isInTurn = this.held.isEmpty() || delivery.history().merges() > 0;
		if (this.isClosed || this.held.remove(delivery) != null || (isInTurn && positionOf(delivery) < this.reached)) {
			return true;
		}
		delivery.setAwaitsBacklog(true);
		delivery.onRelease(() -> delivery.setAwaitsBacklog(false));
		if (delivery.park(DeliveryState.QUEUED, WaitReason.KEY, Delivery.NOT_KNOWN)) {
			this.held.put(delivery, request.dispatch());
		}
		return false;
	}

	private static long positionOf(Delivery delivery) {
		Origin original = delivery.copiedFrom();
		return (original != null) ? original.offset() : delivery.offset();
	}

	/** Wakes the records whose turn has come. Consumer thread only. */
	void reached(long offset) {
		takeReady(offset).forEach((delivery, dispatch) -> {
			delivery.runReleaseAction();
			dispatch.accept(delivery);
		});
	}

	private synchronized Map<Delivery, Consumer<Delivery>> takeReady(long offset) {
		this.reached = offset;
		this.held.keySet().removeIf(Delivery::isEnded);
		Map<Delivery, Consumer<Delivery>> ready = new LinkedHashMap<>();
		for (Map.Entry<Delivery, Consumer<Delivery>> each : this.held.entrySet()) {
			if (each.getKey().awaitsBacklog()) {
				if (positionOf(each.getKey()) >= offset) {
					break;
				}
				ready.put(each.getKey(), each.getValue());
			}
		}
		return ready;
	}

	/** Ends all waits for good, unless a later record could then overtake a held one. */
	synchronized boolean closeIfEmpty() {
		this.isClosed |= this.held.isEmpty();
		return this.isClosed;
	}

	/** Ends all waits for good. Consumer thread only. */
	void close() {
		synchronized (this) {
			this.isClosed = true;
		}
		reached(Long.MAX_VALUE);
	}

}
