package io.queuestarter.sample;

import org.springframework.stereotype.Component;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;

/** Charges each order once, or marks it as failed. */
@Component
class Payments {

	private final Cards cards;

	private final Orders orders;

	Payments(Cards cards, Orders orders) {
		this.cards = cards;
		this.orders = orders;
	}

	/**
	 * The inbox runs it in a transaction, and skips repeats. If the provider is down, the
	 * queue retries.
	 */
	@QueueListener(id = "charges", topics = "charges", groupId = "shop", inbox = "record")
	void charge(Order order, QueueContext context) {
		if (!this.cards.charge(context.id(), order)) {
			throw new QueueRejectException("Card declined");
		}
		this.orders.mark(order.id(), Order.Status.CHARGED);
	}

	/** Also runs after timeouts and crashes, which the handler cannot catch. */
	@QueueDeadLetterListener(queue = "charges")
	void failed(QueueDeadLetter letter) {
		String id = letter.key();
		if (id != null) {
			this.orders.mark(id, Order.Status.FAILED);
		}
	}

}
