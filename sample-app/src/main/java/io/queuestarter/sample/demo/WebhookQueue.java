package io.queuestarter.sample.demo;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

import org.springframework.context.annotation.Profile;
import org.springframework.http.HttpStatus;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.web.client.HttpServerErrorException;

import io.queuestarter.QueueListener;

/**
 * A queue that delivers events to simulated customers, of which one is down.
 * <em>Thread-safe.</em>
 */
@Component
@Profile("webhooks")
class WebhookQueue {

	static final String ID = "webhooks";

	static final String TOPIC = "events";

	static final String BROKEN = "acme";

	private final Set<Event> delivered = ConcurrentHashMap.newKeySet();

	private final AtomicLong failedCalls = new AtomicLong();

	private volatile boolean isRepaired;

	@QueueListener(id = ID, topics = TOPIC, groupId = ID)
	void deliver(Event event, @Header("customer") String customer) {
		if (!this.isRepaired && customer.equals(BROKEN)) {
			this.failedCalls.incrementAndGet();
			throw new HttpServerErrorException(HttpStatus.SERVICE_UNAVAILABLE);
		}
		this.delivered.add(event);
	}

	void repair() {
		this.isRepaired = true;
	}

	long failedCalls() {
		return this.failedCalls.get();
	}

	/** Number of different events that their customers have accepted. */
	long delivered() {
		return this.delivered.size();
	}

	/**
	 * The event that a webhook sends to a customer.
	 *
	 * @param number counts the events of all customers
	 */
	record Event(long number) {

	}

}
