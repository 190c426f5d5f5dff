package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.delivery.RolledBackException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** An inbox in an application that has a schema for each tenant. */
class InboxTenantTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final InboxCalls calls = new InboxCalls(this.database.preparedInbox(), this.database.manager);

	@Test
	void tenantUsesTheDefaultTableUntilItHasItsOwn() {
		this.calls.deliverBatch(this.database::book, "a");
		this.database.setSchema("TENANT");

		this.calls.deliverBatch(this.database::book, "a", "b");
		assertThat(this.database.booked()).containsExactly("a", "b");

		this.database.createInboxTable();
		this.calls.deliverBatch(this.database::book, "a", "c");
		assertThat(this.database.booked()).containsExactly("a", "b", "a", "c");
		assertThat(this.database.ids()).hasSize(2);
	}

	@Test
	void tableIsLookedUpOnlyAfterItsPlainNameHasFailed() {
		JdbcInbox inbox = this.database.preparedInbox();
		this.database.setSchema("TENANT");

		List<Reservation> made = new ArrayList<>();

		assertThat(inbox.tryReserve(Set.of("a"), made::add)).as("needs a new transaction").isFalse();
		assertThat(inbox.tryReserve(Set.of("a"), made::add)).isTrue();
		assertThat(made).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void handlerMaySwitchToTheSchemaOfATenant(boolean hasOwnTable) {
		if (hasOwnTable) {
			this.database.jdbc.execute("CREATE TABLE tenant.kafka_queue_inbox (id CHAR(36) PRIMARY KEY)");
		}

		this.calls.deliver("a", (attempt) -> this.database.jdbc.execute("SET SCHEMA tenant"));

		assertThat(this.database.ids()).hasSize(1);
	}

	@Test
	void rollbackIsNoticedAfterTheHandlerHasSwitchedTheSchema() {
		assertThatExceptionOfType(RolledBackException.class).isThrownBy(
				() -> this.calls.deliver("a", (attempt) -> this.database.jdbc.execute("ROLLBACK; SET SCHEMA tenant")));
	}

}
