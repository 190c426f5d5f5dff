package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Which rows a round gets. */
class DueRowsTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	private DueRows.Found found;

	@Test
	void onlyDueRowsOfTheOwnServiceAreChosen() {
		this.rows.add("b1", "a1", "x1");
		this.rows.change("x1", "service = 'mail'");
		this.rows.schedule(0, "now");
		this.rows.schedule(1, "later");
		this.rows.schedule(-1, "earlier");
		assertThat(due()).containsExactly("b1", "a1", "earlier", "now");
		assertThat(this.found.isBacklog()).isFalse();
	}

	@Test
	void roundEndsAtFiveHundredRows() {
		this.rows.add(numbered("a", 501));
		assertThat(due()).containsExactly(numbered("a", 500));
		assertThat(this.found.isBacklog()).isTrue();
	}

	@Test
	void roundEndsAtFourMegabytes() {
		this.rows.schedule(0, "a1", "b1");
		this.rows.change("a1", TableRows.FILLS_A_CLAIM);
		assertThat(due()).containsExactly("a1");
		assertThat(this.found.isBacklog()).isTrue();
	}

	@Test
	void otherKeysGetPastAKeyWithFiftyRows() {
		this.rows.add("b1");
		this.rows.add(numbered("a", 51));
		this.rows.add("b2", "none");
		this.rows.change("none", "record_key = NULL");
		this.rows.change("a50", TableRows.FILLS_A_CLAIM);
		assertThat(due()).hasSize(53).startsWith("b1", "a1").endsWith("a50", "b2", "none");
		assertThat(this.found.ordered().size()).isEqualTo(53);

		this.rows.delete("a1");
		assertThat(due()).endsWith("a50");
	}

	@Test
	void healthyTopicsGetPastTheBacklogOfAFailingOne() {
		this.rows.add("a1", "m1", "m2", "a2");
		this.rows.change("m_", "topic = 'mails', " + TableRows.FILLS_A_CLAIM);
		assertThat(due("mails")).containsExactly("a1", "m1", "a2");
		assertThat(this.found.ordered().size()).isEqualTo(3);
	}

	@Test
	void retryForAFailingTopicIsLeftToOtherInstancesForTwoSeconds() {
		this.rows.schedule(0, "retry", "first");
		this.rows.change("retry", "attempts = 1");
		assertThat(due("mails")).containsExactly("retry", "first");
		this.database.pass(1_999);
		assertThat(due("orders")).containsExactly("first");
		this.database.pass(1);
		assertThat(due("orders")).containsExactly("retry", "first");
	}

	@Test
	void rowThatIsBeingCancelledIsSkippedAndHoldsNoOther() throws SQLException {
		this.rows.schedule(0, "a1", "b1");
		this.rows.change("a1", TableRows.FILLS_A_CLAIM);
		try (Connection caller = this.database.getConnection()) {
			caller.setAutoCommit(false);
			caller.createStatement().execute("DELETE FROM kafka_queue_outbox WHERE id = 'a1'");
			assertThat(due()).containsExactly("b1");
		}
	}

	@Test
	void rowThatIsPostponedDuringTheClaimIsNotRead() {
		this.rows.schedule(0, "a1", "b1");
		this.database.beforeNext("SKIP LOCKED", () -> this.rows.change("a1", "send_at = send_at + 1"));
		assertThat(due()).containsExactly("b1");
	}

	@Test
	void rowsShareAnOrderOnlyWithTheSameTopicAndKeyAndNoTime() {
		this.rows.add("a1", "a2", "b1", "x1", "y1", "none");
		this.rows.change("a2", "topic = 'mails'");
		this.rows.change("x1", "record_key = X'FE'");
		this.rows.change("y1", "record_key = X'FF'");
		this.rows.change("none", "record_key = NULL");
		this.rows.schedule(0, "a scheduled", "a retried");
		this.rows.change("a retried", "held_key = 7");

		List<Long> keys = read().stream().map(OutboxRow::orderKey).toList();
		assertThat(keys.subList(0, 5)).doesNotContainNull().doesNotHaveDuplicates();
		assertThat(keys).endsWith(null, null, keys.get(0));
	}

	private List<String> due(String... failingTopics) {
		return TableRows.labels(read(failingTopics));
	}

	private List<OutboxRow> read(String... failingTopics) {
		return this.rows.table.inTransaction((session) -> {
			DueRows due = new DueRows(this.rows.table, session, session.now(), Set.of(failingTopics));
			this.found = due.find(ScanStart.Position.FIRST);
			return Stream.concat(due.readOrdered(this.found).stream(), due.lockTimed(this.found).stream()).toList();
		});
	}

	private static String[] numbered(String key, int count) {
		return IntStream.rangeClosed(1, count).mapToObj((number) -> key + number).toArray(String[]::new);
	}

}
