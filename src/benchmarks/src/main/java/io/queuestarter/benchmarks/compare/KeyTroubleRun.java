package io.queuestarter.benchmarks.compare;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import javax.management.AttributeNotFoundException;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.ObjectName;

import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;

/**
 * The process of one arm of {@link KeyTroubleLoad}.
 */
public final class KeyTroubleRun {

	private static final int ALL = KeyTroubleLoad.SECONDS * KeyTroubleLoad.RATE;

	private static final int HEALTHY = ALL - ALL / KeyTroubleLoad.FAILING_SHARE;

	private static final String WARM_UP = "warm-up";

	private static final int WARM_UP_RECORDS = 3_000;

	/** Time after the last record until the waits are taken. */
	private static final long GRACE_MILLIS = 5_000;

	private static final long LONGEST_SECONDS = 300;

	private final AtomicLongArray waits = new AtomicLongArray(HEALTHY);

	private final CountDownLatch warmUp = new CountDownLatch(WARM_UP_RECORDS);

	private final CountDownLatch troubled = new CountDownLatch(ALL - HEALTHY + KeyTroubleLoad.IMPORT_RECORDS);

	private volatile boolean isRepaired;

	private KeyTroubleRun() {
	}

	/**
	 * Runs an arm, and writes its figures to a file.
	 * @param args the arm, the broker's address, the topic and the file
	 * @throws Exception if the run fails
	 */
	public static void main(String[] args) throws Exception {
		KeyTroubleRun run = new KeyTroubleRun();
		try (Cluster cluster = new Cluster(args[1]);
				KafkaProducer<byte[], byte[]> producer = cluster.producer();
				AutoCloseable arm = args[0].startsWith("parallel-key") ? HealthyWaits.startParallel(ProcessingOrder.KEY,
						args[0].endsWith("large") ? 200_000 : 24_000, args[1], args[2], run::book)
						: run.startSpring(args[0], args[1], args[2])) {
			JsonMapper.shared().writeValue(Path.of(args[3]), run.measure(producer, args[2], args[0].equals("queue")));
		}
	}

	private AutoCloseable startSpring(String arm, String address, String topic) {
		return new SpringApplicationBuilder(arm.equals("listener") ? Plain.class : Ordered.class)
			.web(WebApplicationType.NONE)
			.properties(Map.of("logging.config", "classpath:logback.xml", "spring.kafka.bootstrap-servers", address,
					"compared.topic", topic, "spring.kafka.consumer.auto-offset-reset", "earliest",
					"spring.kafka.consumer.value-deserializer", ByteArrayDeserializer.class.getName(),
					"kafka-queue.enabled", !arm.equals("listener"), "kafka-queue.defaults.retry.max-interval", "2s"))
			.initializers((context) -> context.getBeanFactory().registerSingleton("run", this))
			.run();
	}

	/** Healthy calls are so quick that a plain listener could keep up with them. */
	private void book(ConsumerRecord<String, byte[]> entry) {
		int number = ByteBuffer.wrap(entry.value()).getInt();
		if (number >= 0) {
			this.waits.compareAndSet(number, 0, Math.max(1, System.currentTimeMillis() - entry.timestamp()));
		}
		else if (entry.key().startsWith(WARM_UP)) {
			this.warmUp.countDown();
		}
		else if (this.isRepaired) {
			this.troubled.countDown();
		}
		else if (entry.key().equals(KeyTroubleLoad.FAILING)) {
			throw new IllegalStateException("The account is locked");
		}
		else {
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
			this.troubled.countDown();
		}
	}

	private Figures measure(KafkaProducer<byte[], byte[]> producer, String topic, boolean catchesUp)
			throws InterruptedException, JMException {
		for (int number = 0; number < WARM_UP_RECORDS; number++) {
			producer.send(KeyTroubleLoad.record(topic, WARM_UP + number, -1));
		}
		Assert.state(this.warmUp.await(LONGEST_SECONDS, TimeUnit.SECONDS), "The arm has not started");
		Set<String> members = readersOf(topic);
		long start = System.currentTimeMillis();
		KeyTroubleLoad.send(producer, topic, start);
		Thread.sleep(GRACE_MILLIS);
		long end = System.currentTimeMillis();
		int started = (int) IntStream.range(0, HEALTHY).filter((number) -> this.waits.get(number) > 0).count();
		long[] all = IntStream.range(0, HEALTHY)
			.mapToLong((number) -> (this.waits.get(number) > 0) ? this.waits.get(number)
					: end - start - 1_000L * KeyTroubleLoad.SECONDS * number / HEALTHY)
			.toArray();
		this.isRepaired = true;
		long reread = 0;
		// The consumers that read again close when they are done, and their meters with
		// them.
		Map<String, Long> bytes = new HashMap<>();
		while (catchesUp && !this.troubled.await(10, TimeUnit.MILLISECONDS)) {
			Assert.state(System.currentTimeMillis() - end < 1_000 * LONGEST_SECONDS, "The accounts have not caught up");
			noteRereadBytes(topic, members, bytes);
			reread = bytes.values().stream().mapToLong(Long::longValue).sum();
		}
		return new Figures(all, started, reread, System.currentTimeMillis() - end);
	}

	/** The client ids of the consumers that have read a topic. */
	private static Set<String> readersOf(String topic) throws JMException {
		return ManagementFactory.getPlatformMBeanServer()
			.queryNames(new ObjectName("kafka.consumer:type=consumer-fetch-manager-metrics,client-id=*,topic=" + topic),
					null)
			.stream()
			.map((name) -> name.getKeyProperty("client-id"))
			.collect(Collectors.toSet());
	}

	private static void noteRereadBytes(String topic, Set<String> members, Map<String, Long> bytes) throws JMException {
		Set<String> readers = new HashSet<>(readersOf(topic));
		readers.removeAll(members);
		for (String reader : readers) {
			try {
				Object total = ManagementFactory.getPlatformMBeanServer()
					.getAttribute(new ObjectName("kafka.consumer:type=consumer-metrics,client-id=" + reader),
							"incoming-byte-total");
				bytes.put(reader, ((Number) total).longValue());
			}
			catch (InstanceNotFoundException | AttributeNotFoundException ex) {
				System.out.println(reader + " has just closed, so its last reading counts");
			}
		}
	}

	/**
	 * What came of a run.
	 *
	 * @param waits milliseconds of each healthy record; until the end of the run if it
	 * has not started
	 * @param rereadBytes fetched for deferred keys until they had caught up
	 */
	record Figures(long[] waits, int started, long rereadBytes, long catchUpMillis) {

	}

	@EnableAutoConfiguration
	static class Ordered {

		private final KeyTroubleRun run;

		Ordered(KeyTroubleRun run) {
			this.run = run;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.topic}", ordering = "key",
				dlq = "none")
		void book(ConsumerRecord<String, byte[]> entry) {
			this.run.book(entry);
		}

	}

	/**
	 * It skips a failing record after ten quick attempts, as Spring Kafka does by
	 * default.
	 */
	@EnableAutoConfiguration
	static class Plain {

		private final KeyTroubleRun run;

		Plain(KeyTroubleRun run) {
			this.run = run;
		}

		@KafkaListener(topics = "${compared.topic}", groupId = "${compared.topic}")
		void book(ConsumerRecord<String, byte[]> entry) {
			this.run.book(entry);
		}

	}

}
