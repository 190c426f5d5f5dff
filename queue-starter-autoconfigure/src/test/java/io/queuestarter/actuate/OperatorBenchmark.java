package io.queuestarter.actuate;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

import javax.management.MBeanServer;
import javax.management.ObjectName;

import com.microsoft.playwright.Page;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.annotation.KafkaListener;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures what the operator's side costs. It is here for the browser, and is no test:
 * <code>mvn -pl queue-starter-autoconfigure test -Dtest=OperatorBenchmark</code>. The
 * figures are in {@code target/operator.txt}.
 */
class OperatorBenchmark extends BrowserVisits {

	private static final Duration WARM_UP = Duration.ofSeconds(20);

	/** A multiple of the intervals of all background checks. */
	private static final Duration WATCH = Duration.ofSeconds(60);

	private static final int QUEUES = 100;

	private static final int LETTERS = 1_000_000;

	@Test
	void idleRequests() throws Exception {
		String topic = Broker.newTopic("idle", 4);
		Map<String, Long> broker = requests();
		Map<String, Long> plain = requestsOf(Plain.class, topic, broker);
		Map<String, Long> queue = requestsOf(Charges.class, topic, broker);

		assertThat(queue).as("reports").containsKey("Produce");
		LoggerFactory.getLogger(OperatorBenchmark.class).info("Plain listener: {}; queue: {}", plain, queue);
		print("requests in a minute without records, 4 partitions on one broker",
				"%d, and %d for a `@KafkaListener`: %.2f times as many".formatted(sum(queue), sum(plain),
						(double) sum(queue) / sum(plain)));
	}

	private static Map<String, Long> requestsOf(Class<?> listener, String topic, Map<String, Long> broker)
			throws Exception {
		try (QueueApp app = QueueApp.of(listener)
			.with("topic", topic)
			.with("spring.kafka.consumer.fetch-max-wait", "500ms")
			.start()) {
			Thread.sleep(WARM_UP.toMillis());
			Map<String, Long> requests = requests();
			// The broker also sends requests to its controller.
			requests.replaceAll((name, count) -> count - broker.getOrDefault(name, 0L));
			requests.entrySet().removeIf((kind) -> kind.getValue() <= 0 || kind.getKey().startsWith("Broker"));
			return requests;
		}
	}

	/** Requests that the broker gets while it is watched, by kind. */
	private static Map<String, Long> requests() throws Exception {
		Map<String, Long> before = counts();
		Thread.sleep(WATCH.toMillis());
		Map<String, Long> after = counts();
		after.replaceAll((name, count) -> count - before.getOrDefault(name, 0L));
		return after;
	}

	private static Map<String, Long> counts() throws Exception {
		MBeanServer server = ManagementFactory.getPlatformMBeanServer();
		Map<String, Long> counts = new TreeMap<>();
		for (ObjectName meter : server
			.queryNames(new ObjectName("kafka.network:type=RequestMetrics,name=RequestsPerSec,*"), null)) {
			counts.merge(meter.getKeyProperty("request"), (Long) server.getAttribute(meter, "Count"), Long::sum);
		}
		// It also counts as FetchConsumer.
		counts.remove("Fetch");
		return counts;
	}

	private static long sum(Map<String, Long> requests) {
		return requests.values().stream().mapToLong(Long::longValue).sum();
	}

	@Test
	void overviewOfAHundredQueues() throws IOException {
		List<String> topics = IntStream.range(0, QUEUES).mapToObj((number) -> Broker.newTopic("queue", 3)).toList();
		try (QueueApp first = instance(topics); QueueApp second = instance(topics); QueueApp third = instance(topics)) {
			// The other two have read no report when the page asks them.
			RigService.patiently()
				.atMost(Duration.ofMinutes(5))
				.until(() -> Http.actuator(first)
					.get("queues")
					.json()
					.get("queues")
					.valueStream()
					.allMatch((queue) -> queue.at("/all/instances").asInt() == 3
							&& queue.at("/all/complete").asBoolean()));
			List<Long> millis = new ArrayList<>();
			for (QueueApp app : List.of(second, third, second, third, second, third)) {

				visit(app, "", null, (page) -> millis.add(millisUntil(page, ".is-good", QUEUES)));
			}
			print("overview of " + QUEUES + " queues on 3 instances, with an empty browser cache", millis);
		}
	}

	@Test
	void newestOfAMillionDeadLetters() throws IOException {
		String topic = Broker.newTopic("letters", 8);
		try (QueueApp first = Checkout.app(topic).with("spring.kafka.producer.compression-type", "lz4").start();
				QueueApp second = Checkout.app(topic).with("spring.kafka.producer.compression-type", "lz4").start()) {
			Broker.sendAll(IntStream.range(0, LETTERS)
				.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes("order-" + number),
						Broker.bytes("bad " + number))));
			RigService.patiently()
				.atMost(Duration.ofMinutes(10))
				.until(() -> Broker.committedSum(topic, topic) == LETTERS);
			List<Long> millis = new ArrayList<>();
			for (QueueApp app : List.of(first, second, first, second, first, second)) {
				String port = app.context().getEnvironment().getProperty("local.server.port");
				visit("http://localhost:" + port + "/actuator/queueui/index.html#/letters/" + Charges.ID, null,
						(page) -> millis.add(millisUntil(page, "[aria-label='Dead letters'] tbody tr", 20)));
			}
			print("newest page of 1,000,000 dead letters in 8 partitions, with an empty browser cache", millis);
		}
	}

	/** Counts from the start of the navigation, without that of the browser's tab. */
	private static long millisUntil(Page page, String selector, int count) {
		page.locator(selector).nth(count - 1).waitFor();
		long millis = ((Number) page.evaluate("performance.now()")).longValue();
		LoggerFactory.getLogger(OperatorBenchmark.class)
			.info("Loaded in {} ms: {}", millis, page.evaluate(
					"performance.getEntriesByType('resource').map((each) => each.name.split('/').pop() + ' ' + Math.round(each.startTime) + '-' + Math.round(each.responseEnd))"));
		return millis;
	}

	private static void print(String measured, List<Long> millis) throws IOException {
		assertThat(millis).hasSize(6);
		Collections.sort(millis);
		print(measured, "median %.1f s; %.1f to %.1f s in six looks".formatted((millis.get(2) + millis.get(3)) / 2e3,
				millis.get(0) / 1e3, millis.get(5) / 1e3));
	}

	private static QueueApp instance(List<String> topics) {
		return Checkout.exposed(QueueApp.of())
			.with("spring.kafka.consumer.fetch-max-wait", "500ms")
			.with("spring.kafka.consumer.heartbeat-interval", "3s")
			.prepare((context) -> topics
				.forEach((topic) -> context.registerBean(topic, Many.class, () -> new Many(topic))))
			.start();
	}

	private static void print(String measured, String result) throws IOException {
		Files.writeString(Path.of("target", "operator.txt"), "| " + measured + " | " + result + " |\n",
				StandardOpenOption.CREATE, StandardOpenOption.APPEND);
	}

	static class Plain {

		@KafkaListener(topics = "${topic}", groupId = "${topic}-plain")
		void charge(String value) {
			throw new IllegalStateException("The topic is empty");
		}

	}

	public record Many(String name) {

		@QueueListener(id = "#{__listener.name}", topics = "#{__listener.name}", groupId = "#{__listener.name}")
		void charge(String value) {
			throw new IllegalStateException("The topic is empty");
		}

	}

}
