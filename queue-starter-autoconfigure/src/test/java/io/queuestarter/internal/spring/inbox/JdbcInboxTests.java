package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** The statements that add and remove ids. */
class JdbcInboxTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final JdbcInbox inbox = this.database.preparedInbox();

	@Test
	void addReturnsOnlyTheNewIds() {
		String known = new UUID(0, 1).toString();

		assertThat(this.inbox.add(Set.of(known))).containsExactly(known);
		assertThat(this.inbox.add(Set.of(known))).isEmpty();
		assertThat(this.inbox.add(Set.of(known, "a", "b"))).containsOnly("a", "b");
		assertThat(this.database.ids()).containsOnly(known, "a", "b");
	}

	@Test
	void insertHasATimeoutThatTheHandlerDoesNotInherit() {
		String timeout = "SELECT setting_value FROM information_schema.settings WHERE setting_name = 'QUERY_TIMEOUT'";
		JdbcTemplate jdbc = this.database.jdbc;
		jdbc.execute("ALTER TABLE kafka_queue_inbox ADD millis INT DEFAULT (" + timeout + ")");

		new TransactionTemplate(this.database.manager).executeWithoutResult((transaction) -> {
			this.inbox.add(Set.of("a"));
			assertThat(jdbc.queryForObject(timeout, Integer.class)).isZero();
		});

		assertThat(jdbc.queryForObject("SELECT millis FROM kafka_queue_inbox", Integer.class)).isEqualTo(5_000);
	}

	@Test
	void onlyOldIdsAreRemovedAThousandAtATime() {
		this.database.jdbc.update(
				"INSERT INTO kafka_queue_inbox SELECT x, CURRENT_TIMESTAMP - INTERVAL '4' HOUR FROM SYSTEM_RANGE(1, 1001)");
		this.inbox.add(Set.of("young"));
		Instant limit = Instant.now().minus(Duration.ofHours(2));

		assertThat(this.inbox.removeBefore(limit)).isEqualTo(1_000);
		assertThat(this.inbox.removeBefore(limit)).isOne();
		assertThat(this.database.ids()).containsExactly("young");
	}

}
