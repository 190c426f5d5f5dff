package io.queuestarter.internal.engine.queue.limits;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DiskJournal;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.ProcessTrial.WorkerProcess;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Several instances share a rate limit, while some join and one is killed.
 */
@Tag("slow")
class RateTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(RateTests.class);

	private static final int PARTITIONS = 8;

	private static final int RATE = 200;

	private static final long WINDOW = TimeUnit.SECONDS.toMicros(10);

	@Test
	@Variant(of = "RateShareTests#partsNeverExceedTheRateWhicheverReportsAreLost")
	void groupUsesItsRateAndNeverExceedsIt(@TempDir Path folder) {
		try (ProcessTrial trial = new ProcessTrial(Broker.bootstrap(), Broker.newTopic("paced", PARTITIONS), PARTITIONS,
				folder)) {
			trial.load(2 * RATE);
			start(trial);
			start(trial).awaitEnd();
			start(trial).awaitEnd();
			WorkerProcess last = start(trial).awaitEnd();
			long joined = now();
			// A busy machine can stall a process, and unused rate is not saved.
			ProcessTrial.eventually()
				.until(() -> now() > joined + WINDOW && most(trial, joined) >= RATE * 10L * 95 / 100);
			last.jvm().kill();
			long killed = now();
			ProcessTrial.eventually().until(() -> now() > killed + WINDOW);

			long most = most(trial, 0);
			LOGGER.info("Started in 10 s: at most {}", most);
			assertThat(most).isBetween(RATE * 10L * 95 / 100, RATE * 10L * 105 / 100);
		}
	}

	/** Most starts in a window that begins after a time. */
	private static long most(ProcessTrial trial, long after) {
		long[] starts = starts(trial);
		return Arrays.stream(starts).filter((from) -> from >= after).map((from) -> count(starts, from)).max().orElse(0);
	}

	private static WorkerProcess start(ProcessTrial trial) {
		return trial.start("kafka-queue.defaults.dispatch.rate.records=" + RATE,
				"spring.kafka.consumer.properties.session.timeout.ms=1500",
				"spring.kafka.consumer.heartbeat-interval=300ms");
	}

	private static long now() {
		return DiskJournal.micros(Instant.now());
	}

	private static long[] starts(ProcessTrial trial) {
		return trial.lines()
			.stream()
			.filter((line) -> line.event() == DiskJournal.Event.STARTED)
			.mapToLong(DiskJournal.Line::micros)
			.sorted()
			.toArray();
	}

	/** Number of starts in the window that begins with one of them. */
	private static long count(long[] starts, long from) {
		int first = Arrays.binarySearch(starts, from);
		int end = Arrays.binarySearch(starts, from + WINDOW);
		return ((end < 0) ? -end - 1 : end) - first;
	}

}
