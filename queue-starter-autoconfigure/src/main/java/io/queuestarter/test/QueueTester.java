package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.outbox.OutboxWatch;
import io.queuestarter.internal.spring.send.PayloadSerializer;
import io.queuestarter.internal.spring.send.RecordSerializers;

/**
 * Sends records to the queues of a {@link QueueTest}, through its embedded broker. Each
 * send returns a {@link TestRecord}, with which the test waits for the outcome.
 *
 * @since 0.1.0
 */
public final class QueueTester implements AutoCloseable {

	private static final Duration MAX_WAIT = Duration.ofSeconds(30);

	private final Queues queues;

	private final RecordSerializers serializers;

	private final TestBed testBed;

	private final @Nullable OutboxWatch outbox;

	private final CopyProducers producers;

	/** Not thread-safe, so waits use it under the lock of {@link #testBed}. */
	private final Consumer<byte[], byte[]> consumer;

	private final List<Headers> letters = new ArrayList<>();

	QueueTester(Queues queues, QueueRuntime runtime, RecordSerializers serializers, AttemptJournal journal,
			@Nullable OutboxWatch outbox) {
		this.outbox = outbox;
		this.queues = queues;
		this.serializers = serializers;
		queues.forEachPresentAndFuture((queue) -> queue.cluster().clock().assumeLocal());
		KafkaCluster cluster = runtime.clusters().of(Map.of());
		this.producers = cluster.producers();
		// This consumer waits for new dead letters.
		this.consumer = cluster
			.newConsumer(Map.of(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20));
		this.testBed = new TestBed(journal, queues, MAX_WAIT.toSeconds() + " seconds", this::deadLetters,
				QueueTester::await);
	}

	/**
	 * Sends a record to the first topic of a queue.
	 * @param queue id of the queue
	 * @param payload a string or bytes, sent as they are, or an object, sent as JSON
	 * @return the record
	 */
	public TestRecord send(String queue, Object payload) {
		return send(recordOf(this.serializers, topicOf(queue), null, payload));
	}

	/**
	 * Sends a record with a key to the first topic of a queue.
	 * @param queue id of the queue
	 * @param key the key
	 * @param payload a string or bytes, sent as they are, or an object, sent as JSON
	 * @return the record
	 */
	public TestRecord send(String queue, String key, Object payload) {
		return send(recordOf(this.serializers, topicOf(queue), key, payload));
	}

	static ProducerRecord<byte[], byte[]> recordOf(RecordSerializers serializers, String topic, @Nullable String key,
			Object payload) {
		if (payload instanceof ProducerRecord) {
			throw new IllegalArgumentException("Call send(ProducerRecord) without the queue's id");
		}
		return serializers.serialize(topic, new RecordHeaders(), key, payload);
	}

	static RecordSerializers serializersOf(BeanFactory beans) {
		KafkaQueueProperties properties = beans.getBean(KafkaQueueProperties.class);
		if (properties.send().applicationSerializers()) {
			return RecordSerializers.of(beans.getBean(ProducerFactory.class), null, true);
		}
		ProducerFactory<?, ?> producers = beans.getBeanProvider(ProducerFactory.class).getIfUnique();
		TypeMapping mapping = TypeMapping.of((producers != null) ? producers.getConfigurationProperties() : Map.of(),
				"the producer");
		return RecordSerializers
			.builtIn(new PayloadSerializer(beans.getBeanProvider(JsonPayloads.class).getIfUnique(), true, mapping));
	}

	private String topicOf(String queue) {
		return this.testBed.queue(queue).topics().subscription().get(0);
	}

	/**
	 * Sends a record with headers or a timestamp, or to another topic.
	 * @param record the record
	 * @return the record as sent
	 */
	public TestRecord send(ProducerRecord<byte[], byte[]> record) {
		try {
			RecordMetadata sent = this.producers.of(record.topic(), Compression.CONFIGURED)
				.send(record)
				.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS);
			return new TestRecord(this.testBed, new TopicPartition(sent.topic(), sent.partition()), sent.offset());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException("Interrupted while sending to '" + record.topic() + "'", ex);
		}
		catch (ExecutionException | TimeoutException ex) {
			throw new IllegalStateException("Could not send to '" + record.topic() + "'", ex);
		}
	}

	/**
	 * Waits until the outbox has sent its due records, and all queues and dead-letter
	 * listeners have finished theirs. Scheduled records do not count.
	 * @throws AssertionError if work is left after 30 seconds
	 */
	public void awaitIdle() {
		if (this.outbox != null && TransactionSynchronizationManager.isActualTransactionActive()) {
			throw new IllegalStateException(
					"The outbox sends nothing of the test's open transaction; remove @Transactional from the test");
		}
		RemainingWork work = new RemainingWork(this.queues, () -> (this.outbox != null) ? this.outbox.countDue() : 0,
				this.consumer);
		List<String> left = new ArrayList<>();
		await(() -> {
			left.clear();
			synchronized (this.testBed) {
				return !left.addAll(work.find());
			}
		});
		if (!left.isEmpty()) {
			throw new AssertionError("The application is not idle: " + String.join("; ", left));
		}
	}

	/**
	 * Makes the outbox's scheduled records due earlier, and {@linkplain #awaitIdle waits}
	 * until the records that become due are finished.
	 * @param duration how much earlier they are due
	 */
	public void advanceOutbox(Duration duration) {
		if (this.outbox == null) {
			throw new IllegalStateException("The application has no outbox; set kafka-queue.outbox.enabled to true");
		}
		awaitIdle();
		this.outbox.table().advance(duration);
		awaitIdle();
	}

	@Override
	public void close() {
		this.consumer.close();
	}

	/**
	 * Polls the dead-letter topics once, and returns all letters that were read so far.
	 */
	private List<Headers> deadLetters() {
		synchronized (this.testBed) {
			Map<String, List<PartitionInfo>> topics = this.consumer.listTopics();
			List<TopicPartition> partitions = this.queues.all()
				.stream()
				.flatMap((queue) -> queue.topics().deadLetters().stream())
				.distinct()
				.flatMap((topic) -> topics.getOrDefault(topic, List.of()).stream())
				.map((partition) -> new TopicPartition(partition.topic(), partition.partition()))
				.toList();
			if (!this.consumer.assignment().containsAll(partitions)) {
				this.consumer.assign(partitions);
				this.consumer.seekToBeginning(partitions);
				this.letters.clear();
			}
			if (!partitions.isEmpty()) {
				this.consumer.poll(Duration.ofMillis(50)).forEach((record) -> this.letters.add(record.headers()));
			}
			return this.letters;
		}
	}

	private static void await(BooleanSupplier condition) {
		Deadline deadline = new Deadline(MAX_WAIT, TimeSource.SYSTEM::nanoTime);
		try {
			while (!condition.getAsBoolean() && !deadline.isOver()) {
				TimeUnit.MILLISECONDS.sleep(10);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@TestConfiguration(proxyBeanMethods = false)
	static class Configuration {

		/**
		 * Also checks for {@code spring-kafka-test}, because without it
		 * {@code @EmbeddedKafka} is silently ignored.
		 */
		@Bean
		AttemptJournal queueAttemptJournal() {
			if (!ClassUtils.isPresent("org.springframework.kafka.test.EmbeddedKafkaBroker", null)) {
				throw new QueueConfigurationException("@QueueTest has no embedded broker.",
						"Add the dependency org.springframework.kafka:spring-kafka-test in test scope.");
			}
			return new AttemptJournal();
		}

		@Bean
		QueueTester queueTester(Queues queues, QueueRuntime runtime, BeanFactory beans, AttemptJournal journal,
				ObjectProvider<OutboxWatch> outboxes) {
			return new QueueTester(queues, runtime, serializersOf(beans), journal, outboxes.getIfAvailable());
		}

	}

}
