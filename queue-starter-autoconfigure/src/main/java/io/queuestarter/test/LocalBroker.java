package io.queuestarter.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Import;

/**
 * Runs the application on a broker in its own process, for development without Docker.
 * Put it on a class in {@code src/test}, and run {@code mvn spring-boot:test-run}:
 *
 * <pre class="code">
 * &#064;LocalBroker
 * public class LocalBilling {
 *     public static void main(String[] args) {
 *         SpringApplication.from(BillingApplication::main).with(LocalBilling.class).run(args);
 *     }
 * }</pre>
 *
 * The broker replaces the one in the application's properties, and forgets its records at
 * the end. Startup fails if the annotated class is not test code. Needs
 * {@code spring-kafka-test}.
 *
 * @since 0.1.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Import(LocalBrokerRegistrar.class)
public @interface LocalBroker {

	/**
	 * Number of partitions of each topic. Topics are created when they are first used.
	 * @return the number
	 */
	int partitions() default 1;

}
