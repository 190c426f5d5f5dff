package io.queuestarter.internal.engine.admission;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Counts the records that one action of an operator has ended on this instance: those
 * that it has skipped, or whose dead letter the broker has acknowledged. It reads that
 * from their states, so whoever sees that a record has ended also finds it counted.
 * <em>Thread-safe.</em>
 */
public final class EndedRecords {

	private static final int MIN_SWEEP_SIZE = 64;

	private final DeliveryState endState;

	/** The records that the action has claimed, and that are not counted yet. */
	@GuardedBy("this")
	private final Set<Delivery> claimed = new LinkedHashSet<>();

	@GuardedBy("this")
	private int sweepSize = MIN_SWEEP_SIZE;

	@GuardedBy("this")
	private long count;

	public EndedRecords(KeyOutcome outcome) {
		this.endState = (outcome == KeyOutcome.SKIP) ? DeliveryState.SETTLED : DeliveryState.COPIED;
	}

	/** Notes a record whose end the action now decides. A rebalance may still take it. */
	synchronized void claim(Delivery delivery) {
		this.claimed.add(delivery);
		if (this.claimed.size() >= this.sweepSize) {
			sweep();
		}
	}

	public synchronized long count() {
		sweep();
		return this.count;
	}

	@GuardedBy("this")
	private void sweep() {
		for (Iterator<Delivery> each = this.claimed.iterator(); each.hasNext();) {
			Delivery delivery = each.next();
			if (delivery.isEnded()) {
				this.count += (delivery.state() == this.endState) ? 1 : 0;
				each.remove();
			}
		}
		this.sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * this.claimed.size());
	}

}
