package io.queuestarter.benchmarks.compare;

import java.util.HashMap;
import java.util.Map;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.annotation.KafkaListener;

/**
 * A plain listener of Spring Kafka, with its defaults except for {@code concurrency}.
 */
final class ListenerArm implements Arm {

	private final int concurrency;

	ListenerArm(int concurrency) {
		this.concurrency = concurrency;
	}

	/**
	 * Adds the number of consumers to the settings of a listener. Several get a quick
	 * heartbeat, or the first would keep all partitions for three seconds of a short run.
	 */
	static Map<String, Object> withConcurrency(int concurrency, Map<String, Object> settings) {
		Map<String, Object> all = new HashMap<>(settings);
		if (concurrency > 1) {
			all.put("spring.kafka.listener.concurrency", concurrency);
			all.put("compared.consumer", "heartbeat.interval.ms=100");
		}
		return all;
	}

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		return Application.start(App.class, records, probe,
				withConcurrency(this.concurrency, Map.of("kafka-queue.enabled", false)));
	}

	@EnableAutoConfiguration
	static class App {

		private final Probe probe;

		App(Probe probe) {
			this.probe = probe;
		}

		@KafkaListener(topics = "${compared.topic}", groupId = "${compared.group}",
				properties = "${compared.consumer:}")
		void handle(byte[] value) throws InterruptedException {
			this.probe.handle(value);
		}

	}

}
