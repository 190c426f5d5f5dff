package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;

import static org.assertj.core.api.Assertions.assertThat;

/** Which ids survive the cleanup of services that share a table. */
class SharedInboxTableTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final JdbcInbox store = this.database.preparedInbox();

	@BeforeEach
	void storeIds() {
		for (int days : List.of(10, 20, 40)) {
			this.database.jdbc.update("INSERT INTO kafka_queue_inbox VALUES (?, DATEADD(DAY, ?, CURRENT_TIMESTAMP))",
					days + " days", -days);
		}
	}

	@Test
	void usualLifetimeAddsNoRow() {
		clean("billing", 14, false);

		assertThat(this.database.ids()).containsExactly("10 days");
	}

	@Test
	void nothingIsRemovedWhileTheLifetimeIsUnknown() {
		clean(List::of);
		clean(() -> {
			throw new IllegalStateException("The brokers do not answer");
		});

		assertThat(ids()).hasSize(3);
	}

	@Test
	void serviceKeepsTheIdsOfAnotherUntilThatHasBeenGoneForTheirLifetime() {
		clean("refunds", 30, false);
		clean("billing", 14, false);
		clean("mail", 1, true);
		assertThat(ids()).containsExactly("10 days", "20 days");

		ageKeepRows(29);
		clean("billing", 14, false);
		assertThat(ids()).hasSize(2);

		ageKeepRows(2);
		clean("billing", 14, false);
		assertThat(this.database.ids()).containsExactly("10 days");
	}

	@Test
	void runningServiceRenewsItsRow() {
		clean("refunds", 30, false);
		ageKeepRows(20);
		clean("refunds", 30, false);
		ageKeepRows(20);
		clean("billing", 14, false);

		assertThat(ids()).containsExactly("10 days", "20 days");
	}

	/** Its merged copy may still wait in the source topic. */
	@Test
	void idsOutlastTheOldLetterThatNeededThem() {
		clean("billing", 45, false);
		clean("billing", 14, false);

		assertThat(ids()).hasSize(3);
	}

	@Test
	void unlimitedLifetimeEndsOnlyWhenItsQueueLearnsALimit() {
		clean("refunds", IdLifetime.UNLIMITED.toDays(), false);
		ageKeepRows(1_000);
		clean("billing", 14, false);
		assertThat(ids()).hasSize(3);

		clean("refunds", 14, false);
		assertThat(this.database.ids()).containsExactly("10 days");
	}

	@Test
	void settingReplacesWhatItsQueueHasAskedForBefore() {
		clean("billing", 45, false);
		clean("billing", 15, true);

		assertThat(ids()).containsExactly("10 days");
	}

	private void clean(String owner, long days, boolean isConfigured) {
		clean(() -> List.of(new IdLifetime(owner, Duration.ofDays(days), isConfigured, "")));
	}

	private void clean(Supplier<List<IdLifetime>> lifetimes) {
		ManualTimer timer = new ManualTimer(new ManualClock());
		try (Inbox inbox = new Inbox(this.store, this.database.manager, lifetimes, TimeSource.SYSTEM)) {
			new BackgroundScheduler(timer, (name) -> timer).start("inbox", Duration.ZERO, inbox.cleanupTask());
			timer.runDue();
		}
	}

	private void ageKeepRows(int days) {
		this.database.jdbc.update(
				"UPDATE kafka_queue_inbox SET processed_at = DATEADD(DAY, ?, processed_at) WHERE id LIKE 'keep%'",
				-days);
	}

	private List<String> ids() {
		return this.database.ids().stream().filter((id) -> id.endsWith("days")).sorted().toList();
	}

}
