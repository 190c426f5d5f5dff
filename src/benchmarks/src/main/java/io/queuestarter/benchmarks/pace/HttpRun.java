package io.queuestarter.benchmarks.pace;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Instances of a Spring Boot application that meet a backlog, and call one
 * {@link HttpService}.
 */
final class HttpRun implements AutoCloseable {

	static final int PARTITIONS = 20;

	private final Case setting;

	private final String topic;

	private final String bootstrap;

	private final HttpService service;

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	/** Processed records at the end of each second. */
	private final List<Long> processed = new ArrayList<>();

	private long calls;

	HttpRun(Case setting, String topic, String bootstrap) {
		this.setting = setting;
		this.topic = topic;
		this.bootstrap = bootstrap;
		this.service = new HttpService(setting.workers(), setting.millis());
		for (int count = 0; count < setting.instances(); count++) {
			this.instances.add(new SpringApplicationBuilder(Caller.class).web(WebApplicationType.NONE)
				.properties(Map.of("spring.kafka.bootstrap-servers", bootstrap, "spring.main.banner-mode", "off",
						"logging.level.root", "error", "topic", topic, "service", this.service.uri(), "client-timeout",
						setting.clientTimeout(), "kafka-queue.defaults.dispatch.adaptive.enabled", setting.isAdaptive(),
						"kafka-queue.defaults.shutdown.drain-timeout", "0s"))
				.run());
		}
	}

	private long sum(ToLongFunction<Queue> figure) {
		return this.instances.stream()
			.map((instance) -> instance.getBean(Queues.class).find("calls").orElseThrow())
			.mapToLong(figure)
			.sum();
	}

	boolean isAssigned() {
		return sum(
				(queue) -> (queue.partitions().size() == PARTITIONS / this.setting.instances()) ? 1 : 0) == this.setting
					.instances();
	}

	/** Sends the backlog, and counts until the time is over. */
	void run() throws InterruptedException {
		long start = System.nanoTime();
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, this.bootstrap), new StringSerializer(),
				new StringSerializer())) {
			for (int number = 0; number < 2 * this.setting.capacity() * this.setting.seconds(); number++) {
				producer.send(new ProducerRecord<>(this.topic, number % PARTITIONS, null, "trip"));
				// On a new partition, later writes may overtake the first.
				if (number == PARTITIONS - 1) {
					producer.flush();
				}
			}
		}
		for (int second = 1; second <= this.setting.seconds(); second++) {
			TimeUnit.NANOSECONDS.sleep(start + TimeUnit.SECONDS.toNanos(second) - System.nanoTime());
			this.processed.add(sum((queue) -> queue.outcomes().acknowledgedCount()));
		}
		this.calls = this.service.calls();
	}

	/** Processed records between two seconds, as a share of the service's capacity. */
	double share(int from, int to) {
		long before = (from > 0) ? this.processed.get(from - 1) : 0;
		return (this.processed.get(to - 1) - before) / (this.setting.capacity() * (to - from));
	}

	String row() {
		return "| %s | %d | %.2f | %,d | %d |".formatted(this.setting.name(), this.setting.instances(),
				share(0, this.setting.seconds()),
				Math.max(0, this.calls - this.processed.get(this.processed.size() - 1)),
				sum((queue) -> queue.copyWriter().counts().published()));
	}

	Case setting() {
		return this.setting;
	}

	@Override
	public void close() {
		this.instances.parallelStream().forEach(ConfigurableApplicationContext::close);
		this.service.close();
	}

	/**
	 * A service and its callers.
	 *
	 * @param name name in tables and charts
	 * @param workers number of calls that the service processes at the same time
	 * @param millis time of a call
	 * @param clientTimeout time after which the handler's client gives up
	 * @param isAdaptive whether the limit is adaptive
	 * @param instances number of instances
	 * @param seconds how long it runs
	 */
	record Case(String name, int workers, int millis, Duration clientTimeout, boolean isAdaptive, int instances,
			int seconds) {

		/** Records per second that the service, or the default limit, allows. */
		double capacity() {
			return Math.min(this.workers, Instance.MAX_IN_FLIGHT * this.instances) * 1000.0 / this.millis;
		}

	}

	/** The application. */
	@EnableAutoConfiguration
	static class Caller {

		private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

		private final HttpRequest request;

		Caller(@Value("${service}") URI service, @Value("${client-timeout}") Duration timeout) {
			this.request = HttpRequest.newBuilder(service).timeout(timeout).POST(BodyPublishers.noBody()).build();
		}

		@QueueListener(id = "calls", topics = "${topic}", groupId = "${topic}")
		void call(String trip) throws IOException, InterruptedException {
			this.client.send(this.request, BodyHandlers.discarding());
		}

	}

}
