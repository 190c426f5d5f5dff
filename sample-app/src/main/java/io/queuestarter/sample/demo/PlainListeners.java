package io.queuestarter.sample.demo;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.annotation.KafkaListener;

import io.queuestarter.sample.trips.PaymentProvider;
import io.queuestarter.sample.trips.Trip;

/**
 * What the queue is compared with. Both listeners do the same work as the queue.
 */
@DemoComponent
class PlainListeners implements DisposableBean {

	static final String JSON = "value.deserializer=org.springframework.kafka.support.serializer.JacksonJsonDeserializer";

	private static final String TRUSTED = "spring.json.trusted.packages=io.queuestarter.sample.trips";

	private final PaymentProvider provider;

	private final ExecutorService pool;

	/** The pool has as many threads as the queue processes records at a time. */
	PlainListeners(PaymentProvider provider,
			@Value("${kafka-queue.listeners.billing-queue.dispatch.max-in-flight}") int threads) {
		this.provider = provider;
		this.pool = Executors.newFixedThreadPool(threads);
	}

	/** The usual listener: one record after the other. */
	@KafkaListener(id = "billing-native", topics = "trips-native", properties = { JSON, TRUSTED })
	void charge(Trip trip) {
		this.provider.charge(trip);
	}

	/**
	 * The naive parallel listener: passes a batch to a thread pool and waits for all of
	 * it, then the batch is committed.
	 */
	@KafkaListener(id = "billing-parallel", topics = "trips-parallel", batch = "true", properties = { JSON, TRUSTED })
	void chargeAll(List<Trip> trips) throws InterruptedException, ExecutionException {
		List<Callable<Object>> charges = trips.stream()
			.map((trip) -> Executors.callable(() -> this.provider.charge(trip)))
			.toList();
		for (Future<Object> charge : this.pool.invokeAll(charges)) {
			charge.get();
		}
	}

	@Override
	public void destroy() {
		this.pool.shutdownNow();
	}

}
