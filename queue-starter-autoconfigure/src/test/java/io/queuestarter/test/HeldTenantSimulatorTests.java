package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.test.util.ReflectionTestUtils;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.control.Queues;

import static org.assertj.core.api.Assertions.assertThat;

/** A wait for a record of a held tenant is cheap, and its failure names the hold. */
class HeldTenantSimulatorTests {

	private final QueueSimulator simulator = QueueSimulator.of(new Hooks(),
			new SimulatorProperties(Map.of("kafka-queue.listeners.hooks.dispatch.tenant-header", "customer")));

	@AfterEach
	void close() {
		this.simulator.close();
	}

	@Test
	void failureNamesTheHoldOfTheTenant() {
		send("unpaid");
		assertThat(waitOf(0)).endsWith("waits for QueueTenantRate to give tenant 'unpaid' a rate");

		send("hourly");
		send("hourly");
		send("busy");
		this.simulator.advance(Duration.ofSeconds(1));
		send("busy");

		assertThat(waitOf(0)).endsWith("waits for a rate above zero for tenant 'unpaid'");
		assertThat(waitOf(2)).endsWith("waits for its turn at the rate of tenant 'hourly', which is 1/h");
		assertThat(waitOf(4)).endsWith("waits for the end of the delay that the busy service of tenant 'busy' has set");
	}

	/** The first 100 seconds take 1,000 steps, and each further second takes one. */
	@Test
	void longWaitTakesLongStepsAlthoughTheRateIsAskedFor() {
		Instant due = this.simulator.now().plus(Duration.ofHours(1));
		send("hourly");
		TestRecord record = send("hourly");
		this.simulator.advance(Duration.ofSeconds(1));
		AtomicInteger steps = new AtomicInteger();

		((TestBed) field("testBed")).waiter().accept(() -> steps.incrementAndGet() > 5000 || record.attempts() > 0);

		assertThat(steps).hasValueLessThan(1000 + 3500 + 10);
		assertThat(this.simulator.now()).isBetween(due, due.plusSeconds(2));
	}

	private TestRecord send(String customer) {
		ProducerRecord<byte[], byte[]> event = new ProducerRecord<>("events", new byte[1]);
		event.headers().add("customer", customer.getBytes(StandardCharsets.UTF_8));
		return this.simulator.send(event);
	}

	private String waitOf(long offset) {
		return RecordWaits.describe((Queues) field("queues"), new TopicPartition("events", 0), offset);
	}

	private Object field(String name) {
		return ReflectionTestUtils.getField(this.simulator, name);
	}

	static class Hooks implements QueueTenantRate {

		@QueueListener(id = "hooks", topics = "events", groupId = "hooks")
		void send(byte[] event, @Header("customer") String customer) {
			if (customer.equals("busy")) {
				throw new QueueBusyException(Duration.ofHours(1), null);
			}
		}

		@Override
		public Number rateOf(String queue, String tenant) {
			return Map.of("unpaid", 0.0, "hourly", 1.0 / 3600).get(tenant);
		}

	}

}
