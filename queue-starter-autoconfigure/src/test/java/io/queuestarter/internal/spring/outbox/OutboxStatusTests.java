package io.queuestarter.internal.spring.outbox;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** What operators learn about rows that are not sent. */
class OutboxStatusTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	@AutoClose
	private final LogLines log = LogLines.of(OutboxWatch.class.getName(), Level.INFO).withoutEarlierThreads();

	private final ManualTimer timer = new ManualTimer(this.database.clock);

	private OutboxWatch watch = watch(this.rows.table);

	@Test
	void refusedAndHeldRowsCountAsDue() {
		this.rows.add("a1", "a2", "b1");
		this.rows.schedule(60_000, "c1");
		this.rows.change("a1", "attempts = 1, held_key = 7, last_error = 'Too large', send_at = due_at + 9000");
		this.rows.change("a2", "held_key = 7, send_at = -1");
		assertThat(statusAfter(1_500)).isEqualTo(new OutboxStatus(3L, 1.5, 1L, 1L, false,
				"A record for 'orders' has been due in the outbox for 1 s. Its error: Too large"));
		assertThat(this.watch.countDue()).isEqualTo(3);
	}

	@Test
	void outboxIsBehindWhileARowHasBeenDueForOverAMinute() {
		this.rows.add("a1");
		assertThat(statusAfter(3_000).text()).isEqualTo("The outbox keeps up.");
		assertThat(statusAfter(2_000).text()).endsWith("for 5 s.");
		assertThat(statusAfter(55_000).behind()).isFalse();
		assertThat(statusAfter(2_000).behind()).isTrue();
		statusAfter(2_000);
		assertThat(this.log.textsFrom(Level.INFO)).singleElement().asString().contains("OUTBOX_BEHIND", "62 s");

		this.rows.delete("a1");
		assertThat(statusAfter(2_000).behind()).isFalse();
		assertThat(this.log.texts(Level.INFO)).containsExactly("The outbox has caught up");
	}

	@Test
	void outboxIsBehindWhileItsTableCannotBeRead() {
		this.database.failNext("connect", new SQLException("Down"));
		assertThat(statusAfter(0)).isEqualTo(
				new OutboxStatus(null, null, null, null, true, "The table cannot be read: java.sql.SQLException."));
		assertThat(statusAfter(2_000).behind()).isFalse();
	}

	@Test
	void outboxIsBehindOnceACountHasTakenTenSeconds() {
		List<Boolean> behind = new ArrayList<>();
		this.database.beforeNext("UNION", () -> Stream.of(9_999, 1).forEach((millis) -> {
			this.database.pass(millis);
			behind.add(this.watch.status().behind());
		}));
		statusAfter(0);
		assertThat(behind).containsExactly(false, true);
	}

	@Test
	void slowCountLengthensThePauseAndClosingEndsTheCounts() {
		this.database.beforeNext("UNION", () -> this.database.pass(100));
		statusAfter(0);
		assertThat(this.timer.delaysNanos()).containsExactly(TimeUnit.SECONDS.toNanos(3));
		this.watch.close();
		statusAfter(3_000);
		assertThat(this.timer.delaysNanos()).isEmpty();
	}

	@Test
	void renamedServiceWarnsOnceOfTheRowsWithAnotherName() {
		this.rows.schedule(60_000, "a1");
		this.rows.change("a1", "service = 'store'");
		statusAfter(0);
		statusAfter(2_000);
		assertThat(this.log.texts(Level.WARN)).singleElement().asString().contains("waiting rows of [store]");
	}

	@Test
	void knownServiceWarnsOnlyOfLateRowsWithAnotherName() {
		this.rows.letAnotherInstanceTakeTheLease();
		this.watch.close();
		this.watch = watch(new OutboxTable(this.database, "shop"));
		this.rows.add("a1", "b1");
		this.rows.change("a1", "service = 'store', due_at = due_at - 60001");
		this.rows.change("b1", "service = 'mail'");

		assertThat(statusAfter(0).behind()).isTrue();
		statusAfter(20_000);
		assertThat(this.log.texts(Level.WARN)).singleElement()
			.asString()
			.contains("OUTBOX_STRANDED", "service 'store'")
			.doesNotContain("mail");
	}

	@Test
	void scheduledRowsAreStrandedOnlyWhileTheirServiceDoesNotRun() {
		OutboxWatch old = watch(new OutboxTable(this.database, "store"));
		this.rows.schedule(86_400_000, "a1", "a2");
		this.rows.change("a%", "service = 'store'");
		for (int round = 0; round < 10; round++) {
			assertThat(statusAfter(20_000).behind()).isFalse();
		}

		old.close();
		assertThat(statusAfter(50_000).behind()).isFalse();
		assertThat(statusAfter(11_000).text()).startsWith("2 rows wait in the outbox for service 'store'");
		this.watch.close();
		this.watch = watch(new OutboxTable(this.database, "shop"));
		assertThat(statusAfter(0).behind()).as("after a restart").isTrue();
		assertThat(this.watch.strandedCount()).isEqualTo(2);

		watch(new OutboxTable(this.database, "store"));
		assertThat(statusAfter(10_000).behind()).isFalse();
	}

	@Test
	void scheduledRefusedAndHeldRowsWithoutAHeartbeatAreNotStranded() {
		this.rows.add("a1", "a2");
		this.rows.schedule(86_400_000, "b1");
		this.rows.change("a1", "attempts = 9, held_key = 7, send_at = due_at + 310000");
		this.rows.change("a2", "held_key = 7, send_at = -1");
		this.rows.change("%", "service = 'mail'");

		assertThat(statusAfter(300_000).behind()).isFalse();
	}

	@Test
	void rowsInTheSchemaOfATenantAreReported() {
		this.rows.add("a1");
		this.database.jdbc.execute(
				"""
						CREATE SCHEMA used; CREATE TABLE used.kafka_queue_outbox AS SELECT * FROM kafka_queue_outbox;
						CREATE SCHEMA unused; CREATE TABLE unused.kafka_queue_outbox AS SELECT * FROM kafka_queue_outbox WHERE FALSE;
						CREATE SCHEMA unreadable; CREATE TABLE unreadable.kafka_queue_outbox (id INT)""");
		statusAfter(0);
		assertThat(this.log.texts(Level.WARN)).singleElement()
			.asString()
			.contains("wait in [\"USED\".kafka_queue_outbox]");
		this.rows.delete("a1");
		assertThat(statusAfter(61_000).text()).startsWith("1 rows of this service wait in \"USED\"");
		this.database.jdbc.execute("DROP TABLE used.kafka_queue_outbox");
		assertThat(statusAfter(10_000).behind()).isFalse();
	}

	private OutboxWatch watch(OutboxTable table) {
		OutboxWatch started = new OutboxWatch(table, new Queues(), this.database.clock, () -> true);
		new BackgroundScheduler(this.timer, (name) -> this.timer).start("outbox", Duration.ZERO, started.task());
		return started;
	}

	private OutboxStatus statusAfter(long millis) {
		this.database.pass(millis);
		this.timer.runDue();
		return this.watch.status();
	}

}
