package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueTenantRate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A test asserts the rate of a tenant in simulated time.
 */
class TenantRateSimulatorTests {

	private final Hooks hooks = new Hooks();

	@Test
	void settingAndBeanApply() {
		QueueTenantRate rates = (queue, tenant) -> tenant.equals("acme") ? 2 : tenant.equals("unpaid") ? 0 : null;
		try (QueueSimulator queues = QueueSimulator.of(this.hooks, rates,
				new SimulatorProperties(Map.of("kafka-queue.listeners.hooks.dispatch.tenant-header", "customer",
						"kafka-queue.listeners.hooks.dispatch.tenant-rate", "30/m")))) {
			for (String customer : List.of("acme", "globex", "unpaid")) {
				for (int count = 0; count < 150; count++) {
					ProducerRecord<byte[], byte[]> event = new ProducerRecord<>("events", new byte[1]);
					event.headers().add("customer", customer.getBytes(StandardCharsets.UTF_8));
					queues.send(event);
				}
			}
			queues.advance(Duration.ofMinutes(1));

			assertThat(Collections.frequency(this.hooks.called, "acme")).isBetween(120, 121);
			assertThat(Collections.frequency(this.hooks.called, "globex")).isBetween(30, 31);
			assertThat(this.hooks.called).doesNotContain("unpaid");
		}
	}

	static class Hooks {

		final List<String> called = new ArrayList<>();

		@QueueListener(id = "hooks", topics = "events", groupId = "hooks")
		void send(byte[] event, @Header("customer") String customer) {
			this.called.add(customer);
		}

	}

}
