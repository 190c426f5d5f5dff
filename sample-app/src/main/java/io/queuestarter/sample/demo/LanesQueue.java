package io.queuestarter.sample.demo;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.sample.trips.Trip;

/**
 * A queue whose topic production and a test build share. Each has its own lane. See
 * {@code kafka-queue} in application-demo.yml.
 */
@Component
@Profile("lanes")
class LanesQueue {

	static final String ID = "billing-lanes";

	static final String TOPIC = "trips-lanes";

	/** Receives trips that would fill the window. */
	static final String SIDE_TOPIC = TOPIC + "-" + ID + "-retry";

	private final ProductionBuild production;

	private final BrokenBuild test;

	LanesQueue(ProductionBuild production, BrokenBuild test) {
		this.production = production;
		this.test = test;
	}

	@QueueListener(id = ID, topics = TOPIC, groupId = ID)
	void charge(Trip trip, ConsumerRecord<String, String> record, QueueContext context) throws InterruptedException {
		String tenancy = Tenancy.in(record.headers());
		if (context.lane().equals(Tenancy.TEST.label())) {
			this.test.charge(trip, tenancy);
		}
		else {
			this.production.charge(trip, tenancy);
		}
	}

	/** Dead-letter topic of a lane. */
	static String deadLetterTopic(Tenancy lane) {
		return (lane == Tenancy.TEST) ? TOPIC + "-test-dlq" : TOPIC + "-dlq";
	}

}
