package io.queuestarter.internal.base.log;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

class LogLimitTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(LogLimitTests.class);

	private final ManualClock clock = new ManualClock();

	/** What is due after ten seconds. */
	private final Queue<Runnable> later = new ConcurrentLinkedQueue<>();

	private final LogLimit limit = new LogLimit(this.clock::nanoTime, this.later::add);

	private final LogLines lines = LogLines.of(LogLimitTests.class.getName(), Level.DEBUG);

	@AfterEach
	void close() {
		this.lines.close();
	}

	@Test
	void firstEventIsToldAtOnceAndOthersAtDebug() {
		this.limit.warn(LOGGER, "{} failed", "orders-3@42");
		this.limit.warn(LOGGER, "{} failed", "orders-3@43");

		assertThat(this.lines.texts(Level.WARN)).containsExactly("orders-3@42 failed");
		assertThat(this.lines.texts(Level.DEBUG)).containsExactly("orders-3@43 failed");
	}

	@Test
	void lastEventOfABurstIsToldWithTheNumberOfOthers() {
		for (int event = 0; event < 40; event++) {
			this.limit.warn(LOGGER, "{} failed", event);
		}
		this.clock.advance(Duration.ofSeconds(10));
		this.later.remove().run();
		this.limit.warn(LOGGER, "failed again");
		this.clock.advance(Duration.ofSeconds(10));
		this.later.remove().run();
		this.clock.advance(Duration.ofSeconds(10));
		this.limit.warn(LOGGER, "failed at last");

		assertThat(this.lines.texts(Level.WARN)).containsExactly("0 failed",
				"39 failed (logged 10 s later), and 38 more since the last such line",
				"failed again (logged 10 s later)", "failed at last");
		assertThat(this.later).isEmpty();
	}

	@Test
	void eventIsCountedAlthoughNoThreadCanBeHadForTheLastLine() {
		LogLimit crowded = new LogLimit(this.clock::nanoTime, (task) -> {
			throw new OutOfMemoryError("unable to create native thread");
		});
		crowded.warn(LOGGER, "failed");
		crowded.warn(LOGGER, "failed");
		this.clock.advance(Duration.ofSeconds(10));
		crowded.warn(LOGGER, "failed again");

		assertThat(this.lines.texts(Level.WARN)).containsExactly("failed",
				"failed again, and 1 more since the last such line");
	}

	@Test
	void stackTraceComesWithTheLinesThatAreTold() {
		IllegalStateException error = new IllegalStateException("down");

		this.limit.warn(LOGGER, "{} failed", "orders-3@42", error);

		assertThat(this.lines.stacks(Level.WARN)).isOne();
		assertThat(this.lines.texts(Level.WARN)).containsExactly("orders-3@42 failed");
	}

	@Test
	void exceptionThatCannotBeDescribedIsNamed() {
		this.limit.warn(LOGGER, "{} failed", "orders-3@42", new Hostile());

		assertThat(this.lines.texts(Level.WARN)).containsExactly("orders-3@42 failed: " + Hostile.class.getName());
	}

	@Test
	void eventsOfManyThreadsAreCountedInTwoLines() throws InterruptedException {
		ExecutorService pool = Executors.newFixedThreadPool(8);
		CountDownLatch start = new CountDownLatch(1);
		for (int thread = 0; thread < 8; thread++) {
			pool.execute(() -> {
				try {
					start.await();
				}
				catch (InterruptedException ex) {
					Thread.currentThread().interrupt();
				}
				for (int event = 0; event < 100; event++) {
					this.limit.warn(LOGGER, "failed");
				}
			});
		}
		start.countDown();
		pool.shutdown();
		assertThat(pool.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
		this.clock.advance(Duration.ofSeconds(10));
		this.later.remove().run();

		// The first line may already count events that came while it was written.
		List<String> texts = this.lines.texts(Level.WARN);
		assertThat(texts).hasSize(2).allMatch((text) -> text.startsWith("failed"));
		int more = texts.stream().mapToInt((text) -> Integer.parseInt("0" + text.replaceAll("\\(.*\\)|\\D", ""))).sum();
		assertThat(more).isEqualTo(798);
		assertThat(this.later).isEmpty();
	}

	static final class Hostile extends RuntimeException {

		private static final long serialVersionUID = 1L;

		@Override
		public String getMessage() {
			throw new UnsupportedOperationException("no message");
		}

	}

}
