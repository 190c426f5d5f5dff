package io.queuestarter.internal.engine.failure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.SynchronousQueue;
import java.util.stream.Stream;

import io.github.resilience4j.ratelimiter.RateLimiter;
import io.github.resilience4j.ratelimiter.RateLimiterConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.util.Assert;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The real refusals of libraries cost no attempt.
 */
class BusyResourcesTests {

	private static final Handler HANDLER = new Handler();

	private static final QueueSimulator QUEUES = QueueSimulator.of(HANDLER);

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	static Stream<Named<Runnable>> refusals() {
		ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
		executor.initialize();
		executor.shutdown();
		Scheduler scheduler = Schedulers.newBoundedElastic(1, 1, "closed");
		scheduler.dispose();
		GenericApplicationContext context = new GenericApplicationContext();
		context.refresh();
		context.close();
		RateLimiter limiter = RateLimiter.of("spent",
				RateLimiterConfig.custom()
					.limitRefreshPeriod(Duration.ofDays(1))
					.timeoutDuration(Duration.ZERO)
					.build());
		limiter.drainPermissions();
		Sinks.One<String> sink = Sinks.one();
		sink.tryEmitEmpty();
		return Stream.of(Named.of("JDK executor", () -> executor.getThreadPoolExecutor().execute(Thread::yield)),
				Named.of("JDK queue", () -> new SynchronousQueue<String>().add("trip")),
				Named.of("Spring executor", () -> executor.execute(Thread::yield)),
				Named.of("Spring context", () -> context.getBean("billing")),
				Named.of("Reactor scheduler", () -> Mono.just("trip").publishOn(scheduler).block()),
				Named.of("Reactor sink", () -> sink.tryEmitValue("trip").orThrow()),
				Named.of("rate limiter", () -> limiter.executeRunnable(Thread::yield)));
	}

	@ParameterizedTest
	@MethodSource("refusals")
	void recordWaitsUntilTheResourceHasRoom(Runnable refusal) {
		HANDLER.attempts.clear();
		HANDLER.work = refusal;
		TestRecord trip = QUEUES.send("patient", "trip");
		QUEUES.advance(Duration.ofSeconds(3));
		HANDLER.work = Thread::yield;

		trip.awaitProcessed();
		assertThat(HANDLER.attempts).hasSizeGreaterThan(4).containsOnly(1);
	}

	/** The simulator has no side topic, so it dead-letters other records that block. */
	@Test
	void refusedRecordsThatFillTheMemoryAreNotDeadLettered() {
		HANDLER.work = () -> new SynchronousQueue<String>().add("trip");
		List<TestRecord> trips = Stream.generate(() -> QUEUES.send("patient", "x".repeat(1 << 20))).limit(12).toList();
		QUEUES.advance(Duration.ofSeconds(30));
		HANDLER.work = Thread::yield;

		trips.forEach(TestRecord::awaitProcessed);
	}

	@Test
	void dlqForWinsAndOtherIllegalStatesAreFailures() {
		HANDLER.work = () -> new SynchronousQueue<String>().add("trip");
		assertThat(QUEUES.send("strict", "trip").awaitDeadLettered().attempts()).isOne();

		HANDLER.work = () -> Assert.state(false, "The account has been closed already");
		assertThat(QUEUES.send("patient", "trip").awaitDeadLettered().attempts()).isEqualTo(10);
	}

	static class Handler {

		final List<Integer> attempts = new ArrayList<>();

		Runnable work;

		@QueueListener(id = "patient", topics = "patient", groupId = "patient")
		void patient(String trip, QueueContext context) {
			this.attempts.add(context.attempt());
			this.work.run();
		}

		@QueueListener(id = "strict", topics = "strict", groupId = "strict", dlqFor = IllegalStateException.class)
		void strict(String trip) {
			this.work.run();
		}

	}

}
