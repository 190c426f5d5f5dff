package io.queuestarter.sample.trips;

import java.time.Duration;
import java.time.Instant;

import org.junit.jupiter.api.Test;
import org.springframework.web.client.ResourceAccessException;

import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.willDoNothing;
import static org.mockito.BDDMockito.willThrow;
import static org.mockito.Mockito.mock;

/**
 * Runs the queue without a broker. The test moves the clock.
 */
class BillingSimulationTests {

	private final PaymentProvider provider = mock();

	@Test
	void tripIsChargedAfterAnOutage() {
		Trip trip = new Trip(1, "visa", 12_50, Instant.EPOCH);
		willThrow(new ResourceAccessException("Connection refused")).given(this.provider).charge(trip);
		try (QueueSimulator queues = QueueSimulator.of(new Billing(this.provider))) {
			TestRecord sent = queues.send("billing-queue", trip).awaitRetried();

			willDoNothing().given(this.provider).charge(trip);
			queues.advance(Duration.ofMinutes(1));

			assertThat(sent.awaitProcessed().attempts()).isEqualTo(2);
		}
	}

}
