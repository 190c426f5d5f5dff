package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;

/** The work that {@link FeatureLoad} times, each beside its floor. */
final class Features {

	static final List<Feature> ALL = List.of(
			new Feature("batches", 100_000, (run) -> batches(run, FeatureRun.Batches.class, Map.of()),
					Features::plainBatches),
			new Feature("batches by key", 100_000, (run) -> batches(run, FeatureRun.Batches.class, byKey()),
					Features::plainBatches),
			new Feature("due at one moment", 20_000, Features::due, (run) -> copy(run, run.cluster, false, 0)),
			new Feature("letters, 250 ms a write", 1_500, Features::slowLetters, Features::slowCopy),
			new Feature("letters of one key", 300, Features::lettersOfOneKey, (run) -> copy(run, run.cluster, true, 0)),
			new Feature("ordered merge", 500, Features::orderedMerge, (run) -> copy(run, run.cluster, false, 0)));

	private static final int KEYS = 1_000;

	private static final Duration SLOW_WRITE = Duration.ofMillis(250);

	/** The size of a stack trace in a dead letter. */
	private static final int TRACE_BYTES = 4_000;

	/** After their sending, records are due in this time, and in the time per record. */
	private static final Duration UNTIL_DUE = Duration.ofSeconds(25);

	private static final Duration UNTIL_DUE_PER_RECORD = Duration.ofNanos(100_000);

	private Features() {
	}

	private static Map<String, Object> byKey() {
		return Map.of("kafka-queue.defaults.ordering", "key");
	}

	private static void send(FeatureRun run) {
		run.send((number) -> number % KEYS, UnaryOperator.identity());
	}

	private static long batches(FeatureRun run, Class<?> listener, Map<String, Object> settings) {
		send(run);
		try (ConfigurableApplicationContext _ = run.start(listener, settings)) {
			return run.endNanos() - run.firstCallNanos();
		}
	}

	private static long plainBatches(FeatureRun run) {
		return batches(run, FeatureRun.PlainBatches.class, Map.of("kafka-queue.enabled", false));
	}

	/** How late the last record is. */
	private static long due(FeatureRun run) {
		Duration wait = UNTIL_DUE.plus(UNTIL_DUE_PER_RECORD.multipliedBy(run.records));
		try (ConfigurableApplicationContext _ = run.start(FeatureRun.Single.class, Map.of())) {
			Instant due = Instant.now().plus(wait);
			long dueNanos = System.nanoTime() + wait.toNanos();
			run.send((number) -> number % KEYS, (record) -> QueueSchedule.at(due, record));
			return run.endNanos() - dueNanos;
		}
	}

	private static long slowLetters(FeatureRun run) throws Exception {
		send(run);
		try (SlowWrites relay = new SlowWrites(run.cluster.address(), SLOW_WRITE)) {
			return letters(run, Map.of("spring.kafka.bootstrap-servers", relay.address()));
		}
	}

	private static long slowCopy(FeatureRun run) throws Exception {
		try (SlowWrites relay = new SlowWrites(run.cluster.address(), SLOW_WRITE);
				Cluster slow = new Cluster(relay.address())) {
			return copy(run, slow, false, TRACE_BYTES);
		}
	}

	private static long lettersOfOneKey(FeatureRun run) {
		run.send((number) -> 0, UnaryOperator.identity());
		return letters(run, byKey());
	}

	private static long letters(FeatureRun run, Map<String, Object> settings) {
		run.setRejects(true);
		try (ConfigurableApplicationContext _ = run.start(FeatureRun.Single.class, settings)) {
			return run.lastLetterNanos() - run.firstCallNanos();
		}
	}

	private static long orderedMerge(FeatureRun run) {
		send(run);
		run.setRejects(true);
		try (ConfigurableApplicationContext context = run.start(FeatureRun.Single.class, byKey())) {
			FeatureRun.await(() -> run.cluster.committed(run.topic) >= run.records);
			run.setRejects(false);
			DeadLetterJobs jobs = context.getBean(DeadLetterJobs.class);
			long start = System.nanoTime();
			String id = jobs
				.start(context.getBean(Queues.class).find(FeatureRun.ID).orElseThrow(),
						new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE, null,
								null, "benchmark", null))
				.id();
			FeatureRun.await(() -> jobs.find(id).orElseThrow().status().isEnded());
			return Math.max(System.nanoTime(), run.endNanos()) - start;
		}
	}

	/**
	 * A bare client that reads each record, and writes it to another topic.
	 * @param target where it writes
	 * @param awaitsEach whether it waits for each write before the next
	 * @param headerBytes what it adds to each record
	 */
	private static long copy(FeatureRun run, Cluster target, boolean awaitsEach, int headerBytes) throws Exception {
		send(run);
		String copies = run.topic + "-copy";
		run.cluster.create(copies, FeatureRun.PARTITIONS);
		try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
				Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, run.cluster.address(),
						ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"),
				new ByteArrayDeserializer(), new ByteArrayDeserializer());
				KafkaProducer<byte[], byte[]> producer = target.producer()) {
			consumer.assign(IntStream.range(0, FeatureRun.PARTITIONS)
				.mapToObj((partition) -> new TopicPartition(run.topic, partition))
				.toList());
			producer.send(new ProducerRecord<>(copies, FeatureRun.VALUE)).get();
			long start = 0;
			for (int copied = 0; copied < run.records;) {
				for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
					start = (copied++ == 0) ? System.nanoTime() : start;
					ProducerRecord<byte[], byte[]> copy = new ProducerRecord<>(copies, record.key(), record.value());
					copy.headers().add("added", new byte[headerBytes]);
					producer.send(copy);
					if (awaitsEach) {
						producer.flush();
					}
				}
			}
			producer.flush();
			return System.nanoTime() - start;
		}
	}

	/**
	 * A feature.
	 *
	 * @param records its usual size
	 */
	record Feature(String name, int records, Timed queue, Timed floor) {
	}

	interface Timed {

		/** Does the work, and returns its time. */
		long nanos(FeatureRun run) throws Exception;

	}

}
