package io.queuestarter.internal.spring.push;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpExchange;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.micrometer.core.instrument.MeterRegistry;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.function.ThrowingConsumer;

import io.queuestarter.internal.autoconfigure.push.PushQueues;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Queues change while they run, and spread over instances. */
@Tag("slow")
class ChangingQueuesTests {

	private static final String QUEUES = "kafka-queue.listeners.";

	private final HttpService service = new HttpService();

	private final Map<String, Object> file = new LinkedHashMap<>();

	@AfterEach
	void stop() {
		this.service.close();
	}

	@Test
	void queuesChangeUnderLoadOnTwoInstancesWithoutLossOrRepetition() {
		Map<String, String> topics = Stream.of("steady", "changing", "leaving", "coming")
			.collect(Collectors.toMap(Function.identity(), (id) -> Broker.newTopic(id, 2)));
		List.of("steady", "changing", "leaving").forEach((id) -> add(id, topics.get(id)));
		try (QueueApp first = start(); QueueApp second = start()) {
			List<QueueApp> apps = List.of(first, second);
			QueueApp.eventually()
				.until(() -> apps.stream()
					.flatMap((app) -> app.bean(Queues.class).all().stream())
					.allMatch((queue) -> sources(queue) == 1));
			Queue steady = first.queue("steady");
			int threads = threadsOf("leaving");
			this.service.answering((exchange) -> CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS)
				.execute(() -> ((ThrowingConsumer<HttpExchange>) HttpService.status(204)::handle).accept(exchange)));

			topics.values().forEach((topic) -> Broker.sendNumbers(topic, 2, 600));
			QueueApp.eventually().until(() -> !this.service.bodies("/changing").isEmpty());

			add("coming", topics.get("coming"));
			this.file.put(QUEUES + "changing.push.url", this.service.url() + "/changed");
			this.file.put(QUEUES + "changing.timeout", "20 sec");
			this.file.keySet().removeIf((key) -> key.contains("leaving"));
			apps.forEach((app) -> assertThat(replace(app))
				.isEqualTo(new PushQueues.Changes(List.of("coming"), List.of("changing"), List.of("leaving"))));
			Broker.sendNumbers(topics.get("changing"), 2, 10);

			Map.of("steady", 600, "changing", 610, "coming", 600)
				.forEach((id, count) -> RigService.patiently()
					.until(() -> Broker.committedSum(topics.get(id), topics.get(id)) == count));
			assertThat(this.service.bodies("/changing").size() + this.service.bodies("/changed").size()).isEqualTo(610);
			assertThat(this.service.bodies("/changed")).hasSizeGreaterThanOrEqualTo(10);
			assertThat(this.service.bodies("/steady")).hasSize(600);
			assertThat(first.queue("steady")).isSameAs(steady);
			assertThat(first.bean(QueuesHealth.class).components()).containsOnlyKeys("steady", "changing", "coming");
			assertThat(first.bean(MeterRegistry.class).getMeters())
				.noneMatch((meter) -> "leaving".equals(meter.getId().getTag("queue")));
			assertThat(threads).isPositive();
			QueueApp.eventually().until(() -> threadsOf("leaving") == 0);
			QueueApp.eventually()
				.until(() -> first.bean(Reports.class).of(first.queue("changing")).reports().size() == 2);
		}
	}

	@Test
	void badConfigurationChangesNothing() {
		String topic = Broker.newTopic("kept", 1);
		add("kept", topic);
		CircuitBreakerRegistry breakers = CircuitBreakerRegistry.ofDefaults();
		try (QueueApp app = app()
			.prepare((context) -> context.registerBean(CircuitBreakerRegistry.class, () -> breakers))
			.start()) {
			Queue kept = app.queue("kept");
			Map<String, Object> good = Map.copyOf(this.file);
			Map<String, String> faults = Map.of("other.timout", "Did you mean 'timeout'", "other.timeout", "'x'",
					"other.push.url", "schemes", "other.push.ssl-bundle", "'x'", "stray.group", "there is none",
					"other.retry.side-topic", "{topic}");

			faults.forEach((key, cause) -> {
				this.file.clear();
				this.file.putAll(good);
				add("other", "other");
				this.file.put(QUEUES + "kept.timeout", "5s");
				this.file.put(QUEUES + key, "x");
				assertThatThrownBy(() -> replace(app)).hasMessageContaining(cause);
			});
			this.file.clear();
			this.file.putAll(good);
			add("twin", topic);
			assertThatThrownBy(() -> replace(app)).hasMessageContaining("both consume");

			Broker.send(topic, null, "one");
			QueueApp.eventually().until(() -> this.service.bodies("/kept").size() == 1);
			assertThat(app.bean(Queues.class).all()).containsExactly(kept);
			assertThat(breakers.getAllCircuitBreakers()).extracting(CircuitBreaker::getName).containsExactly("kept");
		}
	}

	@Test
	@Variant(of = "SpreadAssignorTests#fourthInstanceTakesItsPartAndLittleElseMoves")
	void smallQueuesSpreadAndAFourthInstanceTakesItsPart() {
		int count = Effort.of(8, 24, 60);
		IntStream.range(0, count).forEach((number) -> add("small" + number, Broker.newTopic("small", 1)));
		// Each queue would create three more topics, which do not affect its place.
		this.file.put("kafka-queue.defaults.reports.topic", "none");
		this.file.put("kafka-queue.defaults.retry.side-topic", "none");
		this.file.put("kafka-queue.defaults.dlq.enabled", false);
		try (QueueApp first = startAs("app1"); QueueApp second = startAs("app2"); QueueApp third = startAs("app3")) {
			Map<String, QueueApp> before = awaitSpread(count, List.of(first, second, third));

			try (QueueApp fourth = startAs("app4")) {
				Map<String, QueueApp> after = awaitSpread(count, List.of(first, second, third, fourth));

				after.values().removeIf(fourth::equals);
				after.entrySet().removeAll(before.entrySet());
				assertThat(after).as("moved between the others").hasSizeLessThanOrEqualTo(count / 8);
			}
			Map<String, QueueApp> owners = awaitSpread(count, List.of(first, second, third));

			owners.values().removeIf((app) -> app != third);
			this.file.keySet().removeIf((key) -> owners.containsKey(key.split("\\.")[2]));
			List.of(first, second, third).forEach(this::replace);
			awaitSpread(count - owners.size(), List.of(first, second, third));
		}
	}

	@Test
	@Variant(of = "queuesChangeUnderLoadOnTwoInstancesWithoutLossOrRepetition")
	void instanceWithOnlyKafkasAssignorSharesTheGroupAndCanLeave() {
		String topic = Broker.newTopic("mixed", 2);
		add("mixed", topic);
		try (QueueApp upgraded = start()) {
			try (QueueApp old = app()
				.with("spring.kafka.consumer.properties.partition.assignment.strategy",
						CooperativeStickyAssignor.class.getName())
				.start()) {
				QueueApp.eventually()
					.until(() -> sources(old.queue("mixed")) == 1 && sources(upgraded.queue("mixed")) == 1);
				Broker.sendNumbers(topic, 2, 100);
			}
			Broker.sendNumbers(topic, 2, 100);

			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 200);
			assertThat(this.service.requests()).hasSize(200);
		}
	}

	private static Map<String, QueueApp> awaitSpread(int count, List<QueueApp> apps) {
		Map<String, QueueApp> owners = new HashMap<>();
		RigService.patiently().untilAsserted(() -> {
			owners.clear();
			apps.forEach((app) -> app.bean(Queues.class)
				.all()
				.stream()
				.filter((queue) -> sources(queue) > 0)
				.forEach((queue) -> owners.put(queue.id(), app)));
			assertThat(owners).hasSize(count);
			assertThat(apps).allSatisfy((app) -> assertThat(Collections.frequency(owners.values(), app))
				.isBetween(count / apps.size() / 2, (int) (1.3 * count / apps.size())));
		});
		return owners;
	}

	private static long sources(Queue queue) {
		return queue.partitions().stream().filter((view) -> queue.topics().consumes(view.partition().topic())).count();
	}

	private static int threadsOf(String queue) {
		return (int) Thread.getAllStackTraces()
			.keySet()
			.stream()
			.filter((thread) -> thread.getName().contains(queue))
			.count();
	}

	private void add(String id, String topic) {
		this.file.put(QUEUES + id + ".group", topic);
		this.file.put(QUEUES + id + ".push.topics", topic);
		this.file.put(QUEUES + id + ".push.url", this.service.url() + "/" + id);
		this.file.put(QUEUES + id + ".dispatch.max-in-flight", 20);
	}

	private QueueApp start() {
		return app().start();
	}

	/** The ids of the instances decide how many queues move, and are usually random. */
	private QueueApp startAs(String id) {
		return app().prepare((context) -> context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {

			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				if (bean instanceof QueueRuntime runtime) {
					ReflectionTestUtils.setField(runtime.spread(), "instance", id);
				}
				return bean;
			}

		})).start();
	}

	private QueueApp.Builder app() {
		QueueApp.Builder app = QueueApp.of(HttpPushTests.Nothing.class)
			.web()
			.with("spring.kafka.consumer.fetch-max-wait", "500ms")
			.with("spring.kafka.consumer.heartbeat-interval", "1s");
		this.file.forEach(app::with);
		return app;
	}

	private PushQueues.Changes replace(QueueApp app) {
		ConfigurableEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().addLast(new MapPropertySource("file", Map.copyOf(this.file)));
		return app.bean(PushQueues.class).replace(environment, () -> {
		});
	}

}
