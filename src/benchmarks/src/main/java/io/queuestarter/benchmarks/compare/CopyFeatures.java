package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.QueueSchedule;
import io.queuestarter.benchmarks.compare.FeatureLoad.Feature;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.JournalMergeResults;

/** Work that writes records to other topics, each beside a bare client. */
final class CopyFeatures {

	static final List<Feature> ALL = List.of(
			new Feature("due at one moment", 20_000, CopyFeatures::due, (run) -> copy(run, run.cluster, false, 0)),
			new Feature("letters, 250 ms a write", 1_500, CopyFeatures::slowLetters, CopyFeatures::slowCopy),
			new Feature("letters of one key", 300, CopyFeatures::lettersOfOneKey,
					(run) -> copy(run, run.cluster, true, 0)),
			new Feature("merge", 500, (run) -> merge(run, Map.of()), (run) -> copy(run, run.cluster, false, 0)),
			new Feature("ordered merge", 500, (run) -> merge(run, byKey()), (run) -> copy(run, run.cluster, false, 0)));

	private static final Duration SLOW_WRITE = Duration.ofMillis(250);

	/** Just below the default limit of a topic. */
	private static final int BATCH_BYTES = 1_000_000;

	/** The size of a stack trace in a dead letter. */
	private static final int TRACE_BYTES = 4_000;

	/** After their sending, records are due in this time, and in the time per record. */
	private static final Duration UNTIL_DUE = Duration.ofSeconds(15);

	private static final Duration UNTIL_DUE_PER_RECORD = Duration.ofNanos(100_000);

	private CopyFeatures() {
	}

	private static Map<String, Object> byKey() {
		return Map.of("kafka-queue.defaults.ordering", "key");
	}

	/** How late the last record is. */
	private static long due(FeatureRun run) {
		Duration wait = UNTIL_DUE.plus(UNTIL_DUE_PER_RECORD.multipliedBy(run.records));
		try (ConfigurableApplicationContext _ = run.start(FeatureRun.Single.class, Map.of())) {
			Instant due = Instant.now().plus(wait);
			long dueNanos = System.nanoTime() + wait.toNanos();
			run.send((number) -> number % FeatureRun.KEYS, (record) -> QueueSchedule.at(due, record));
			return run.endNanos() - dueNanos;
		}
	}

	private static long slowLetters(FeatureRun run) throws Exception {
		run.send();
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

	/** From the start of the job to its end. */
	private static long merge(FeatureRun run, Map<String, Object> settings) {
		run.send();
		run.setRejects(true);
		try (ConfigurableApplicationContext context = run.start(FeatureRun.Single.class, settings)) {
			FeatureRun.await(() -> run.cluster.committed(run.topic) >= run.records);
			run.setRejects(false);
			DeadLetterJobs jobs = context.getBean(DeadLetterJobs.class);
			jobs.setMergeResults(
					new JournalMergeResults(context.getBean(Reports.class), context.getBean(DeadLetterBrowser.class)));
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
		run.send();
		String copies = run.topic + "-copy";
		run.cluster.create(copies, FeatureRun.PARTITIONS);
		try (KafkaConsumer<byte[], byte[]> consumer = run.bareConsumer();
				KafkaProducer<byte[], byte[]> producer = target.producer(BATCH_BYTES)) {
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

}
