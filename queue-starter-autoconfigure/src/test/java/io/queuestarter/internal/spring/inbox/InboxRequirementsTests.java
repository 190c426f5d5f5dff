package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** No handler runs unless the table exists and takes part in its transaction. */
class InboxRequirementsTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final JdbcInbox inbox = new JdbcInbox(this.database);

	private final List<String> scripts = new ArrayList<>();

	@Test
	void completeTableNeedsNoScript() {
		this.database.createInboxTable();

		prepare(this.scripts::add);

		assertThat(this.scripts).isEmpty();
		assertThat(this.database.ids()).isEmpty();
	}

	@Test
	void missingTableFailsStartupAndNamesTheScript() {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> prepare(this.scripts::add))
			.withMessageContaining("io/queuestarter/inbox/schema-h2.sql");
	}

	@Test
	void failedScriptFailsStartupIfThereIsNoTable() {
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> prepare((script) -> this.database.run("missing.sql")));
	}

	@Test
	void tableWhoseIndexCannotBeAddedIsUsedWithAWarning() {
		this.database.run("io/queuestarter/inbox/schema.sql");

		try (LogLines log = LogLines.of(InboxTable.class.getName(), Level.WARN).withoutEarlierThreads()) {
			prepare((script) -> this.database.run("missing.sql"));

			assertThat(log.texts(Level.WARN)).singleElement()
				.asString()
				.contains("CREATE INDEX kafka_queue_inbox_processed_at");
		}
	}

	@ParameterizedTest
	@CsvSource({ "INSERT, DELETE", "DELETE, INSERT" })
	void missingGrantFailsStartup(String missing, String granted) {
		this.database.createInboxTable();
		this.database.jdbc
			.execute("CREATE USER clerk PASSWORD ''; GRANT SELECT, " + granted + " ON kafka_queue_inbox TO clerk");
		DataSource limited = new DriverManagerDataSource(this.database.getUrl().split(";")[0], "clerk", "");

		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(
					() -> new JdbcInbox(limited).prepare(this.scripts::add, () -> new JdbcTransactionManager(limited)))
			.withMessageContainingAll("lacks " + missing, "GRANT " + missing);
	}

	@Test
	void managerThatDoesNotShareItsConnectionFailsStartup() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> this.inbox.prepare(this.database::run, this.database::otherManager))
			.withMessageContaining("outside of the application's transactions");
	}

	@Test
	void managerThatStartupCouldNotCheckIsRefusedBeforeAnIdIsStored() {
		this.database.createInboxTable();

		assertOutage(this.database.otherManager(), "would not commit and roll back");
		assertThat(this.database.ids()).isEmpty();
	}

	@Test
	void databaseThatIsDownFailsStartupIfTheTableMustBeCreated() {
		this.database.isDown = true;

		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> prepare(this.database::run));
	}

	@Test
	void databaseThatWasDownAtStartupIsCheckedBeforeTheFirstRecord() {
		this.database.isDown = true;
		prepare(this.scripts::add);
		this.database.isDown = false;

		assertOutage(this.database.manager, "needs the table");

		this.database.createInboxTable();
		new InboxCalls(this.inbox, this.database.manager).deliverBatch(this.database::book, "a");
		assertThat(this.database.booked()).containsExactly("a");
	}

	@Test
	void droppedTableIsAnOutage() {
		prepare(this.database::run);
		this.database.jdbc.execute("DROP TABLE kafka_queue_inbox");

		assertOutage(this.database.manager, "cannot use its table");
	}

	private void prepare(Consumer<String> initializer) {
		this.inbox.prepare(initializer, () -> this.database.manager);
	}

	private void assertOutage(PlatformTransactionManager manager, String reason) {
		InboxCalls calls = new InboxCalls(this.inbox, manager);
		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> calls.deliver("a", (attempt) -> calls.results.add("ran")))
			.withMessageContaining(reason);
		assertThat(calls.results).isEmpty();
	}

}
