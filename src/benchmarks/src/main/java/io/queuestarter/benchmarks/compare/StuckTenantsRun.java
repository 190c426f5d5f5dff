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
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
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

	private volatile boolean isRepaired;

	private StuckTenantsRun(int floodRate) {
		this.floodRate = floodRate;
		this.flood = new CountDownLatch(floodRate * StuckTenantsLoad.FLOOD_SECONDS);
	}

	/**
	 * Runs an arm, and writes its figures to a file.
	 * @param args the arm, the broker's address, the topic, the file and the flood's rate
	 * @throws Exception if the run fails
	 */
	public static void main(String[] args) throws Exception {
		StuckTenantsRun run = new StuckTenantsRun(Integer.parseInt(args[4]));
		boolean isQueue = args[0].equals("queue");
		try (Cluster cluster = new Cluster(args[1]);
				KafkaProducer<byte[], byte[]> producer = cluster.producer();
				AutoCloseable arm = isQueue ? run.startQueue(args[1], args[2])
						: HealthyWaits.startParallel(
								args[0].endsWith("key") ? ProcessingOrder.KEY : ProcessingOrder.UNORDERED, 100_000,
								args[1], args[2], run::deliver)) {
			JsonMapper.shared().writeValue(Path.of(args[3]), run.measure(producer, args[2], isQueue));
		}
	}

	private AutoCloseable startQueue(String address, String topic) {
		return new SpringApplicationBuilder(Webhooks.class).web(WebApplicationType.NONE)
			.properties(Map.of("logging.config", "classpath:logback.xml", "spring.kafka.bootstrap-servers", address,
					"compared.topic", topic, "spring.kafka.consumer.auto-offset-reset", "earliest",
					"spring.kafka.consumer.value-deserializer", ByteArrayDeserializer.class.getName(),
					"kafka-queue.defaults.dispatch.tenant-header", "tenant"))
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
		else if (!this.isRepaired && event.key().startsWith("down")) {
			throw new UncheckedIOException(new ConnectException("Connection refused"));
		}
		else {
			LockSupport.parkNanos(this.isRepaired ? 0 : TimeUnit.SECONDS.toNanos(2));
			this.flood.countDown();
		}
	}

	private Figures measure(KafkaProducer<byte[], byte[]> producer, String topic, boolean catchesUp)
			throws InterruptedException, JMException {
		for (int number = 0; number < WARM_UP_RECORDS; number++) {
			producer.send(StuckTenantsLoad.record(topic, "warm-up" + number, -1));
		}
		Assert.state(this.warmUp.await(LONGEST_SECONDS, TimeUnit.SECONDS), "The arm has not started");
		long start = System.currentTimeMillis();
		StuckTenantsLoad.send(producer, topic, this.floodRate, start);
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
		long read = whileStuck;
		this.isRepaired = true;
		long repaired = System.currentTimeMillis();
		while (catchesUp && !this.flood.await(100, TimeUnit.MILLISECONDS)) {
			Assert.state(System.currentTimeMillis() - repaired < 1_000 * LONGEST_SECONDS,
					"The tenants have not caught up");
			read = readBytes();
		}
		return new Figures(all, started, heap, whileStuck, read - whileStuck,
				catchesUp ? System.currentTimeMillis() - repaired : 0);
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
	 * @param catchUpBytes fetched after the repair, until the flood had run
	 */
	record Figures(long[] waits, int started, long heapBytes, long readBytes, long catchUpBytes, long catchUpMillis) {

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
