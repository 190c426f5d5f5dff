package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;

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

	@Test
	void missingGrantOfOneTenantConcernsNoOther() {
		this.database.jdbc.execute("""
				CREATE TABLE tenant.kafka_queue_inbox (id CHAR(36) PRIMARY KEY); CREATE USER clerk PASSWORD '';
				GRANT ALL ON kafka_queue_inbox TO clerk; GRANT SELECT ON tenant.kafka_queue_inbox TO clerk""");
		DriverManagerDataSource limited = new DriverManagerDataSource(this.database.getUrl().split(";")[0], "clerk",
				"");
		JdbcTransactionManager manager = new JdbcTransactionManager(limited);
		JdbcInbox inbox = new JdbcInbox(limited);
		inbox.prepare(this.database::run, () -> manager);
		InboxCalls clerk = new InboxCalls(inbox, manager);
		limited.setSchema("TENANT");

		for (String missing : List.of("INSERT", "DELETE")) {
			assertThatExceptionOfType(CannotCreateTransactionException.class)
				.isThrownBy(() -> clerk.deliverBatch(this.database::book, "a"))
				.withMessageContainingAll("TENANT", missing);
			limited.setSchema("PUBLIC");
			clerk.deliverBatch(this.database::book, "while " + missing + " is missing");
			limited.setSchema("TENANT");
			this.database.jdbc.execute("GRANT " + missing + " ON tenant.kafka_queue_inbox TO clerk");
		}
		clerk.deliverBatch(this.database::book, "a");

		assertThat(this.database.booked()).containsExactly("while INSERT is missing", "while DELETE is missing", "a");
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
