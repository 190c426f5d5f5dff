package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Letters of 100 KB wait for their topic's window.
 */
class TopicBacklogTests {

	private static final int BYTES = 100_000;

	private final ManualClock clock = new ManualClock();

	private final TopicBacklog backlog = new TopicBacklog("trips-dlq", this.clock);

	private final PartitionRange range = Records
		.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}));

	private final Deque<PendingCopy> inFlight = new ArrayDeque<>();

	private int offset;

	@ParameterizedTest
	@ValueSource(ints = { 1, 5, 20 })
	void lettersInFlightFollowTheRateOfAnswers(int perSecond) {
		publish(30 * perSecond);

		for (int answer = 0; answer < 20 * perSecond; answer++) {
			this.clock.advance(Duration.ofNanos(TimeUnit.SECONDS.toNanos(1) / perSecond));
			assertThat(this.inFlight.remove().delivery().offset()).isEqualTo(answer);
			assertThat(this.backlog.window().answered(BYTES, true)).as("wakes the writer").isTrue();
			Stream.generate(this.backlog::next).takeWhile(Objects::nonNull).forEach(this::send);
		}

		assertThat(this.inFlight).as("half a second to a second of answers")
			.hasSizeBetween(perSecond / 2, perSecond + 2);
	}

	@Test
	void failureKeepsTheOrderAndLetsOtherPartitionsPass() {
		publish(5);
		this.backlog.pause();
		for (PendingCopy failed : this.inFlight) {
			this.backlog.hold(failed);
			this.backlog.window().answered(BYTES, false);
			assertThat(this.backlog.next()).isNull();
		}
		this.inFlight.clear();

		this.backlog.resume();
		Stream.generate(this.backlog::removeHeld).limit(5).forEach(this::send);
		publish(1);

		assertThat(this.inFlight).extracting((copy) -> copy.delivery().offset())
			.containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
	}

	private void publish(int count) {
		for (int number = 0; number < count; number++) {
			PendingCopy copy = PendingCopy.of(
					this.range.admit(Records.record(Records.partition(0), this.offset++, 10), RecordContext.DEFAULT, 0),
					Failure.NONE, new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq"), null);
			if (!this.backlog.queue(copy)) {
				send(copy);
			}
		}
	}

	private void send(PendingCopy copy) {
		this.backlog.window().sent(BYTES);
		this.inFlight.add(copy);
	}

}
