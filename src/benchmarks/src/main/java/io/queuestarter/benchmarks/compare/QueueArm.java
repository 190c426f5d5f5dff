package io.queuestarter.benchmarks.compare;

import java.util.Map;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

import io.queuestarter.QueueListener;

/**
 * The queue. Only the order, the number in flight and the number of consumers are set,
 * and the three attempts that the peers make.
 */
final class QueueArm implements Arm {

	private final String ordering;

	private final int concurrency;

	QueueArm(String ordering, int concurrency) {
		this.concurrency = concurrency;
		this.ordering = ordering;
	}

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		return Application.start(App.class, records, probe,
				ListenerArm.withConcurrency(this.concurrency,
						Map.of("kafka-queue.defaults.retry.max-attempts", 3, "kafka-queue.defaults.ordering",
								this.ordering, "kafka-queue.defaults.dispatch.max-in-flight", scenario.inFlight())));
	}

	@EnableAutoConfiguration
	static class App {

		private final Probe probe;

		App(Probe probe) {
			this.probe = probe;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.group}",
				concurrency = "${spring.kafka.listener.concurrency:1}", properties = "${compared.consumer:}")
		void handle(byte[] value) throws InterruptedException {
			this.probe.handle(value);
		}

	}

}
