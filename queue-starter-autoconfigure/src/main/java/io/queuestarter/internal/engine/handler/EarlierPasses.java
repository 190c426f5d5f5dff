package io.queuestarter.internal.engine.handler;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.PassedMark;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Finds out whether a record has passed the queue's filters before it was polled here. A
 * copy says so itself. For a record that a former owner has left unfinished, only the
 * journal knows. <em>Thread-safe.</em>
 *
 * @param group the group of the queue
 */
public record EarlierPasses(String group, RecordJournal journal) {

	/** Notes on a copy's delivery that it has passed. Call it before any filter. */
	public void restore(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		if (!delivery.filters().hasReachedListener()
				&& new PassedMark(this.group, delivery.range().role()).isOn(attempt.record())) {
			markPassed(delivery);
		}
	}

	/**
	 * Whether a record that a filter has just dropped must run, because it has passed
	 * before. May wait for the broker, so call it only after such a drop.
	 */
	public boolean overruleDrop(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		if (!delivery.filters().hasReachedListener() && delivery.range().isBegunBefore(delivery.offset())
				&& this.journal.wasAttempted(delivery)) {
			markPassed(delivery);
		}
		return delivery.filters().hasReachedListener();
	}

	private static void markPassed(Delivery delivery) {
		delivery.filters().markPassedFilters();
		delivery.filters().markReachedListener();
	}

}
