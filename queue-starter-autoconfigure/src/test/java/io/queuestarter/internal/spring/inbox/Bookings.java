package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;

/** An application's database in H2. It has no inbox table at first. */
final class Bookings extends DriverManagerDataSource implements AfterEachCallback {

	final JdbcTemplate jdbc = new JdbcTemplate(this);

	final JdbcTransactionManager manager = new JdbcTransactionManager(this);

	boolean isDown;

	private int connections;

	Bookings() {
		super(Database.h2());
		this.jdbc.execute("CREATE TABLE bookings (payment VARCHAR); CREATE SCHEMA tenant");
	}

	JdbcInbox preparedInbox() {
		JdbcInbox inbox = new JdbcInbox(this);
		inbox.prepare(this::run, () -> this.manager);
		return inbox;
	}

	void createInboxTable() {
		run("io/queuestarter/inbox/schema-h2.sql");
	}

	void run(String script) {
		Database.run(script, this);
	}

	/** A manager whose transactions do not include the connections of this object. */
	JdbcTransactionManager otherManager() {
		return new JdbcTransactionManager(new DriverManagerDataSource(getUrl()));
	}

	void book(Object payment) {
		this.jdbc.update("INSERT INTO public.bookings VALUES (?)", payment);
	}

	List<String> booked() {
		return this.jdbc.queryForList("SELECT payment FROM public.bookings ORDER BY _ROWID_", String.class);
	}

	List<String> ids() {
		return this.jdbc.queryForList("SELECT TRIM(id) FROM public.kafka_queue_inbox", String.class);
	}

	@Override
	public Connection getConnection() throws SQLException {
		assertThat(++this.connections).as("connections, which only an endless loop uses up").isLessThan(200);
		if (this.isDown) {
			throw new SQLException("Connection refused", "08001");
		}
		return super.getConnection();
	}

	@Override
	public void afterEach(ExtensionContext context) throws SQLException {
		// A transaction that a failed test has left open must not fail later tests.
		TransactionSynchronizationManager.unbindResourceIfPossible(this);
		TransactionSynchronizationManager.clear();
		try (Connection connection = super.getConnection()) {
			connection.createStatement().execute("SHUTDOWN");
		}
	}

}
