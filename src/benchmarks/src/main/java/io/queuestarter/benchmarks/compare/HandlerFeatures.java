package io.queuestarter.benchmarks.compare;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.benchmarks.compare.FeatureLoad.Feature;

/** Backlogs for an empty handler, each beside a plain listener. */
final class HandlerFeatures {

	private static final Map<String, Object> BY_KEY = Map.of("kafka-queue.defaults.ordering", "key");

	private static final String TENANT = "tenant";

	private static final String TENANT_HEADER = "kafka-queue.defaults.dispatch.tenant-header";

	/** The rate is never reached, so only its cost shows. */
	private static final Map<String, Object> TENANT_RATES = Map.of(TENANT_HEADER, TENANT,
			"kafka-queue.defaults.dispatch.tenant-rate", 100_000);

	private static final byte[] LARGE_VALUE = "x".repeat(50_000).getBytes(StandardCharsets.US_ASCII);

	static final List<Feature> ALL = List.of(batches("batches", Map.of()), batches("batches by key", BY_KEY),
			singles("single records", 100_000, Map.of(), FeatureRun::send),
			singles("by key", 100_000, BY_KEY, FeatureRun::send),
			singles("by key, one key", 50_000, BY_KEY, keys((number) -> 0)),
			singles("by key, no key twice", 50_000, BY_KEY, keys((number) -> number)),
			singles("the newest change", 50_000, Map.of("kafka-queue.defaults.ordering", "latest"),
					HandlerFeatures::sendVersions),
			singles("rates of 1,000 tenants", 20_000, TENANT_RATES, tenants((number) -> number % FeatureRun.KEYS)),
			singles("no tenant twice", 20_000, Map.of(TENANT_HEADER, TENANT), tenants((number) -> number)),
			singles("records of 50 KB", 1_000, Map.of(),
					(run) -> run.send((number) -> number,
							(record) -> new ProducerRecord<>(record.topic(), record.key(), LARGE_VALUE))),
			singles("30 headers", 20_000, Map.of(),
					(run) -> run.send((number) -> number, HandlerFeatures::addHeaders)));

	private HandlerFeatures() {
	}

	private static Feature batches(String name, Map<String, Object> settings) {
		return feature(name, 100_000, settings, FeatureRun::send, FeatureRun.Batches.class,
				FeatureRun.PlainBatches.class);
	}

	private static Feature singles(String name, int records, Map<String, Object> settings, Consumer<FeatureRun> send) {
		return feature(name, records, settings, send, FeatureRun.Single.class, FeatureRun.PlainSingle.class);
	}

	private static Feature feature(String name, int records, Map<String, Object> settings, Consumer<FeatureRun> send,
			Class<?> queue, Class<?> plain) {
		return new Feature(name, records, (run) -> backlog(run, send, queue, settings),
				(run) -> backlog(run, send, plain, Map.of("kafka-queue.enabled", false)));
	}

	private static long backlog(FeatureRun run, Consumer<FeatureRun> send, Class<?> listener,
			Map<String, Object> settings) {
		send.accept(run);
		try (ConfigurableApplicationContext _ = run.start(listener, settings)) {
			return run.endNanos() - run.firstCallNanos();
		}
	}

	private static Consumer<FeatureRun> keys(IntFunction<Integer> keys) {
		return (run) -> run.send(keys, UnaryOperator.identity());
	}

	private static Consumer<FeatureRun> tenants(IntFunction<Integer> tenants) {
		return (run) -> run.send(tenants, (record) -> {
			record.headers().add(TENANT, record.key());
			return record;
		});
	}

	/** Each key has ten versions, and only the last counts as work. */
	private static void sendVersions(FeatureRun run) {
		int keys = run.records / 10;
		run.send(run.records - keys, (number) -> number % keys,
				(record) -> new ProducerRecord<>(record.topic(), record.key(), FeatureRun.OUTDATED));
		run.send(keys, (number) -> number, UnaryOperator.identity());
		run.expectOnly(keys);
	}

	private static ProducerRecord<byte[], byte[]> addHeaders(ProducerRecord<byte[], byte[]> record) {
		for (int number = 0; number < 30; number++) {
			record.headers().add("header-" + number, record.key());
		}
		return record;
	}

}
