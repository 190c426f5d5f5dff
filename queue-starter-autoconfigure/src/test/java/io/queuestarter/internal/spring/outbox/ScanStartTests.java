package io.queuestarter.internal.spring.outbox;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * On PostgreSQL, a search skips deleted rows, but no row that is due. Each search takes
 * 100 ms.
 */
class ScanStartTests {

	private static final long BEGINNING = Long.MIN_VALUE;

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("PostgreSQL");

	private final TableRows rows = new TableRows(this.database);

	private final ScanStart scanStart = new ScanStart(this.database.clock);

	private final List<Long> starts = new ArrayList<>();

	@Test
	void startFollowsTheSentRowsOnceASecond() {
		sendOneRowEachSecond(5);
		search();
		search();
		search();
		assertThat(this.starts).containsExactly(BEGINNING, BEGINNING, BEGINNING, BEGINNING, 1L, 2L, 3L, 3L);
		assertThat(this.database.count("txid_current_snapshot")).isEqualTo(6);
	}

	@Test
	void earlyRowOfALongTransactionIsFoundBeforeTheNextRowOfItsKey() {
		this.database.snapshot = "7:10:7";
		sendOneRowEachSecond(6);
		assertThat(this.starts).endsWith(1L, 2L);

		addEarlyRow("a1");
		this.database.snapshot = "10:10:";
		this.rows.add("a2");
		assertThat(search()).containsExactly("a1", "a2");
		assertThat(search()).as("until they are sent").containsExactly("a1", "a2");
	}

	@Test
	void earlyRowIsFoundWhileAnotherLongTransactionGoesOn() {
		this.database.snapshot = "7:10:7,8";
		sendOneRowEachSecond(6);

		addEarlyRow("a1");
		this.database.snapshot = "7:10:7";
		this.rows.add("a2");

		assertThat(search()).containsExactly("a1", "a2");
	}

	@Test
	void transactionThatBeganAfterTheStartWasReachedCausesNoCompleteSearch() {
		sendOneRowEachSecond(4);
		this.database.snapshot = "10:12:10";
		sendOneRowEachSecond(1);
		this.database.snapshot = "12:12:";
		search();
		assertThat(this.starts).endsWith(1L, 2L);
	}

	@Test
	void rowThatAnOperatorMadeDueIsFoundByTheNextCompleteSearch() {
		sendOneRowEachSecond(4);
		addEarlyRow("a1");
		this.database.pass(18_900);
		assertThat(search()).isEmpty();
		assertThat(search()).as("20 seconds after the last complete search").containsExactly("a1");
	}

	@Test
	void resetCausesOneCompleteSearch() {
		sendOneRowEachSecond(4);
		search();
		this.scanStart.reset();
		search();
		search();
		assertThat(this.starts).endsWith(1L, BEGINNING, 2L);
	}

	private void addEarlyRow(String label) {
		this.rows.add(label);
		this.rows.change(label, "seq = 0");
	}

	private void sendOneRowEachSecond(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.rows.add("x1");
			assertThat(search()).containsExactly("x1");
			this.rows.delete("x1");
			this.database.pass(900);
		}
	}

	private List<String> search() {
		return this.rows.table.inTransaction((session) -> {
			DueRows due = new DueRows(this.rows.table, session, this.database.now(), Set.of());
			return TableRows.labels(due.readOrdered(this.scanStart.search(session, (from) -> {
				this.starts.add(from.seq());
				assertThat(this.starts).as("the searches end").hasSizeLessThan(20);
				this.database.pass(100);
				return due.find(from);
			})));
		});
	}

}
