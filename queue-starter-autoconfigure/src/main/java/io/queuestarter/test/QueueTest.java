package io.queuestarter.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AliasFor;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.TestPropertySource;

/**
 * Starts the application with an embedded broker and short intervals. The test sends
 * records with an autowired {@link QueueTester} and waits for what happens to them.
 * <p>
 * Needs {@code spring-boot-starter-test} and {@code spring-kafka-test}. Attempts are not
 * observed as {@code kafka.queue.process} in such a test.
 *
 * @since 0.1.0
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@SpringBootTest
@EmbeddedKafka(partitions = 1, bootstrapServersProperty = "spring.kafka.bootstrap-servers",
		brokerProperties = { "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=1" })
@TestPropertySource(properties = { "spring.kafka.consumer.auto-offset-reset=earliest",
		"spring.kafka.consumer.fetch-max-wait=50ms", "spring.kafka.consumer.properties.metadata.max.age.ms=1000",
		"kafka-queue.defaults.ledger.commit-interval=50ms", "kafka-queue.defaults.retry.initial-interval=10ms",
		"logging.group.queue-test-broker=kafka,state.change.logger,org.apache.kafka,org.apache.zookeeper",
		"logging.level.queue-test-broker=warn" })
@ContextCustomizerFactories(KafkaShutdownHooks.class)
@Import(QueueTester.Configuration.class)
public @interface QueueTest {

	/**
	 * Properties of the application, each {@code name=value}.
	 * @return the properties
	 */
	@AliasFor(annotation = SpringBootTest.class, attribute = "properties")
	String[] properties() default {};

	/**
	 * Classes to load in place of the application.
	 * @return the classes, the {@code @SpringBootApplication} by default
	 */
	@AliasFor(annotation = SpringBootTest.class, attribute = "classes")
	Class<?>[] classes() default {};

}
