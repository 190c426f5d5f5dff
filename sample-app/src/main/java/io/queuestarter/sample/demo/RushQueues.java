package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

import io.queuestarter.QueueListener;
import io.queuestarter.sample.trips.Trip;

/**
 * Two queues that charge the same trips. Only the second knows the header of the
 * provider; see application-demo.yml. <em>Thread-safe.</em>
 */
@Component
@Profile("rush")
class RushQueues {

	static final String TOPIC = "trips-rush";

	static final String PLAIN = "billing-plain";

	static final String FAIR = "billing-fair";

	private final DemoProperties demo;

	private final Collection<Charge> charges = new ConcurrentLinkedQueue<>();

	RushQueues(DemoProperties demo) {
		this.demo = demo;
	}

	@QueueListener(id = PLAIN, topics = TOPIC, groupId = PLAIN)
	void chargePlain(Trip trip) throws InterruptedException {
		charge(PLAIN, trip);
	}

	@QueueListener(id = FAIR, topics = TOPIC, groupId = FAIR)
	void chargeFair(Trip trip) throws InterruptedException {
		charge(FAIR, trip);
	}

	private void charge(String queue, Trip trip) throws InterruptedException {
		Card card = Card.of(trip);
		Thread.sleep(((card == Card.VISA) ? this.demo.slow() : this.demo.fast()).toMillis());
		this.charges.add(new Charge(queue, card, trip.ended(), Instant.now()));
	}

	/** Waits of the trips that a queue has charged in a time span. */
	Tally.Waits waits(String queue, Card card, Instant from, Instant to) {
		return new Tally.Waits(this.charges.stream()
			.filter((charge) -> charge.queue.equals(queue) && charge.card == card)
			.filter((charge) -> charge.at.isAfter(from) && !charge.at.isAfter(to))
			.map((charge) -> Duration.between(charge.sent, charge.at))
			.sorted()
			.toList());
	}

	private record Charge(String queue, Card card, Instant sent, Instant at) {

	}

}
