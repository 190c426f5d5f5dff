package io.queuestarter.test;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRejectException;

/** Orders that expire unless they are paid. */
class Orders {

	static final Duration LIFE = Duration.ofMinutes(30);

	final List<String> events = new CopyOnWriteArrayList<>();

	private final QueueOutbox outbox;

	Orders(QueueOutbox outbox) {
		this.outbox = outbox;
	}

	void place(String... ids) {
		for (String id : ids) {
			this.outbox.to("expiries").name(id).after(LIFE).send(id);
			this.outbox.send("charges", id, new Order(id));
		}
	}

	@QueueListener(id = "charges", topics = "charges", groupId = "shop", inbox = "record")
	void charge(Order order) {
		this.outbox.cancel("expiries", order.id());
		if (order.id().equals("declined")) {
			throw new QueueRejectException("No funds");
		}
		this.events.add("charged " + order.id());
	}

	@QueueListener(id = "expiries", topics = "expiries", groupId = "shop")
	void expire(String id) {
		this.events.add("expired " + id);
	}

	@QueueDeadLetterListener(queue = "charges")
	void failed(QueueDeadLetter letter, @Nullable Order order) {
		this.events.add("failed " + order.id() + ": " + letter.exceptionMessage());
	}

	record Order(String id) {

	}

}
