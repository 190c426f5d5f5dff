package io.queuestarter.sample;

import java.time.Duration;
import java.util.Optional;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

import io.queuestarter.QueueOutbox;

/** Stores orders. Each is charged after a time in which the customer can cancel it. */
@Service
@Transactional
public class Orders {

	private final JdbcClient db;

	private final QueueOutbox outbox;

	private final Duration timeToCancel;

	Orders(JdbcClient db, QueueOutbox outbox, @Value("${shop.time-to-cancel}") Duration timeToCancel) {
		this.db = db;
		this.outbox = outbox;
		this.timeToCancel = timeToCancel;
	}

	/** The order and its charge are committed together, or not at all. */
	public void place(Order order) {
		this.db.sql("INSERT INTO orders VALUES (?, ?, 'PLACED')").params(order.id(), order.cents()).update();
		this.outbox.to("charges").key(order.id()).name(order.id()).after(this.timeToCancel).send(order);
	}

	/** Returns false if the charge is already on its way. */
	public boolean cancel(String id) {
		boolean isInTime = this.outbox.cancel("charges", id);
		if (isInTime) {
			mark(id, Order.Status.CANCELLED);
		}
		return isInTime;
	}

	/**
	 * A charged order stays charged: an operator may retry a dead letter before its
	 * listener has run.
	 */
	public void mark(String id, Order.Status status) {
		this.db.sql("UPDATE orders SET status = ? WHERE id = ? AND status <> 'CHARGED'")
			.params(status.name(), id)
			.update();
	}

	public Optional<Order.Status> statusOf(String id) {
		return this.db.sql("SELECT status FROM orders WHERE id = ?").param(id).query(Order.Status.class).optional();
	}

}
