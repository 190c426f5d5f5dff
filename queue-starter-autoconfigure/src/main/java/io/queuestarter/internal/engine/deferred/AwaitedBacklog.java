package io.queuestarter.internal.engine.deferred;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Holds the scheduled and merged records of a deferred key while earlier records of that
 * key are in the log. Each enters the dispatcher at the place in the key's order that it
 * would have had without deferring: behind the records that were read before it came.
 * <em>Thread-safe.</em>
 */
/*
 * Records enter and leave the dispatcher under this object's lock, so that none can slip
 * in between.
 */
final class AwaitedBacklog {

	private static final long NONE = -1;

	/** The records in their order. */
	@GuardedBy("this")
	private final Deque<Held> held = new ArrayDeque<>();

	/** The last offset of the key that has not entered the dispatcher, or NONE. */
	@GuardedBy("this")
	private long last = NONE;

	/** Notes that records of the key up to an offset may be in the log. */
	synchronized void awaitUpTo(long offset) {
		this.last = Math.max(this.last, Math.max(offset, 0));
	}

	synchronized boolean isEmpty() {
		return this.held.isEmpty();
	}

	/**
	 * Holds a queued record that has not entered the dispatcher, if it must wait.
	 * @param enter runs if it need not wait
	 * @return whether it must wait
	 */
	synchronized boolean holdOr(Delivery delivery, Runnable enter) {
		if (this.last == NONE) {
			enter.run();
			return false;
		}
		if (park(delivery)) {
			this.held.addLast(new Held(delivery, Math.max(this.last, delivery.polled().sourceOffset())));
		}
		return true;
	}

	private static boolean park(Delivery delivery) {
		boolean isParked = delivery.park(DeliveryState.QUEUED, WaitReason.KEY, Delivery.NOT_KNOWN);
		if (isParked) {
			delivery.order().setOutOfLine(true);
		}
		return isParked;
	}

	/**
	 * Takes the newest records of the backlog out of the dispatcher, as far as they only
	 * wait for their key. The scheduled and merged records among them are held here.
	 * @return how many were taken from the end of the list
	 */
	synchronized int withdrawFollowers(List<Delivery> backlog) {
		List<Delivery> taken = new ArrayList<>();
		return Objects.requireNonNull(backlog.get(0).queue()).withdrawFollowers(backlog, (follower) -> {
			Delivery newest = backlog.get(backlog.size() - 1 - taken.size());
			if (follower == newest && follower.move(DeliveryState.QUEUED, DeliveryState.DECIDING)) {
				taken.add(follower);
			}
			else if (follower != newest && !follower.isInBacklog() && park(follower)) {
				holdFirst(new Held(follower, newest.offset()));
			}
			else {
				return false;
			}
			awaitUpTo(newest.offset());
			return true;
		});
	}

	private synchronized void holdFirst(Held first) {
		this.held.addFirst(first);
	}

	/** Dispatches the records that go before the backlog's record at an offset. */
	synchronized void dispatchBefore(long offset) {
		while (!this.held.isEmpty() && this.held.getFirst().after() < offset) {
			Delivery delivery = this.held.removeFirst().delivery();
			if (delivery.attempt() == null && delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
				delivery.order().setOutOfLine(false);
				Objects.requireNonNull(delivery.queue()).resubmit(delivery);
			}
		}
	}

	/** Ends all waits, because no record of the key is in the log any more. */
	synchronized void dispatchAll() {
		this.last = NONE;
		dispatchBefore(Long.MAX_VALUE);
	}

	/**
	 * A record that is held.
	 *
	 * @param after the offset up to which the backlog goes first
	 */
	private record Held(Delivery delivery, long after) {
	}

}
