package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Supplier;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;

/** How often the scheduled rows are counted, in simulated time. */
class OutboxWatchTests {

	private static final Duration SLOW = Duration.ofMillis(600);

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private Supplier<Duration> delay = () -> Duration.ZERO;

	private final OutboxTable table = new OutboxTable(new DelayedDatabase(), "shop");

	private final OutboxWatch watch = new OutboxWatch(this.table, new Queues(), this.clock, () -> true);

	@BeforeEach
	void start() {
		this.table.jdbc().execute("RUNSCRIPT FROM 'classpath:io/queuestarter/outbox/schema-h2.sql'");
		new BackgroundScheduler(this.timer, (name) -> this.timer).start("outbox", Duration.ZERO, this.watch.task());
		pass(10);
	}

	@Test
	void oneSlowCountLeavesTheNumberFresh() {
		this.delay = () -> {
			this.delay = () -> Duration.ZERO;
			return SLOW;
		};
		pass(10);

		schedule();
		pass(10);

		assertThat(this.watch.status().scheduled()).isEqualTo(1);
	}

	@Test
	void countsThatStaySlowAreTwoMinutesApart() {
		this.delay = () -> SLOW;
		pass(20);

		schedule();
		pass(60);
		assertThat(this.watch.status().scheduled()).isZero();

		pass(60);
		assertThat(this.watch.status().scheduled()).isEqualTo(1);
	}

	private void schedule() {
		long tomorrow = this.table.inTransaction(OutboxSession::now) + Duration.ofDays(1).toMillis();
		this.table.jdbc()
			.update("INSERT INTO kafka_queue_outbox (id, service, topic, send_at, due_at) VALUES (?, 'shop', 'orders', ?, ?)",
					OutboxTable.newId(), tomorrow, tomorrow);
	}

	private void pass(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.clock.advance(Duration.ofSeconds(1));
			this.timer.runDue();
		}
	}

	private final class DelayedDatabase extends DriverManagerDataSource {

		DelayedDatabase() {
			super(Database.h2());
		}

		@Override
		public Connection getConnection() throws SQLException {
			OutboxWatchTests.this.clock.advance(OutboxWatchTests.this.delay.get());
			return super.getConnection();
		}

	}

}
