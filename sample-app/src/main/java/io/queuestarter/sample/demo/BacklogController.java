package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.annotation.Profile;
import org.springframework.http.HttpStatus;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

import io.queuestarter.QueueListener;
import io.queuestarter.sample.trips.Trip;

/**
 * The backlog of demo {@code --page}: a slow queue of its own, whose customers keep
 * ordering while old trips are left. See {@code kafka-queue} in application-demo.yml.
 */
@RestController
@Profile("page")
@RequestMapping("/story/backlog")
class BacklogController implements DisposableBean {

	static final String ID = "billing-backlog";

	static final String TOPIC = "trips-backlog";

	private static final int OLD_TRIPS = 2_000;

	private static final Duration OUTAGE = Duration.ofHours(2);

	private static final Duration CALL = Duration.ofMillis(100);

	private static final Duration ORDER_INTERVAL = Duration.ofMillis(200);

	private final KafkaTemplate<String, Trip> kafka;

	private final KafkaListenerEndpointRegistry listeners;

	private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

	private final AtomicLong numbers = new AtomicLong();

	/** Ids of the old trips that are not charged. */
	private final Set<Long> old = ConcurrentHashMap.newKeySet();

	/**
	 * When the trips after the last charged new one were ordered, by id. Earlier ones
	 * have become old.
	 */
	private final ConcurrentSkipListMap<Long, Instant> ordered = new ConcurrentSkipListMap<>();

	/** Time that the last new trip took until it was charged. */
	private volatile Duration waited = Duration.ZERO;

	BacklogController(KafkaTemplate<String, Trip> kafka, KafkaListenerEndpointRegistry listeners) {
		this.kafka = kafka;
		this.listeners = listeners;
	}

	void begin() {
		Objects.requireNonNull(this.listeners.getListenerContainer(ID)).start();
		this.timer.scheduleAtFixedRate(this::order, 0, ORDER_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
	}

	/** Sends the trips of an outage. */
	@PostMapping
	synchronized void fallBehind() {
		if (!this.old.isEmpty()) {
			throw new ResponseStatusException(HttpStatus.CONFLICT, "The last backlog is not finished yet.");
		}
		for (int count = 0; count < OLD_TRIPS; count++) {
			long id = this.numbers.getAndIncrement();
			this.old.add(id);
			send(id, Instant.now().minus(OUTAGE));
		}
	}

	private synchronized void order() {
		if (!this.old.isEmpty()) {
			long id = this.numbers.getAndIncrement();
			this.ordered.put(id, Instant.now());
			send(id, Instant.now());
		}
	}

	private void send(long id, Instant time) {
		this.kafka.send(TOPIC, 0, time.toEpochMilli(), Long.toString(id),
				new Trip(id, Card.VISA.path(), Provider.FARE, time));
	}

	@QueueListener(id = ID, topics = TOPIC, groupId = ID)
	void charge(Trip trip) throws InterruptedException {
		Thread.sleep(CALL.toMillis());
		this.old.remove(trip.id());
		Instant time = this.ordered.remove(trip.id());
		if (time != null) {
			this.ordered.headMap(trip.id()).clear();
			this.waited = Duration.between(time, Instant.now());
		}
	}

	@GetMapping
	Backlog look() {
		Map.Entry<Long, Instant> first = this.ordered.firstEntry();
		long waiting = (first != null) ? Duration.between(first.getValue(), Instant.now()).toMillis() : 0;
		return new Backlog(this.old.size(), OLD_TRIPS, Math.max(waiting, this.waited.toMillis()));
	}

	@Override
	public void destroy() {
		this.timer.shutdownNow();
	}

	/**
	 * What the page shows.
	 *
	 * @param left old trips that are not charged
	 * @param all old trips that one click sends
	 * @param waited wait of new trips, in milliseconds
	 */
	record Backlog(int left, int all, long waited) {
	}

}
