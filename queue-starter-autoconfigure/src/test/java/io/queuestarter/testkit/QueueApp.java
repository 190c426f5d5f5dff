package io.queuestarter.testkit;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import ch.qos.logback.classic.Level;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Assumptions;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.observe.QueueHealth;
import io.queuestarter.internal.view.observe.QueuesHealth;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A Spring Boot application of a test, connected to the embedded broker.
 */
public final class QueueApp implements AutoCloseable {

	private static final Pattern CLASSIC_SETTINGS = Pattern
		.compile("session.timeout|heartbeat.interval|assignment.strategy|group.protocol");

	private final ConfigurableApplicationContext context;

	private QueueApp(ConfigurableApplicationContext context) {
		this.context = context;
	}

	/** Begins an application of the given beans. Its queues have their defaults. */
	public static Builder of(Class<?>... beans) {
		return new Builder(List.of(beans));
	}

	/** With the consumer protocol, the broker chooses the assignor. */
	public static String defaultAssignor() {
		return "consumer".equals(System.getProperty("test.protocol")) ? "uniform" : "cooperative-sticky";
	}

	/** A bean. */
	public <T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	/** What was logged since the start; see {@link Builder#logging}. */
	public LogLines log() {
		return bean(LogLines.class);
	}

	/** The application context. */
	public ConfigurableApplicationContext context() {
		return this.context;
	}

	/** A queue by its id. */
	public Queue queue(String id) {
		return bean(Queues.class).find(id).orElseThrow();
	}

	/** Health of a queue. */
	public QueueHealth health(String queue) {
		assertThat(bean(QueuesHealth.class).components()).containsValue(queue);
		return bean(QueuesHealth.class).of(queue);
	}

	/**
	 * Awaits with the limit that all broker tests use. A long wait asks less often,
	 * because many conditions are requests to the broker.
	 */
	public static ConditionFactory eventually() {
		return Awaitility.await()
			.atMost(java.time.Duration.ofSeconds(Effort.of(30, 150)))
			.pollInterval((count, last) -> java.time.Duration.ofMillis((count < 25) ? 20 : 100));
	}

	@Override
	public void close() {
		this.context.close();
	}

	/** Collects what an application is made of. */
	public static final class Builder {

		private final List<Class<?>> beans;

		private final Map<String, Object> properties = new LinkedHashMap<>();

		private WebApplicationType web = WebApplicationType.NONE;

		private final List<Consumer<GenericApplicationContext>> preparations = new ArrayList<>();

		Builder(List<Class<?>> beans) {
			this.beans = new ArrayList<>(beans);
			// A consumer that closes waits for its last fetch.
			with("spring.kafka.consumer.fetch-max-wait", "100ms");
			with("spring.main.banner-mode", "off");
			// The tests have no configuration file, so searching each jar for one is a
			// waste.
			with("spring.config.location", "optional:file:none.properties");
		}

		/** Sets a property. */
		public Builder with(String name, Object value) {
			this.properties.put(name, value);
			return this;
		}

		/** Prepares the context, for instance with beans that the test makes. */
		public Builder prepare(Consumer<GenericApplicationContext> preparation) {
			this.preparations.add(preparation);
			return this;
		}

		/** Listens to a logger from before the first record. */
		public Builder logging(String logger, Level level) {
			return prepare((context) -> {
				LogLines lines = LogLines.of(logger, level);
				context.registerBean(LogLines.class, () -> lines);
			});
		}

		/** Has it answer at a free port, without anybody asking who is there. */
		public Builder web() {
			return secured().with("spring.autoconfigure.exclude",
					UnusedConfigurations.EXTRAS + "," + UnusedConfigurations.SECURITY);
		}

		/**
		 * Serves HTTP at a free port, with all of Spring Boot's auto-configuration except
		 * security. It takes twice as long to start as with {@link #web()}.
		 */
		public Builder completeWeb() {
			return secured().with("spring.autoconfigure.exclude", UnusedConfigurations.SECURITY);
		}

		/** Has it answer at a free port, to those whom Spring Security lets in. */
		public Builder secured() {
			this.web = WebApplicationType.SERVLET;
			with("spring.autoconfigure.exclude", UnusedConfigurations.EXTRAS);
			return with("server.port", "0").with("server.address", "localhost");
		}

		/** Starts the application. */
		public QueueApp start() {
			String protocol = System.getProperty("test.protocol");
			// A test that tunes the classic protocol is about that protocol.
			if (protocol != null && !CLASSIC_SETTINGS.matcher(this.properties.toString()).find()) {
				this.properties.putIfAbsent("spring.kafka.consumer.properties.group.protocol", protocol);
			}
			boolean isEmbedded = !this.properties.containsKey("spring.kafka.bootstrap-servers");
			if (isEmbedded) {
				with("spring.kafka.bootstrap-servers", Broker.bootstrap());
			}
			if (isEmbedded
					&& "consumer".equals(this.properties.get("spring.kafka.consumer.properties.group.protocol"))) {
				Assumptions.assumeTrue(Broker.hasConsumerProtocol(), "The broker has no group.protocol=consumer");
			}
			if ("reactive".equals(this.properties.get("spring.main.web-application-type"))) {
				ReactorThreads.useClassLoaderOfTests();
			}
			this.beans.add(0, (this.web == WebApplicationType.NONE) ? Plain.class : Web.class);
			SpringApplicationBuilder application = new SpringApplicationBuilder(this.beans.toArray(new Class<?>[0]));
			application.contextFactory(SpringCaches::newContext);
			return new QueueApp(application.web(this.web).properties(this.properties).initializers((created) -> {
				this.preparations.forEach((preparation) -> preparation.accept((GenericApplicationContext) created));
				SpringCaches.shareClassFiles((GenericApplicationContext) created);
			}).run());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Web {

	}

	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	static class Plain {

	}

}
