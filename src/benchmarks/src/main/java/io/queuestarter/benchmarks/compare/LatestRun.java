package io.queuestarter.benchmarks.compare;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;

/**
 * The process of one arm of {@link LatestLoad}.
 */
public final class LatestRun {

	private static final int VERSIONS = 10;

	private static final int ROUNDS = 4;

	private static final int BUSY_CHANGES = 3_000;

	private static final long CALL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	private final String arm;

	private final Cluster cluster;

	private final int keys;

	private final int bytes;

	private final boolean isShuffled;

	private LatestRun(String[] args, Cluster cluster) {
		this.arm = args[0];
		this.cluster = cluster;
		this.keys = Integer.parseInt(args[4]);
		this.bytes = Integer.parseInt(args[5]);
		this.isShuffled = args[6].equals("shuffled");
	}

	/**
	 * Runs an arm, and writes its figures to a file.
	 * @param args the arm, the broker's address, the topic, the file, the number of keys,
	 * the bytes of a record and the layout
	 * @throws Exception if the run fails
	 */
	public static void main(String[] args) throws Exception {
		try (Cluster cluster = new Cluster(args[1])) {
			LatestRun run = new LatestRun(args, cluster);
			List<Backlog> rounds = new ArrayList<>();
			for (int round = 0; round < ROUNDS; round++) {
				rounds.add(run.backlog(args[2] + "-" + round));
			}
			JsonMapper.shared()
				.writeValue(Path.of(args[3]), new Figures(rounds.getFirst(), rounds.getLast(), run.busyKey(args[2])));
		}
		// The Parallel Consumer leaves threads behind.
		System.exit(0);
	}

	private Backlog backlog(String topic) throws Exception {
		this.cluster.create(topic, 1);
		List<Integer> order = new ArrayList<>(
				IntStream.range(0, VERSIONS * this.keys).mapToObj((number) -> number % this.keys).toList());
		if (this.isShuffled) {
			Collections.shuffle(order, new Random(1));
		}
		int[] versions = new int[this.keys];
		try (KafkaProducer<byte[], byte[]> producer = this.cluster.producer()) {
			order.forEach((key) -> producer.send(change(topic, key, ++versions[key])));
		}
		Index index = new Index(VERSIONS, this.keys);
		try (AutoCloseable _ = start(topic, index)) {
			index.awaitNewest();
		}
		long first = index.writes.stream().mapToLong(Write::endNanos).min().orElseThrow() - CALL_NANOS;
		return new Backlog(index.writes.size(),
				index.writes.stream()
					.filter((write) -> write.version() == VERSIONS)
					.map((write) -> (write.endNanos() - first) / 1e9)
					.sorted()
					.toList());
	}

	/**
	 * For each change, the calls that write an older version after the broker has stored
	 * it.
	 */
	private int[] busyKey(String topic) throws Exception {
		Index index = new Index(BUSY_CHANGES, 1);
		long[] sent = new long[BUSY_CHANGES + 1];
		try (AutoCloseable _ = start(topic, index); KafkaProducer<byte[], byte[]> producer = this.cluster.producer()) {
			producer.send(change(topic, 0, 0));
			while (index.writes.isEmpty()) {
				Thread.sleep(10);
			}
			long start = System.nanoTime();
			for (int version = 1; version <= BUSY_CHANGES; version++) {
				LockSupport.parkNanos(start + TimeUnit.MILLISECONDS.toNanos(version) - System.nanoTime());
				int number = version;
				producer.send(change(topic, 0, version), (stored, error) -> sent[number] = System.nanoTime());
			}
			producer.flush();
			index.awaitNewest();
		}
		return IntStream.rangeClosed(1, BUSY_CHANGES)
			.map((version) -> (int) index.writes.stream()
				.filter((write) -> write.version() < version && write.endNanos() > sent[version])
				.count())
			.sorted()
			.toArray();
	}

	private ProducerRecord<byte[], byte[]> change(String topic, int key, int version) {
		return new ProducerRecord<>(topic, Cluster.key(key), ByteBuffer.allocate(this.bytes).putInt(version).array());
	}

	private AutoCloseable start(String topic, Index index) {
		if (this.arm.equals("parallel-key")) {
			return HealthyWaits.startParallel(ProcessingOrder.KEY, 10_000, this.cluster.address(), topic, index::write);
		}
		return new SpringApplicationBuilder(Indexer.class).web(WebApplicationType.NONE)
			.properties(Map.of("logging.config", "classpath:logback.xml", "spring.kafka.bootstrap-servers",
					this.cluster.address(), "compared.topic", topic, "spring.kafka.consumer.auto-offset-reset",
					"earliest", "spring.kafka.consumer.value-deserializer", ByteArrayDeserializer.class.getName(),
					"kafka-queue.defaults.ordering", this.arm))
			.initializers((context) -> context.getBeanFactory().registerSingleton("index", index))
			.run();
	}

	/**
	 * What came of a run.
	 *
	 * @param cold the first backlog of the process
	 * @param warm its last backlog
	 * @param callsBehind for each change of the busy key, in ascending order
	 */
	record Figures(Backlog cold, Backlog warm, int[] callsBehind) {

	}

	/**
	 * What came of a backlog.
	 *
	 * @param seconds when each key had its newest version, in ascending order
	 */
	record Backlog(int writes, List<Double> seconds) {

	}

	private record Write(int version, long endNanos) {

	}

	static final class Index {

		private final Queue<Write> writes = new ConcurrentLinkedQueue<>();

		private final int newest;

		private final CountDownLatch outdatedKeys;

		Index(int newest, int keys) {
			this.newest = newest;
			this.outdatedKeys = new CountDownLatch(keys);
		}

		void write(ConsumerRecord<String, byte[]> change) {
			LockSupport.parkNanos(CALL_NANOS);
			int version = ByteBuffer.wrap(change.value()).getInt();
			this.writes.add(new Write(version, System.nanoTime()));
			if (version == this.newest) {
				this.outdatedKeys.countDown();
			}
		}

		void awaitNewest() throws InterruptedException {
			Assert.state(this.outdatedKeys.await(10, TimeUnit.MINUTES), "Some keys lack their newest version");
		}

	}

	@EnableAutoConfiguration
	static class Indexer {

		private final Index index;

		Indexer(Index index) {
			this.index = index;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.topic}")
		void write(ConsumerRecord<String, byte[]> change) {
			this.index.write(change);
		}

	}

}
