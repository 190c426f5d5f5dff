package io.queuestarter.internal.control.jobs.run;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.mock;

class NextLettersTests {

	private final AtomicLong seconds = new AtomicLong();

	private final Deque<ConsumerRecord<byte[], byte[]>> line = new ArrayDeque<>();

	private final List<Long> reserved = new ArrayList<>();

	private final NextLetters next = next();

	@Test
	void reservesOnlyLettersToMoveAndOnlyThoseOfTwoSeconds() {
		this.next.lineUp(3);
		assertThat(this.reserved).containsExactly(0L, 2L, 4L);
		this.next.lineUp(Long.MAX_VALUE);
		assertThat(this.reserved).hasSize(20);

		for (int record = 0; record < 30; record++) {
			this.next.taken(this.line.remove());
		}
		this.next.lineUp(Long.MAX_VALUE);
		assertThat(this.reserved).hasSize(15 + 30);

		for (int second = 0; second < 2; second++) {
			this.seconds.incrementAndGet();
			this.next.lineUp(Long.MAX_VALUE);
		}
		this.next.taken(this.line.remove());
		this.next.lineUp(Long.MAX_VALUE);
		assertThat(this.reserved).hasSize(15 + 30);
	}

	/** The letters at even offsets are to move. */
	private NextLetters next() {
		TimeSource time = mock();
		given(time.nanoTime()).willAnswer((call) -> TimeUnit.SECONDS.toNanos(this.seconds.get()));
		AtomicLong offsets = new AtomicLong();
		LetterFeed feed = mock();
		given(feed.lineUp()).willAnswer((call) -> {
			this.line.add(new ConsumerRecord<>("trips-dlq", 0, offsets.getAndIncrement(), null, new byte[0]));
			return this.line.getLast();
		});
		JobJournal journal = mock();
		willAnswer((call) -> this.reserved.add(call.<DeadLetter>getArgument(0).offset())).given(journal).reserve(any());
		return new NextLetters(feed, (letter) -> letter.offset() % 2 == 0, journal, time);
	}

}
