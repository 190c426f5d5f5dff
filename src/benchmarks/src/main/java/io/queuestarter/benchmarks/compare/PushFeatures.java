package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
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

	private static final Duration POLL = Duration.ofMillis(500);

	private PushFeatures() {
	}

	private static Feature feature(String name, int records, Protocol protocol, int queues) {
		return new Feature(name, records, (run) -> push(run, protocol, queues), (run) -> bare(run, protocol, queues));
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
				return deliver(run, queues);
			}
		}
	}

	/** Each queue is a consumer with its own group and thread. They share the slots. */
	private static long bare(FeatureRun run, Protocol protocol, int queues) throws IOException {
		Semaphore slots = new Semaphore(IN_FLIGHT);
		Set<String> joined = ConcurrentHashMap.newKeySet();
		AtomicBoolean isOver = new AtomicBoolean();
		try (EmptyService receiver = protocol.start(() -> run.handle(1));
				ExecutorService threads = Executors.newCachedThreadPool()) {
			for (int number = 0; number < queues; number++) {
				String group = run.topic + "-" + number;
				threads.execute(() -> {
					try (KafkaConsumer<byte[], byte[]> consumer = run.bareMember(group)) {
						while (!isOver.get()) {
							for (int polled = consumer.poll(POLL).count(); polled > 0; polled--) {
								slots.acquireUninterruptibly();
								receiver.client().accept(slots::release);
							}
							if (!consumer.assignment().isEmpty()) {
								joined.add(group);
							}
						}
					}
				});
			}
			try {
				FeatureRun.await(() -> joined.size() == queues);
				return deliver(run, queues);
			}
			finally {
				isOver.set(true);
			}
		}
	}

	private static long deliver(FeatureRun run, int queues) {
		run.send(run.records / queues, (number) -> number, UnaryOperator.identity());
		return run.endNanos() - run.firstCallNanos();
	}

	private interface Protocol {

		EmptyService start(Runnable onRecord) throws IOException;

	}

	@EnableAutoConfiguration
	static class Proxy {

	}

}
