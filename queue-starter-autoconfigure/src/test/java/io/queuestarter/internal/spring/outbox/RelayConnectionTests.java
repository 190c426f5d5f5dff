package io.queuestarter.internal.spring.outbox;

import java.sql.SQLException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataAccessException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** When the relay returns its connection to the pool. */
class RelayConnectionTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	private final RelayConnection connection = new RelayConnection(this.rows.table, this.database.clock);

	@Test
	void connectionIsKeptOnlyAfterALongWaitForThePool() {
		borrowAfter(19);
		assertThat(isKeptAfter(0, false)).isFalse();
		borrowAfter(20);
		assertThat(isKeptAfter(0, false)).isTrue();
	}

	@Test
	void withoutNewRowsItIsKeptForAQuarterOfTheWait() {
		borrowAfter(400);
		assertThat(isKeptAfter(100, false)).isTrue();
		assertThat(isKeptAfter(1, false)).isFalse();
	}

	@Test
	void withABacklogItIsKeptAsLongAsTheWait() {
		borrowAfter(400);
		assertThat(isKeptAfter(399, true)).isTrue();
		assertThat(isKeptAfter(1, true)).isFalse();
	}

	@Test
	void whileRowsKeepComingItIsKeptForFiftySeconds() {
		borrowAfter(400);
		this.database.pass(50_000);
		this.connection.rowCommitted();
		assertThat(isKeptAfter(0, false)).isTrue();
		assertThat(isKeptAfter(1, false)).isFalse();
	}

	@Test
	void nextTransactionDoesNotCommitTheWorkOfAFailedOne() {
		this.rows.add("a1");
		this.database.failNext("commit", new SQLException("Gone"));
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.connection
			.inTransaction((session) -> session.jdbc().update("DELETE FROM kafka_queue_outbox")));

		assertThat(this.connection.inTransaction(OutboxSession::now)).isEqualTo(this.database.now());
		assertThat(this.rows.left()).containsExactly("a1");
		assertThat(this.database.networkTimeoutMillis).as("in case the host is only slow").isEqualTo(30_000);
	}

	private void borrowAfter(long waitMillis) {
		this.database.beforeNext("connect", () -> this.database.pass(waitMillis));
		this.connection.inTransaction(OutboxSession::now);
		this.connection.rowCommitted();
	}

	private boolean isKeptAfter(long millis, boolean hasBacklog) {
		this.database.pass(millis);
		this.connection.releaseUnlessScarce(hasBacklog);
		assertThat(this.database.openConnections()).isEqualTo(this.connection.isBorrowed() ? 1 : 0);
		return this.connection.isBorrowed();
	}

}
