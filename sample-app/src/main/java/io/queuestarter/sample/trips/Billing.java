package io.queuestarter.sample.trips;

import org.springframework.stereotype.Component;

import io.queuestarter.QueueListener;

/**
 * Charges each trip that arrives in the topic. If the provider fails, the queue tries
 * that trip again.
 */
@Component
class Billing {

	private final PaymentProvider provider;

	Billing(PaymentProvider provider) {
		this.provider = provider;
	}

	@QueueListener(id = "billing-queue", topics = "trips-queue", groupId = "billing-queue")
	void charge(Trip trip) {
		this.provider.charge(trip);
	}

}
