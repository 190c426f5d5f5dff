package io.queuestarter.benchmarks.compare;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.util.Assert;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;

/**
 * One measurement of {@link FeatureLoad}: a new topic, and the calls of its empty
 * handler.
 */
final class FeatureRun {

	static final String ID = "feature";

	static final int PARTITIONS = 4;

	static final int KEYS = 1_000;

	/** The value of a record that does not count as work. */
	static final byte[] OUTDATED = "o".repeat(200).getBytes(StandardCharsets.US_ASCII);

	static final byte[] VALUE = "x".repeat(200).getBytes(StandardCharsets.US_ASCII);

	private static final Duration PATIENCE = Duration.ofMinutes(5);

	private static final AtomicInteger RUNS = new AtomicInteger();

	final String topic = "feature-" + RUNS.incrementAndGet();

	final Cluster cluster;

	final int records;

	private final AtomicLong firstCallNanos = new AtomicLong();

	private final AtomicInteger processed = new AtomicInteger();

	/** Volatile; set by the call that finishes the last record. */
	private volatile long endNanos;

	/** Volatile; whether the handler rejects each record. */
	private volatile boolean rejects;

	FeatureRun(Cluster cluster, int records) {
		this.cluster = cluster;
		this.records = records;
		cluster.create(this.topic, PARTITIONS);
	}

	/** Also forgets the calls so far. */
	void setRejects(boolean rejects) {
		this.rejects = rejects;
		this.firstCallNanos.set(0);
	}

	/** Lets the run end after fewer calls than it has records. */
	void expectOnly(int calls) {
		this.processed.set(this.records - calls);
	}

	void send() {
		send((number) -> number % KEYS, UnaryOperator.identity());
	}

	void send(IntFunction<Integer> keys, UnaryOperator<ProducerRecord<byte[], byte[]>> change) {
		send(this.records, keys, change);
	}

	void send(int count, IntFunction<Integer> keys, UnaryOperator<ProducerRecord<byte[], byte[]>> change) {
		try (KafkaProducer<byte[], byte[]> producer = this.cluster.producer()) {
			for (int number = 0; number < count; number++) {
				producer.send(change.apply(new ProducerRecord<>(this.topic, Cluster.key(keys.apply(number)), VALUE)));
			}
		}
	}

	/** A consumer without a group, at the beginning of the topic. */
	KafkaConsumer<byte[], byte[]> bareConsumer() {
		KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
				Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, this.cluster.address(),
						ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"),
				new ByteArrayDeserializer(), new ByteArrayDeserializer());
		consumer.assign(
				IntStream.range(0, PARTITIONS).mapToObj((number) -> new TopicPartition(this.topic, number)).toList());
		return consumer;
	}

	/** A consumer in a group, which commits as often as a queue. */
	KafkaConsumer<byte[], byte[]> bareMember(String group) {
		KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
				Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, this.cluster.address(),
						ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest", ConsumerConfig.GROUP_ID_CONFIG, group,
						ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG, 500),
				new ByteArrayDeserializer(), new ByteArrayDeserializer());
		consumer.subscribe(List.of(this.topic));
		return consumer;
	}

	ConfigurableApplicationContext start(Class<?> listener, Map<String, Object> settings) {
		Map<String, Object> properties = new HashMap<>(
				Map.of("spring.main.banner-mode", "off", "compared.topic", this.topic, "spring.kafka.bootstrap-servers",
						this.cluster.address(), "spring.kafka.consumer.auto-offset-reset", "earliest"));
		properties.putAll(settings);
		return new SpringApplicationBuilder(listener).web(WebApplicationType.NONE)
			.properties(properties)
			.initializers((context) -> context.getBeanFactory().registerSingleton("run", this))
			.run();
	}

	private void handle(String value) {
		handle((value.charAt(0) == OUTDATED[0]) ? 0 : 1);
	}

	void handle(int count) {
		if (this.firstCallNanos.get() == 0) {
			this.firstCallNanos.compareAndSet(0, System.nanoTime());
		}
		if (this.rejects) {
			throw new QueueRejectException("Declined");
		}
		if (this.processed.addAndGet(count) >= this.records && this.endNanos == 0) {
			this.endNanos = System.nanoTime();
		}
	}

	long firstCallNanos() {
		await(() -> this.firstCallNanos.get() != 0);
		return this.firstCallNanos.get();
	}

	/** Waits until all records are processed, and returns when that was. */
	long endNanos() {
		await(() -> this.endNanos != 0);
		return this.endNanos;
	}

	/** Waits until all records are dead letters, and returns when that was. */
	long lastLetterNanos() {
		await(() -> this.cluster.size(this.topic + "-dlq") >= this.records);
		return System.nanoTime();
	}

	static void await(BooleanSupplier condition) {
		long end = System.nanoTime() + PATIENCE.toNanos();
		while (!condition.getAsBoolean()) {
			Assert.state(System.nanoTime() - end < 0, "The run did not end");
			pause(Duration.ofMillis(20));
		}
	}

	static void pause(Duration time) {
		long end = System.nanoTime() + time.toNanos();
		for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
			LockSupport.parkNanos(left);
		}
	}

	@EnableAutoConfiguration
	static class Single {

		private final FeatureRun run;

		Single(FeatureRun run) {
			this.run = run;
		}

		@QueueListener(id = ID, topics = "${compared.topic}", groupId = "${compared.topic}")
		void handle(String value) {
			this.run.handle(value);
		}

	}

	@EnableAutoConfiguration
	static class PlainSingle {

		private final FeatureRun run;

		PlainSingle(FeatureRun run) {
			this.run = run;
		}

		@KafkaListener(topics = "${compared.topic}", groupId = "${compared.topic}")
		void handle(String value) {
			this.run.handle(value);
		}

	}

	@EnableAutoConfiguration
	static class Batches {

		private final FeatureRun run;

		Batches(FeatureRun run) {
			this.run = run;
		}

		@QueueListener(id = ID, topics = "${compared.topic}", groupId = "${compared.topic}")
		void handle(List<String> values) {
			this.run.handle(values.size());
		}

	}

	@EnableAutoConfiguration
	static class PlainBatches {

		private final FeatureRun run;

		PlainBatches(FeatureRun run) {
			this.run = run;
		}

		@KafkaListener(topics = "${compared.topic}", groupId = "${compared.topic}", batch = "true")
		void handle(List<String> values) {
			this.run.handle(values.size());
		}

	}

}
