package io.queuestarter.benchmarks.compare;

import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import javax.management.AttributeNotFoundException;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;

/**
 * The process of one arm of {@link StuckTenantsLoad}.
 */
public final class StuckTenantsRun {

	private static final int HEALTHY = StuckTenantsLoad.SECONDS * StuckTenantsLoad.HEALTHY_RATE;

	private static final int WARM_UP_RECORDS = 3_000;

	private static final long LONGEST_SECONDS = 600;

	private final AtomicLongArray waits = new AtomicLongArray(HEALTHY);

	private final CountDownLatch warmUp = new CountDownLatch(WARM_UP_RECORDS);

	private final int floodRate;

	private final CountDownLatch flood;

	/** The last reading of each consumer, because its meters end with it. */
	private final Map<String, Long> bytesRead = new ConcurrentHashMap<>();

	private final boolean isOrdered;

	/** Waits for the record that is sent during the restart. */
	private final CountDownLatch restarted = new CountDownLatch(1);

	private volatile boolean isRepaired;

	private StuckTenantsRun(int floodRate, boolean isOrdered) {
		this.isOrdered = isOrdered;
		this.floodRate = floodRate;
		this.flood = new CountDownLatch(floodRate * StuckTenantsLoad.FLOOD_SECONDS);
	}

	/**
	 * Runs an arm, and writes its figures to a file.
	 * @param args the arm, the broker's address, the topic, the file and the flood's rate
	 * @throws Exception if the run fails
	 */
	public static void main(String[] args) throws Exception {
		StuckTenantsRun run = new StuckTenantsRun(Integer.parseInt(args[4]), args[0].equals("queue-key"));
		boolean isQueue = args[0].startsWith("queue");
		try (Cluster cluster = new Cluster(args[1]);
				KafkaProducer<byte[], byte[]> producer = cluster.producer();
				AutoCloseable arm = isQueue ? run.startQueue(args[1], args[2])
						: HealthyWaits.startParallel(
								args[0].endsWith("key") ? ProcessingOrder.KEY : ProcessingOrder.UNORDERED, 100_000,
								args[1], args[2], run::deliver)) {
			JsonMapper.shared()
				.writeValue(Path.of(args[3]),
						run.measure(producer, args[2], isQueue ? (ApplicationContext) arm : null));
		}
	}

	private AutoCloseable startQueue(String address, String topic) {
		return new SpringApplicationBuilder(Webhooks.class).web(WebApplicationType.NONE)
			.properties(Map.of("logging.config", "classpath:logback.xml", "spring.kafka.bootstrap-servers", address,
					"compared.topic", topic, "spring.kafka.consumer.auto-offset-reset", "earliest",
					"spring.kafka.consumer.value-deserializer", ByteArrayDeserializer.class.getName(),
					"kafka-queue.defaults.dispatch.tenant-header", "tenant", "kafka-queue.defaults.ordering",
					this.isOrdered ? "key" : "unordered"))
			.initializers((context) -> context.getBeanFactory().registerSingleton("run", this))
			.run();
	}

	private void deliver(ConsumerRecord<String, byte[]> event) {
		int number = ByteBuffer.wrap(event.value()).getInt();
		if (number >= 0) {
			this.waits.compareAndSet(number, 0, Math.max(1, System.currentTimeMillis() - event.timestamp()));
		}
		else if (event.key().startsWith("warm-up")) {
			this.warmUp.countDown();
		}
		else if (event.key().equals("restarted")) {
			this.restarted.countDown();
		}
		else if (!this.isRepaired && event.key().startsWith("down")) {
			throw new UncheckedIOException(new ConnectException("Connection refused"));
		}
		else {
			LockSupport.parkNanos(this.isRepaired ? 0 : TimeUnit.SECONDS.toNanos(2));
			this.flood.countDown();
		}
	}

	private Figures measure(KafkaProducer<byte[], byte[]> producer, String topic, @Nullable ApplicationContext queue)
			throws InterruptedException, JMException {
		for (int number = 0; number < WARM_UP_RECORDS; number++) {
			producer.send(StuckTenantsLoad.record(topic, "warm-up" + number, "warm-up" + number, -1));
		}
		Assert.state(this.warmUp.await(LONGEST_SECONDS, TimeUnit.SECONDS), "The arm has not started");
		long start = System.currentTimeMillis();
		StuckTenantsLoad.send(producer, topic, this.floodRate, start, this.isOrdered);
		Thread.sleep(5_000);
		long end = System.currentTimeMillis();
		int started = (int) IntStream.range(0, HEALTHY).filter((number) -> this.waits.get(number) > 0).count();
		long[] all = IntStream.range(0, HEALTHY)
			.mapToLong((number) -> (this.waits.get(number) > 0) ? this.waits.get(number)
					: end - start - 1_000L * number / StuckTenantsLoad.HEALTHY_RATE)
			.toArray();
		System.gc();
		long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
		long whileStuck = readBytes();
		boolean catchesUp = queue != null;
		long restartMillis = (queue != null) ? restart(queue, producer, topic) : 0;
		long beforeRepair = readBytes();
		long read = beforeRepair;
		this.isRepaired = true;
		long repaired = System.currentTimeMillis();
		while (catchesUp && !this.flood.await(100, TimeUnit.MILLISECONDS)) {
			Assert.state(System.currentTimeMillis() - repaired < 1_000 * LONGEST_SECONDS,
					"The tenants have not caught up");
			read = readBytes();
		}
		return new Figures(all, started, heap, whileStuck, read - beforeRepair,
				catchesUp ? System.currentTimeMillis() - repaired : 0, restartMillis);
	}

	/** Returns the time from a new start of the queue until a healthy record runs. */
	private long restart(ApplicationContext queue, KafkaProducer<byte[], byte[]> producer, String topic)
			throws InterruptedException {
		KafkaListenerEndpointRegistry containers = queue.getBean(KafkaListenerEndpointRegistry.class);
		containers.stop();
		producer.send(StuckTenantsLoad.record(topic, "restarted", "restarted", -1));
		long start = System.currentTimeMillis();
		containers.start();
		Assert.state(this.restarted.await(LONGEST_SECONDS, TimeUnit.SECONDS), "The queue has not continued");
		return System.currentTimeMillis() - start;
	}

	/** What all consumers have fetched. */
	private long readBytes() throws JMException {
		MBeanServer server = ManagementFactory.getPlatformMBeanServer();
		for (ObjectName consumer : server.queryNames(new ObjectName("kafka.consumer:type=consumer-metrics,client-id=*"),
				null)) {
			try {
				this.bytesRead.put(consumer.toString(),
						((Number) server.getAttribute(consumer, "incoming-byte-total")).longValue());
			}
			catch (InstanceNotFoundException | AttributeNotFoundException ex) {
				System.out.println(consumer + " has just closed, so its last reading counts");
			}
		}
		return this.bytesRead.values().stream().mapToLong(Long::longValue).sum();
	}

	/**
	 * What came of a run.
	 *
	 * @param waits milliseconds of each healthy record; until the end of the run if it
	 * has not started
	 * @param heapBytes in use after the flood
	 * @param readBytes fetched until then
	 * @param restartMillis from a new start of the queue until a healthy record ran
	 * @param catchUpBytes fetched after the repair, until the flood had run
	 */
	record Figures(long[] waits, int started, long heapBytes, long readBytes, long catchUpBytes, long catchUpMillis,
			long restartMillis) {

	}

	@EnableAutoConfiguration
	static class Webhooks {

		private final StuckTenantsRun run;

		Webhooks(StuckTenantsRun run) {
			this.run = run;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.topic}")
		void deliver(ConsumerRecord<String, byte[]> event) {
			this.run.deliver(event);
		}

	}

}
