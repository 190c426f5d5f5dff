package io.queuestarter.benchmarks.compare;

import java.util.Map;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

import io.queuestarter.QueueListener;

/**
 * The queue with its defaults, except for the order and the number in flight.
 */
final class QueueArm implements Arm {

	private final String ordering;

	QueueArm(String ordering) {
		this.ordering = ordering;
	}

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		return Application.start(App.class, records, probe, Map.of("kafka-queue.defaults.ordering", this.ordering,
				"kafka-queue.defaults.dispatch.max-in-flight", scenario.inFlight()));
	}

	@EnableAutoConfiguration
	static class App {

		private final Probe probe;

		App(Probe probe) {
			this.probe = probe;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.group}")
		void handle(byte[] value) throws InterruptedException {
			this.probe.handle(value);
		}

	}

}
