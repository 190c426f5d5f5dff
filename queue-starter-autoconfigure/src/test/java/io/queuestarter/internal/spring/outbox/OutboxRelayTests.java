package io.queuestarter.internal.spring.outbox;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** When the relay runs its rounds, frees the lease and stops, in simulated time. */
class OutboxRelayTests {

	private static final int MAX_ROUNDS = 30;

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	@AutoClose
	private final LogLines log = LogLines.of(OutboxRelay.class.getName(), Level.INFO).withoutEarlierThreads();

	private final ScriptedProducers kafka = new ScriptedProducers();

	private final ManualTimer timer = new ManualTimer(this.database.clock);

	/** The relay sleeps once after each round. */
	private final List<Long> sleptMillis = new ArrayList<>();

	private final Map<Integer, Runnable> afterRound = new HashMap<>();

	private final OutboxRelay relay = new OutboxRelay(this.rows.table,
			new OutboxProducer(this.database.clock, this.kafka, this.kafka), new SleepingClock());

	@BeforeEach
	void start() {
		new BackgroundScheduler(this.timer, (name) -> this.timer).add("outbox", this.relay.task());
		this.relay.start();
	}

	@AfterEach
	void roundsHaveEnded() {
		assertThat(Thread.interrupted()).isFalse();
		assertThat(this.sleptMillis).hasSizeLessThan(MAX_ROUNDS);
	}

	@Test
	void idleRelayLooksEachSecondAndAfterACommit() {
		assertThat(pauseAfter(0)).isEqualTo(1_000);
		assertThat(this.relay.isRunning()).isTrue();
		this.rows.add("a1");
		this.relay.rowCommitted();
		this.timer.runDue();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.database.openConnections()).isZero();
	}

	@Test
	void holderPollsOftenAndFreesTheLeaseAfterATenthOfASecondWithoutRows() {
		this.rows.add("a1");
		this.kafka.onSend = (record) -> this.database.pass(2);
		assertThat(pauseAfter(0)).isEqualTo(20);
		assertThat(this.sleptMillis).as("each round lasts 5 ms").containsExactly(3L, 5L);
		assertThat(pauseAfter(92)).isEqualTo(20);
		assertThat(this.rows.leaseMillis()).isPositive();

		assertThat(pauseAfter(20)).isEqualTo(1_000);
		assertThat(this.rows.leaseMillis()).isZero();
	}

	@Test
	void instanceWithoutTheLeaseSendsNothingAndKeepsNoConnection() {
		this.rows.add("a1");
		this.rows.letAnotherInstanceTakeTheLease();
		exhaustThePool();
		this.database.beforeNext("commit", this.relay::rowCommitted);
		assertThat(pauseAfter(0)).isEqualTo(100);
		assertThat(this.kafka.sent).isEmpty();
		assertThat(this.database.openConnections()).isZero();
	}

	@Test
	void scarceConnectionIsKeptForABacklog() {
		this.rows.add("a1", "b1");
		this.rows.change("%", TableRows.FILLS_A_CLAIM);
		exhaustThePool();
		this.timer.runDue();
		assertThat(this.kafka.sent).containsExactly("a1", "b1");
		assertThat(this.database.count("connect")).isOne();
	}

	@Test
	void refusalFreesTheLeaseAndIsLoggedOnce() {
		this.rows.add("a1");
		this.kafka.refuse("a1", new RecordTooLargeException("First"), new RecordTooLargeException("Second"));
		this.timer.runDue();
		assertThat(this.rows.leaseMillis()).isZero();
		assertThat(this.sleptMillis).as("time for another instance").startsWith(20L);

		pauseAfter(30_000);
		assertThat(this.kafka.sent).containsExactly("a1", "a1");
		assertThat(this.log.texts(Level.WARN)).singleElement().asString().contains("a1 to 'orders'", "First");
	}

	@Test
	void rowsThatCannotBeDeletedAreNotSentAgain() {
		this.rows.add("a1");
		this.database.failNext("DELETE", new SQLException("Denied"));
		this.database.failNext("DELETE", new SQLException("Still denied"));
		this.timer.runDue();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).isEmpty();
		assertThat(this.sleptMillis).startsWith(1_000L, 1_000L);
		assertThat(this.log.texts(Level.WARN)).singleElement().asString().endsWith("Denied");
		assertThat(this.log.texts(Level.INFO)).containsExactly("The outbox can use its table again");
	}

	/** The first round waits for the answer in real time. */
	@Test
	void slowSendFreesTheLeaseAndAStopWaitsForItsAnswer() {
		this.rows.add("a1", "m1");
		this.rows.change("m1", "topic = 'mails'");
		this.afterRound.put(10, this.kafka.delay("a1"));
		assertThat(pauseAfter(0)).isEqualTo(100);
		assertThat(this.rows.left()).containsExactly("a1");
		assertThat(this.rows.leaseMillis()).isZero();

		stop();
		assertThat(this.kafka.sent).containsExactly("a1", "m1");
		assertThat(this.rows.left()).isEmpty();
	}

	@Test
	void stopSendsTheLastRowsAndReturnsLeaseAndConnection() {
		this.rows.add("a1");
		exhaustThePool();
		this.kafka.onSend = (record) -> this.relay.rowCommitted();
		this.timer.runDue();
		assertThat(this.database.openConnections()).isOne();

		this.rows.add("a2");
		stop();
		assertThat(this.relay.isRunning()).isFalse();
		assertThat(this.rows.leaseMillis()).isZero();
		assertThat(this.database.openConnections()).isZero();
		assertThat(this.kafka.closed).isZero();
		assertThat(this.log.textsFrom(Level.INFO)).isEmpty();

		this.rows.add("a3");
		pauseAfter(1_000);
		assertThat(this.kafka.sent).containsExactly("a1", "a2");
	}

	@Test
	void stopThatTimesOutClosesTheProducerAndWarns() {
		this.rows.add("a1");
		this.timer.runDue();
		this.relay.stopWithStepTimeout(Duration.ZERO);
		assertThat(this.kafka.closed).isOne();
		assertThat(this.log.texts(Level.WARN)).singleElement().asString().contains("sent again after 10 s");
	}

	@Test
	void stopThatCannotWaitClosesTheProducerAndWarns() {
		this.rows.add("a1");
		this.timer.runDue();
		Thread.currentThread().interrupt();
		this.relay.stop();
		assertThat(Thread.interrupted()).isTrue();
		assertThat(this.kafka.closed).isOne();
		assertThat(this.log.texts(Level.WARN)).singleElement().asString().contains("sent again after 10 s");
	}

	@Test
	void interruptedRoundIsFinishedByTheNextWithoutASecondCopy() {
		this.rows.add("a1");
		this.kafka.onSend = (record) -> Thread.currentThread().interrupt();
		assertThat(pauseAfter(0)).isEqualTo(1_000);
		assertThat(Thread.interrupted()).isTrue();

		pauseAfter(1_000);
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).isEmpty();
	}

	@Test
	void closedRelayStartsNoFurtherRound() {
		this.rows.add("a1", "a2");
		this.rows.change("a1", TableRows.FILLS_A_CLAIM);
		this.afterRound.put(1, this.relay::close);
		this.timer.runDue();
		assertThat(this.rows.left()).containsExactly("a2");
	}

	private void exhaustThePool() {
		this.database.beforeEach("connect", () -> this.database.pass(400));
	}

	/** Lets time pass and the relay run. Returns the milliseconds until its next run. */
	private long pauseAfter(long millis) {
		this.database.pass(millis);
		this.timer.runDue();
		return TimeUnit.NANOSECONDS.toMillis(this.timer.delaysNanos().get(0));
	}

	private void stop() {
		Future<?> stop = CompletableFuture.runAsync(this.relay::stop, (task) -> new Thread(task).start());
		Awaitility.await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> {
			this.timer.runDue();
			return stop.isDone();
		});
		Broker.await(stop);
	}

	private void endRound(Duration sleep) {
		this.sleptMillis.add(sleep.toMillis());
		assertThat(this.sleptMillis).hasSizeLessThan(MAX_ROUNDS);
		this.database.pass(Math.max(0, sleep.toMillis()));
		Optional.ofNullable(this.afterRound.get(this.sleptMillis.size())).ifPresent(Runnable::run);
	}

	private final class SleepingClock implements TimeSource {

		@Override
		public long nanoTime() {
			return OutboxRelayTests.this.database.clock.nanoTime();
		}

		@Override
		public Instant now() {
			return OutboxRelayTests.this.database.clock.now();
		}

		@Override
		public void sleep(Duration duration) {
			endRound(duration);
		}

	}

}
