package io.queuestarter.benchmarks.compare;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import javax.management.Attribute;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

import org.slf4j.LoggerFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import tools.jackson.databind.json.JsonMapper;

/**
 * The process of one application in the {@link StartLoad}.
 */
public final class StartRun {

	private StartRun() {
	}

	/**
	 * Starts the listeners, and writes the figures to a file.
	 * @param args address of the broker, number of listeners, whether they are adopted,
	 * seconds to watch them idle, and the file
	 * @throws InterruptedException if the process is asked to end
	 * @throws JMException if the meters of Kafka's clients cannot be read
	 */
	public static void main(String[] args) throws InterruptedException, JMException {
		Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
			LoggerFactory.getLogger(StartRun.class).error("The run failed", error);
			Runtime.getRuntime().halt(1);
		});
		System.setProperty("logging.config", "classpath:logback.xml");
		int listeners = Integer.parseInt(args[1]);
		CountDownLatch first = new CountDownLatch(listeners);
		new SpringApplicationBuilder(App.class).web(WebApplicationType.NONE)
			.properties(Map.of("spring.kafka.bootstrap-servers", args[0], "spring.kafka.consumer.auto-offset-reset",
					"earliest"))
			.properties(Boolean.parseBoolean(args[2]) ? "kafka-queue.adopt=*" : "kafka-queue.enabled=false")
			.initializers((context) -> IntStream.range(0, listeners)
				.forEach((number) -> ((GenericApplicationContext) context).registerBean("listener" + number,
						Listener.class, () -> new Listener(topic(args[2], listeners, number), first))))
			.run();
		if (!first.await(5, TimeUnit.MINUTES)) {
			System.exit(1);
		}
		double start = ManagementFactory.getRuntimeMXBean().getUptime() / 1_000.0;
		int seconds = Integer.parseInt(args[3]);
		// Until then, the compiler and the first checks are still at work.
		TimeUnit.SECONDS.sleep(seconds);
		double requestsBefore = requests();
		Duration before = processorTime();
		TimeUnit.SECONDS.sleep(seconds);
		double idle = processorTime().minus(before).toMillis() / 10.0 / Math.max(1, seconds);
		double requests = (requests() - requestsBefore) / listeners / Math.max(1, seconds);
		System.gc();
		JsonMapper.shared()
			.writeValue(Path.of(args[4]),
					new Figures(start, idle, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20,
							ManagementFactory.getThreadMXBean().getThreadCount(), requests));
		System.exit(0);
	}

	/** Also the id and the group of its listener. */
	static String topic(String isAdopted, int listeners, int number) {
		return "start-" + isAdopted + "-" + listeners + "-" + number;
	}

	/** The number of requests of all open Kafka clients. */
	private static double requests() throws JMException {
		MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
		double sum = 0;
		for (String client : List.of("consumer", "producer", "admin-client")) {
			for (ObjectName name : beans.queryNames(new ObjectName("kafka.*:type=" + client + "-metrics,*"), null)) {
				// A client that is just being created has no such attribute yet.
				for (Attribute total : beans.getAttributes(name, new String[] { "request-total" }).asList()) {
					sum += (Double) total.getValue();
				}
			}
		}
		return sum;
	}

	private static Duration processorTime() {
		return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
	}

	/**
	 * What came of a run.
	 *
	 * @param startSeconds from the start of the JVM until each listener has had a record
	 * @param idlePercent use of one processor without records
	 * @param heapMegabytes live heap at the end
	 * @param threads threads at the end
	 * @param requests requests to the broker without records, for each listener and
	 * second
	 */
	record Figures(double startSeconds, double idlePercent, long heapMegabytes, int threads, double requests) {
	}

	@EnableAutoConfiguration
	static class App {

	}

	/**
	 * A listener that gets one record.
	 *
	 * @param topic its topic
	 * @param first counts the record
	 */
	public record Listener(String topic, CountDownLatch first) {

		@KafkaListener(id = "#{__listener.topic()}", topics = "#{__listener.topic()}")
		void handle(String value) {
			this.first.countDown();
		}

	}

}
