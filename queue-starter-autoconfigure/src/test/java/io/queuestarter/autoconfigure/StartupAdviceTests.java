package io.queuestarter.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Async;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

import io.queuestarter.QueueListener;
import io.queuestarter.SuspendHandler;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What startup says if queues would surprise an application, and that its advice applies.
 */
class StartupAdviceTests {

	private static final String NO_BREAK = Character.toString(0xA0);

	/** No queue starts. */
	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, Stopped.class);

	@Test
	void asyncExecutorIsNamed() {
		ApplicationContextRunner async = this.runner.withBean(Single.class);

		assertThat(warnings(async)).contains("up to 250 at once", "set maxInFlight");
		assertThat(warnings(async.withPropertyValues("kafka-queue.listeners.single.dispatch.max-in-flight=1")))
			.doesNotContain("@Async");
	}

	@Test
	void parametersThatDoNotDoWhatTheySayAreNamed() {
		assertThat(warnings(this.runner.withBean(Doubtful.class))).contains("Doubtful.key takes its payload twice");
	}

	@Test
	void urlThatEndsWithANoBreakSpaceIsRefused() {
		withFile("kafka-queue.listeners.pushed.push.url", "http://localhost:1/trips" + NO_BREAK)
			.withPropertyValues("kafka-queue.listeners.pushed.push.topics=fares",
					"kafka-queue.listeners.pushed.group=pushed")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("ends with a no-break space"));
	}

	@Test
	void indentationWithNoBreakSpacesIsNamed() {
		assertThat(warnings(withFile(NO_BREAK + NO_BREAK + "timeout", "5s"))).contains("U+00A0 (no-break space)");
	}

	@ParameterizedTest
	@CsvSource({ "true,of queue method Billing.charge", "no,Use true for a method" })
	void batchMustFitTheMethod(String batch, String advice) {
		withFile("batch", batch).run((context) -> assertThat(context).getFailure().hasStackTraceContaining(advice));
	}

	@ParameterizedTest
	@ValueSource(classes = { Subscribing.class, SubscribingLater.class })
	void workWhoseFailureNobodyLearnsIsRefused(Class<?> handler) {
		this.runner.withBean(handler)
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining("Disposable, which a queue cannot await"));
	}

	@Test
	void suspendFunctionNamesItsMissingLibrary() {
		this.runner.withClassLoader(new FilteredClassLoader("kotlinx.coroutines.reactor"))
			.withBean(SuspendHandler.class)
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining("Add the dependency org.jetbrains.kotlinx:kotlinx-coroutines-reactor."));
	}

	@Test
	void jacksonsOwnSettingAllowsFractionsAndTrailingText() {
		this.runner
			.withPropertyValues("spring.jackson.deserialization.ACCEPT_FLOAT_AS_INT=true",
					"spring.jackson.deserialization.fail-on-trailing-tokens=false")
			.run((context) -> assertThat(context.getBean(JsonPayloads.class)
				.readStrictly("[87.5] []".getBytes(StandardCharsets.UTF_8), int[].class)).isEqualTo(new int[] { 87 }));
	}

	private ApplicationContextRunner withFile(String key, String value) {
		return this.runner.withBean(Billing.class)
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new OriginTrackedMapPropertySource("file", Map.of(key, value))));
	}

	private static String warnings(ApplicationContextRunner application) {
		try (LogLines lines = LogLines.of("io.queuestarter", Level.WARN)) {
			application.run((context) -> assertThat(context).hasNotFailed());
			return String.join("\n", lines.texts(Level.WARN));
		}
	}

	static class Stopped implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (bean instanceof QueueListenerContainerFactory factory) {
				factory.setAutoStartup(false);
			}
			return bean;
		}

	}

	static class Billing {

		@QueueListener(id = "billing", topics = "trips", groupId = "${group:billing}", batch = "${batch:}")
		void charge(String trip) {
		}

	}

	static class Doubtful {

		@QueueListener(topics = "trips", groupId = "key")
		void key(Map<String, String> trip, String key) {
		}

	}

	static class Single {

		@Async("single")
		@QueueListener(id = "single", topics = "trips", groupId = "single")
		void charge(String trip) {
		}

	}

	static class Subscribing {

		@QueueListener(topics = "trips", groupId = "billing")
		Disposable charge(String trip) {
			return Mono.just(trip).subscribe();
		}

	}

	static class SubscribingLater {

		@QueueListener(topics = "trips", groupId = "billing")
		CompletableFuture<Disposable> charge(String trip) {
			return CompletableFuture.supplyAsync(Mono.just(trip)::subscribe);
		}

	}

}
