package io.queuestarter.sample.trips;

import java.time.Instant;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import io.queuestarter.test.QueueTest;
import io.queuestarter.test.QueueTester;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.then;
import static org.mockito.BDDMockito.willThrow;

/**
 * Starts the service with an embedded broker.
 */
@QueueTest
@Tag("broker")
class BillingTests {

	private final Trip trip = new Trip(1, "visa", 12_50, Instant.EPOCH);

	@Autowired
	private QueueTester queues;

	@MockitoBean
	private PaymentProvider provider;

	@Test
	void tripIsCharged() {
		this.queues.send("billing-queue", this.trip).awaitProcessed();

		then(this.provider).should().charge(this.trip);
	}

	@Test
	void declinedTripIsDeadLettered() {
		willThrow(new IllegalArgumentException("Card declined")).given(this.provider).charge(this.trip);

		assertThat(this.queues.send("billing-queue", this.trip).awaitDeadLettered().exceptionMessage())
			.isEqualTo("Card declined");
	}

}
