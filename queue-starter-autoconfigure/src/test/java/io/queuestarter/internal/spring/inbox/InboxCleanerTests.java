package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** When old ids are removed. */
class InboxCleanerTests {

	private static final Duration RETENTION = Duration.ofDays(14);

	@RegisterExtension
	final Bookings database = new Bookings();

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final Store store = new Store(new ArrayDeque<>(), new ArrayList<>());

	private final Inbox inbox = new Inbox(this.store, this.database.manager,
			() -> List.of(new IdLifetime("billing", RETENTION, false, "")), this.clock);

	@BeforeEach
	void start() {
		new BackgroundScheduler(this.timer, (name) -> this.timer).start("inbox", Duration.ofSeconds(2),
				this.inbox.cleanupTask());
	}

	@Test
	void idsOlderThanTheRetentionAreRemovedUntilNoneIsLeft() {
		runWith(() -> 1_000, () -> 1, () -> 0);

		assertThat(this.store.limits()).hasSize(3).containsOnly(this.clock.now().minus(RETENTION));
	}

	@ParameterizedTest
	@CsvSource({ "0, 30", "2, 200", "60, 3600" })
	void pauseGrowsWithTheTimeOfTheLastSearch(int searchSeconds, int pauseSeconds) {
		runWith(() -> remove(1, 7), () -> remove(0, searchSeconds));

		assertThat(this.timer.delaysNanos()).containsExactly(TimeUnit.SECONDS.toNanos(pauseSeconds));
	}

	@Test
	void outageIsLoggedOnceAndRetriedEveryThirtySeconds() {
		try (LogLines log = LogLines.of(InboxCleaner.class.getName(), Level.WARN).withoutEarlierThreads()) {
			for (int run = 0; run < 3; run++) {
				runWith(this::timeOut);
			}

			assertThat(log.texts(Level.WARN)).hasSize(1);
		}
		assertThat(this.store.limits()).hasSize(3);
		assertThat(this.timer.delaysNanos()).containsExactly(TimeUnit.SECONDS.toNanos(30));
	}

	@Test
	void closingEndsTheRemovalAfterItsCurrentBatch() {
		runWith(() -> {
			this.inbox.close();
			return 1_000;
		});
		runWith();

		assertThat(this.store.limits()).hasSize(1);
		assertThat(this.timer.delaysNanos()).isEmpty();
	}

	private void runWith(IntSupplier... removals) {
		this.store.removals().addAll(List.of(removals));
		this.clock.advance(Duration.ofSeconds(30));
		this.timer.runDue();
	}

	private int remove(int count, int seconds) {
		this.clock.advance(Duration.ofSeconds(seconds));
		return count;
	}

	private int timeOut() {
		this.clock.advance(Duration.ofSeconds(10));
		throw new IllegalStateException("No answer");
	}

	private record Store(Deque<IntSupplier> removals, List<Instant> limits) implements QueueInbox {

		@Override
		public Set<String> add(Set<String> ids) {
			return ids;
		}

		@Override
		public int removeBefore(Instant time) {
			this.limits.add(time);
			assertThat(this.removals).isNotEmpty();
			return this.removals.remove().getAsInt();
		}

	}

}
