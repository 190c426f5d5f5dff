package io.queuestarter.internal.engine.queue;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Records that must end one after the other, such as those of a key. <em>Not
 * thread-safe.</em>
 */
final class EndingLine {

	private final Deque<Delivery> next = new ArrayDeque<>();

	void add(Delivery delivery) {
		this.next.add(delivery);
	}

	@Nullable Delivery first() {
		return this.next.peek();
	}

	boolean isEmpty() {
		return this.next.isEmpty();
	}

	void clear() {
		this.next.clear();
	}

	/**
	 * Ends the first records, as far as directives cover them and that needs no wait.
	 * @param mayBeCovered whether a record is worth fetching if its content was dropped
	 * @return whether any record has left the line
	 */
	boolean endRecords(Queue queue, Predicate<Delivery> mayBeCovered) {
		boolean hasMoved = false;
		for (Delivery first = first(); first != null; first = first()) {
			if (!first.waits().isOutOfTurn() && !first.isEnded() && !first.waits().isWithFormerOwner()
					&& mayBeCovered.test(first)) {
				queue.engines().get(first.context().index()).keyDirectives().endIfCovered(first);
			}
			if (!first.isEnded()) {
				break;
			}
			if (first.state() == DeliveryState.RELEASED) {
				// The record has returned to the log, so later ones must not overtake it.
				clear();
				break;
			}
			this.next.remove();
			hasMoved = true;
		}
		return hasMoved;
	}

}
