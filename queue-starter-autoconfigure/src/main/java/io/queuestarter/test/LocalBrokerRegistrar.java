package io.queuestarter.test;

import java.security.CodeSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;

/**
 * Starts the embedded broker of {@link LocalBroker}, and points the application's Kafka
 * properties at it. The broker starts before any bean is created, and stops after all
 * beans are destroyed.
 */
final class LocalBrokerRegistrar implements ImportBeanDefinitionRegistrar {

	private static final Logger LOGGER = LoggerFactory.getLogger(LocalBroker.class);

	private static final String NAME = "queueLocalBroker";

	/** Where Maven, Gradle, IntelliJ and Eclipse put compiled tests. Never a jar. */
	private static final Pattern TEST_CODE = Pattern
		.compile("file:.*/(test-classes|classes/\\w+/\\w*[tT]est|out/test/[^/]+|bin/test)/");

	/**
	 * The broker's loggers. They default to WARN, because their output would hide that of
	 * the application.
	 */
	private static final List<String> LOGGERS = List.of("kafka", "state.change.logger", "org.apache.kafka");

	private final ConfigurableEnvironment environment;

	private final ClassLoader loader;

	LocalBrokerRegistrar(Environment environment, ClassLoader loader) {
		this.environment = (ConfigurableEnvironment) environment;
		this.loader = loader;
	}

	@Override
	public void registerBeanDefinitions(AnnotationMetadata annotated, BeanDefinitionRegistry registry) {
		requireTestCode(ClassUtils.resolveClassName(annotated.getClassName(), this.loader));
		if (!ClassUtils.isPresent("org.springframework.kafka.test.EmbeddedKafkaBroker", this.loader)) {
			throw new QueueConfigurationException("@LocalBroker has no embedded broker.",
					"Add the dependency org.springframework.kafka:spring-kafka-test in test scope.");
		}
		DefaultListableBeanFactory beans = (DefaultListableBeanFactory) registry;
		if (!beans.containsSingleton(NAME)) {
			LOGGERS.stream()
				.filter((name) -> !this.environment.containsProperty("logging.level." + name))
				.forEach((name) -> LoggingSystem.get(this.loader).setLogLevel(name, LogLevel.WARN));
			LOGGER.info("Starting a local broker");
			connectTo(Embedded.start(annotated.getAnnotations().get(LocalBroker.class).getInt("partitions"), beans));
		}
	}

	static void requireTestCode(Class<?> type) {
		CodeSource source = type.getProtectionDomain().getCodeSource();
		String location = String.valueOf((source != null) ? source.getLocation() : null);
		if (!TEST_CODE.matcher(location).matches()) {
			throw new QueueConfigurationException(
					type.getName() + " has @LocalBroker, but comes from " + location
							+ ". In production, that broker would lose all records.",
					"Move the class to src/test, and run it with 'mvn spring-boot:test-run'.");
		}
	}

	/**
	 * Overrides address and security protocol for each kind of client, because each may
	 * have its own settings.
	 */
	private void connectTo(String address) {
		Map<String, Object> properties = new HashMap<>();
		for (String client : List.of("", "consumer.", "producer.", "admin.", "streams.")) {
			String prefix = "spring.kafka." + client;
			properties.put(prefix + "bootstrap-servers", address);
			properties.put(prefix + "security.protocol", "PLAINTEXT");
			properties.put(prefix + "properties.bootstrap.servers", address);
			properties.put(prefix + "properties.security.protocol", "PLAINTEXT");
		}
		this.environment.getPropertySources().addFirst(new MapPropertySource(NAME, properties));
		LOGGER.info("The local broker listens on {}; its records are deleted when the application stops", address);
	}

	/** Loaded only if the broker is on the classpath. */
	private static final class Embedded {

		static String start(int partitions, DefaultListableBeanFactory beans) {
			EmbeddedKafkaBroker broker = new EmbeddedKafkaKraftBroker(1, partitions)
				.brokerProperties(Map.of("group.initial.rebalance.delay.ms", "0", "offsets.topic.num.partitions", "1",
						"transaction.state.log.num.partitions", "1", "transaction.state.log.replication.factor", "1",
						"transaction.state.log.min.isr", "1"));
			KafkaShutdownHooks.postpone();
			broker.afterPropertiesSet();
			beans.registerSingleton(NAME, broker);
			beans.registerDisposableBean(NAME, broker);
			return broker.getBrokersAsString();
		}

	}

}
