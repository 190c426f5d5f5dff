package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.UnaryOperator;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.benchmarks.compare.FeatureLoad.Feature;
import io.queuestarter.internal.control.Queues;

/** Push queues, each beside a bare client that makes the same requests. */
final class PushFeatures {

	static final List<Feature> ALL = List.of(feature("push by HTTP", 10_000, EmptyService::http, 1),
			feature("push by gRPC", 10_000, EmptyService::grpc, 1),
			feature("200 push queues", 2_000, EmptyService::http, 200));

	/** The default of {@code dispatch.max-in-flight}. */
	private static final int IN_FLIGHT = 250;

	private PushFeatures() {
	}

	private static Feature feature(String name, int records, Protocol protocol, int queues) {
		return new Feature(name, records, (run) -> push(run, protocol, queues), (run) -> bare(run, protocol));
	}

	/** All queues read one topic. Its records are sent once they have started. */
	private static long push(FeatureRun run, Protocol protocol, int queues) throws IOException {
		try (EmptyService receiver = protocol.start(() -> run.handle(1))) {
			Map<String, Object> settings = new HashMap<>();
			for (int number = 0; number < queues; number++) {
				String prefix = "kafka-queue.listeners.q" + number;
				settings.putAll(Map.of(prefix + ".group", run.topic + "-" + number, prefix + ".push.topics", run.topic,
						prefix + ".push.url", receiver.url()));
			}
			try (ConfigurableApplicationContext context = run.start(Proxy.class, settings)) {
				FeatureRun.await(() -> context.getBean(Queues.class)
					.all()
					.stream()
					.allMatch((queue) -> queue.partitions().size() == FeatureRun.PARTITIONS));
				run.send(run.records / queues, (number) -> number, UnaryOperator.identity());
				return run.endNanos() - run.firstCallNanos();
			}
		}
	}

	private static long bare(FeatureRun run, Protocol protocol) throws IOException {
		run.send((number) -> number, UnaryOperator.identity());
		Semaphore slots = new Semaphore(IN_FLIGHT);
		try (EmptyService receiver = protocol.start(() -> run.handle(1));
				KafkaConsumer<byte[], byte[]> consumer = run.bareConsumer()) {
			for (int sent = 0; sent < run.records;) {
				for (int polled = consumer.poll(Duration.ofMillis(100)).count(); polled > 0; polled--, sent++) {
					slots.acquireUninterruptibly();
					receiver.client().accept(slots::release);
				}
			}
			return run.endNanos() - run.firstCallNanos();
		}
	}

	private interface Protocol {

		EmptyService start(Runnable onRecord) throws IOException;

	}

	@EnableAutoConfiguration
	static class Proxy {

	}

}
