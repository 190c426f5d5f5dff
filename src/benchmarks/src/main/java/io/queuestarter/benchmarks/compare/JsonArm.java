package io.queuestarter.benchmarks.compare;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.serializer.JacksonJsonDeserializer;

import io.queuestarter.QueueListener;

/**
 * What applications run: a kilobyte of JSON into a record class, with an observation of
 * each record that ends in Prometheus.
 */
final class JsonArm implements Arm {

	private final Kind kind;

	private final int concurrency;

	JsonArm(Kind kind, int concurrency) {
		this.concurrency = concurrency;
		this.kind = kind;
	}

	static byte[] value(int number) {
		String item = "{\"sku\":\"SKU-%07d\",\"name\":\"Ride through the old town at night\",\"quantity\":2,\"cents\":1250}"
			.formatted(number);
		return "{\"number\":%d,\"customer\":\"customer-%d@example.com\",\"currency\":\"EUR\",\"items\":[%s]}"
			.formatted(number, number, String.join(",", Collections.nCopies(10, item)))
			.getBytes(StandardCharsets.UTF_8);
	}

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		Application application = (this.kind == Kind.QUEUE)
				? Application.startPlain(QueueApp.class, records, probe, Map.of())
				: Application.startPlain(ListenerApp.class, records, probe, ListenerArm
					.withConcurrency(this.concurrency, Map.of("kafka-queue.enabled", this.kind == Kind.ADOPTED,
							"kafka-queue.adopt", "*", "spring.kafka.listener.observation-enabled", true,
							"spring.kafka.consumer.auto-offset-reset", "earliest",
							"spring.kafka.consumer.value-deserializer", JacksonJsonDeserializer.class.getName(),
							"spring.kafka.consumer.properties.spring.json.value.default.type", Order.class.getName())));
		String timer = (this.kind != Kind.PLAIN) ? "kafka.queue.process" : "spring.kafka.listener";
		return new Running() {

			/** An arm without its observations has not done the work. */
			@Override
			public boolean isCommitted() {
				return records.isCommitted() && application.bean(MeterRegistry.class)
					.find(timer)
					.timers()
					.stream()
					.mapToLong(Timer::count)
					.sum() >= scenario.load().records();
			}

			@Override
			public void close() {
				application.close();
			}

		};
	}

	enum Kind {

		PLAIN, ADOPTED, QUEUE

	}

	record Order(int number, String customer, String currency, List<Item> items) {
	}

	record Item(String sku, String name, int quantity, long cents) {
	}

	/**
	 * The beans of Spring Boot's actuator, which the other arms must not have.
	 */
	static class Observations {

		@Bean
		static PrometheusMeterRegistry meters() {
			return new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
		}

		@Bean
		static ObservationRegistry observations(MeterRegistry meters) {
			ObservationRegistry registry = ObservationRegistry.create();
			registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
			return registry;
		}

	}

	@EnableAutoConfiguration
	@Import(Observations.class)
	static class QueueApp {

		private final Probe probe;

		QueueApp(Probe probe) {
			this.probe = probe;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.group}")
		void handle(Order order) {
			this.probe.count(order.number());
		}

	}

	@EnableAutoConfiguration
	@Import(Observations.class)
	static class ListenerApp {

		private final Probe probe;

		ListenerApp(Probe probe) {
			this.probe = probe;
		}

		@KafkaListener(topics = "${compared.topic}", groupId = "${compared.group}",
				properties = "${compared.consumer:}")
		void handle(Order order) {
			this.probe.count(order.number());
		}

	}

}
