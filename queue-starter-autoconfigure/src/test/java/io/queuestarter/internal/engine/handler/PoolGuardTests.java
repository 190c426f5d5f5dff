package io.queuestarter.internal.engine.handler;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Answers;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.internal.engine.handler.pool.PoolUser;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link PoolGuard} and its permits, with Hikari's ten connections.
 */
class PoolGuardTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final ManualClock clock = new ManualClock();

	private final PartitionRange range = Records
		.range(new Dispatcher<>(8, 0, Runnable::run, (task, slot) -> true, () -> {
		}));

	private final List<HikariDataSource> pools = new ArrayList<>();

	private final HikariDataSource pool = newPool();

	private final JdbcTransactionManager manager = managerOf(this.pool, this.pool);

	private final PoolUser lane = laneWith(0);

	/** Each permit lets one call pass {@link #hold()}. */
	private final Semaphore proceed = new Semaphore(0, true);

	private final List<Call> calls = new ArrayList<>();

	private Circuit circuit = Trust.circuit();

	@AfterEach
	void close() {
		finishAll();
		this.pools.forEach(HikariDataSource::close);
	}

	@Test
	void handlersLeaveThreeOfTenConnectionsToOtherThreads() {
		startHolding(20, this.lane);
		awaitCalls(7, 13);
		inTransaction(() -> inTransaction(() -> inTransaction(() -> assertThat(active()).isEqualTo(10))));
		assertAllSucceed();
	}

	@Test
	void waitingCostsNoTime() {
		PoolUser nine = laneWith(9);
		startHolding(9, nine);
		awaitCalls(9, 0);
		Attempt waiter = start(nine, () -> {
			this.clock.advance(Duration.ofSeconds(1));
			inTransaction(this::hold);
		}).attempt;
		awaitCalls(9, 1);
		this.clock.advance(Duration.ofHours(1));
		assertThat(waiter.isOverdue(this.clock.nanoTime())).isFalse();
		assertThat(waiter.clock().isHalfOver(this.clock.nanoTime())).isFalse();
		this.proceed.release();
		awaitCalls(9, 0);
		assertThat(waiter.remaining()).hasSeconds(29);
		this.clock.advance(Duration.ofSeconds(29));
		assertThat(waiter.isOverdue(this.clock.nanoTime())).isTrue();
	}

	@Test
	void callsThatHoldAllPermitsGetSecondAndThirdConnections() {
		for (int index = 0; index < 7; index++) {
			start(this.lane, () -> inTransaction(() -> {
				hold();
				afterCommit(() -> inTransaction(() -> inTransaction(this::hold)));
			}));
		}
		awaitCalls(7, 0);
		this.proceed.release(7);
		awaitCalls(1, 6);
		assertThat(active()).isEqualTo(9);
		assertAllSucceed();
	}

	@Test
	void innerTransactionBeginsAnywayAfterTenSeconds() {
		startHolding(5, this.lane);
		CountDownLatch full = new CountDownLatch(1);
		for (int index = 0; index < 2; index++) {
			start(this.lane, () -> inTransaction(() -> {
				QueueApp.eventually().until(() -> full.getCount() == 0);
				inTransaction(this::hold);
			}));
		}
		QueueApp.eventually().until(() -> active() == 7);
		full.countDown();
		awaitCalls(6, 1);
		this.clock.advance(Duration.ofSeconds(10));
		awaitCalls(7, 0);
	}

	@Test
	void twoPoolsAreUsedInOppositeOrders() {
		HikariDataSource second = newPool();
		TransactionTemplate other = new TransactionTemplate(managerOf(second, second));
		for (int index = 0; index < 10; index++) {
			start(this.lane, () -> inTransaction(() -> {
				hold();
				other.execute((transaction) -> true);
			}));
			start(this.lane, () -> other.executeWithoutResult((transaction) -> {
				hold();
				inTransaction(Thread::yield);
			}));
		}
		awaitCalls(14, 6);
		assertAllSucceed();
	}

	@Test
	void otherLaneStartsAtOnceAndThenGetsAnEqualShare() {
		startHolding(20, this.lane);
		awaitCalls(7, 13);
		startHolding(10, laneWith(0));
		awaitCalls(8, 22);
		this.proceed.release(3);
		awaitCalls(7, 20);
		assertThat(this.calls.subList(20, 30)).filteredOn((call) -> call.attempt.clock().holdsPermit()).hasSize(3);
	}

	@ParameterizedTest
	@CsvSource({ "9, 0, 9", "4, 5, 9", "5, 5, 9", "9, 9, 9", "10, 0, 10", "20, 0, 7" })
	void limitsThatAreSetApplyIfTheyFitThePool(int first, int second, int permits) {
		startHolding(first, laneWith(first));
		startHolding(second, laneWith(second));
		awaitCalls(permits, first + second - permits);
	}

	@Test
	void limitOfOneLaneGivesNoPermitsToAnother() {
		startHolding(1, laneWith(10));
		awaitCalls(1, 0);
		startHolding(10, this.lane);
		awaitCalls(7, 4);
	}

	@Test
	void waitersFailDuringALongOutagePause() {
		startHolding(9, laneWith(9));
		awaitCalls(9, 0);
		this.circuit = mock(Circuit.class, Answers.RETURNS_DEEP_STUBS);
		given(this.circuit.pauseOf(null).isPaused()).willReturn(true);
		Call waiter = start(this.lane, () -> inTransaction(this::hold));
		advanceUntilEndOf(waiter);
		assertFails(waiter, "fail slowly");
	}

	@Test
	void cancelledCallStopsWaiting() {
		startHolding(7, this.lane);
		awaitCalls(7, 0);
		Call waiter = start(this.lane, () -> inTransaction(this::hold));
		awaitCalls(7, 1);
		waiter.attempt.cancellation().cancel();
		assertFails(waiter, "database connection");
		assertAllPermitsAreReturned();
	}

	@Test
	void waitersFailIfStuckHandlersKeepAllPermits() {
		startHolding(9, laneWith(9));
		awaitCalls(9, 0);
		this.calls.forEach((call) -> call.attempt.cancellation().cancel());
		Call waiter = start(this.lane, () -> inTransaction(this::hold));
		advanceUntilEndOf(waiter);
		assertFails(waiter, "handlers that have timed out keep their transactions open");
	}

	@Test
	void waitersFailIfNoTransactionCanBegin() {
		this.manager.addListener(new TransactionExecutionListener() {

			@Override
			public void beforeBegin(TransactionExecution transaction) {
				hold();
			}

		});
		startHolding(9, laneWith(9));
		awaitCalls(9, 0);
		Call waiter = start(this.lane, () -> inTransaction(this::hold));
		advanceUntilEndOf(waiter);
		assertFails(waiter, "the database is unreachable");
	}

	@Test
	void permitsAreReturnedHoweverATransactionEnds() {
		TransactionTemplate savepoint = new TransactionTemplate(this.manager);
		savepoint.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		start(this.lane, () -> inTransaction(() -> savepoint.executeWithoutResult(TransactionStatus::setRollbackOnly)));
		start(this.lane, () -> inTransaction(() -> Integer.parseInt("rollback")));
		start(this.lane, () -> inTransaction(() -> afterCommit(() -> Integer.parseInt("too late"))));
		start(this.lane, () -> this.manager.getTransaction(null));
		start(this.lane, () -> inTransaction(
				() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void beforeCommit(boolean readOnly) {
						throw new CannotCreateTransactionException("Spring reports this end to no listener");
					}

				})));
		assertAllPermitsAreReturned();
	}

	@Test
	void transactionsWithoutAConnectionGetFurtherPermits() {
		TransactionTemplate lazy = new TransactionTemplate(
				managerOf(new LazyConnectionDataSourceProxy(this.pool), this.pool));
		for (int index = 0; index < 30; index++) {
			start(this.lane, () -> lazy.executeWithoutResult((transaction) -> hold()));
		}
		awaitCalls(7, 23);
		for (int ended = 1; ended <= 3; ended++) {
			this.proceed.release();
			awaitCalls(7 + 3 * ended, 23 - 4 * ended);
		}
		// The second connection of another lane takes nothing away.
		assertThat(start(laneWith(0), () -> inTransaction(() -> inTransaction(Thread::yield))).end)
			.succeedsWithin(TIMEOUT);
		this.proceed.release();
		awaitCalls(19, 7);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void readsWithoutAConnectionOfThePoolGetFurtherPermitsButWritesDoNot(boolean hasReplica) {
		LazyConnectionDataSourceProxy database = new LazyConnectionDataSourceProxy(this.pool);
		HikariDataSource replica = newPool();
		replica.getHikariConfigMXBean().setMaximumPoolSize(40);
		database.setReadOnlyDataSource(replica);
		TransactionTemplate reading = new TransactionTemplate(managerOf(database, this.pool));
		reading.setReadOnly(true);
		int count = hasReplica ? 40 : 150;
		for (int index = 0; index < count; index++) {
			start(this.lane, () -> reading.executeWithoutResult((transaction) -> {
				if (hasReplica) {
					new JdbcTemplate(database).execute("SELECT 1");
				}
				hold();
			}));
		}
		for (int ended = 0; 7 + 4 * ended < count; ended++) {
			awaitCalls(7 + 3 * ended, count - 7 - 4 * ended);
			this.proceed.release();
		}
		int open = hasReplica ? 31 : 114;
		awaitCalls(open, 0);

		for (int index = 0; index < 10; index++) {
			start(this.lane, () -> new TransactionTemplate(reading.getTransactionManager())
				.executeWithoutResult((transaction) -> hold()));
		}
		QueueApp.eventually()
			.until(() -> this.calls.stream().filter((call) -> call.attempt.clock().isWaitingForPermit()).count() >= 3);
	}

	@Test
	void callThatStoresATokenUnderALockGetsPastThoseThatNeedIt() {
		CompletableFuture<Void> renewed = new CompletableFuture<>();
		CompletableFuture<Void> stored = new CompletableFuture<>();
		start(this.lane, () -> {
			renewed.join();
			inTransaction(Thread::yield);
			stored.complete(null);
		});
		IntStream.range(0, 20).forEach((index) -> start(this.lane, () -> inTransaction(stored::join)));
		awaitCalls(0, 13);
		this.clock.advance(Duration.ofSeconds(4));
		renewed.complete(null);
		awaitCalls(0, 14);

		this.clock.advance(Duration.ofSeconds(1));

		assertAllSucceed();
	}

	@Test
	void wayOutAdmitsOneCallAtATimeAndLeavesTheLastConnection() {
		startHolding(20, this.lane);
		awaitCalls(7, 13);
		this.clock.advance(Duration.ofSeconds(5));
		awaitCalls(8, 12);
		this.clock.advance(Duration.ofSeconds(5));
		awaitCalls(9, 11);

		this.clock.advance(Duration.ofSeconds(10));
		startHolding(1, this.lane);

		awaitCalls(9, 12);
		assertThat(start(laneWith(0), () -> inTransaction(Thread::yield)).end).as("the first call of another lane")
			.succeedsWithin(TIMEOUT);
	}

	@Test
	void wayOutLeavesRoomForAnInnerTransaction() {
		assertThat(start(this.lane, () -> inTransaction(() -> inTransaction(Thread::yield))).end)
			.succeedsWithin(TIMEOUT);
		startHolding(20, this.lane);
		awaitCalls(7, 13);
		this.clock.advance(Duration.ofSeconds(5));
		awaitCalls(8, 12);

		this.clock.advance(Duration.ofSeconds(10));
		startHolding(1, this.lane);

		awaitCalls(8, 13);
	}

	@Test
	void sessionsThatHaveAllConnectionsGetPastTheHoldersOfPermits() {
		CompletableFuture<Void> read = new CompletableFuture<>();
		for (int index = 0; index < 10; index++) {
			start(this.lane, () -> inSession(() -> {
				read.join();
				inTransaction(Thread::yield);
			}));
		}
		QueueApp.eventually().until(() -> active() == 10);
		IntStream.range(0, 7).forEach((index) -> start(this.lane, () -> inTransaction(Thread::yield)));
		QueueApp.eventually().until(() -> this.pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 7);

		read.complete(null);

		assertAllSucceed();
	}

	private void inSession(Runnable work) {
		Connection connection = DataSourceUtils.getConnection(this.pool);
		TransactionSynchronizationManager.bindResource(this.pool, new ConnectionHolder(connection));
		try {
			work.run();
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this.pool);
			JdbcUtils.closeConnection(connection);
		}
	}

	private void advanceUntilEndOf(Call call) {
		QueueApp.eventually().until(() -> {
			this.clock.advance(TIMEOUT);
			return call.end.isDone();
		});
	}

	private static void assertFails(Call call, String reason) {
		assertThat(call.end).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(CannotCreateTransactionException.class)
			.withMessageContaining(reason);
	}

	private void assertAllSucceed() {
		finishAll();
		assertThat(this.calls).allSatisfy((call) -> call.end.get());
	}

	private void assertAllPermitsAreReturned() {
		finishAll();
		startHolding(8, this.lane);
		awaitCalls(7, 1);
	}

	private void finishAll() {
		this.proceed.release(1000);
		QueueApp.eventually().until(() -> this.calls.stream().allMatch((call) -> call.end.isDone()));
		this.proceed.drainPermits();
	}

	private void awaitCalls(int holding, int waiting) {
		QueueApp.eventually().untilAsserted(() -> {
			assertThat(this.calls).filteredOn((call) -> call.attempt.clock().isWaitingForPermit()).hasSize(waiting);
			assertThat(this.proceed.availablePermits()).isZero();
			assertThat(this.proceed.getQueueLength()).isEqualTo(holding);
		});
	}

	private void startHolding(int count, PoolUser user) {
		IntStream.range(0, count).forEach((index) -> start(user, () -> inTransaction(this::hold)));
	}

	private Call start(PoolUser user, Runnable handler) {
		NoAnswers answers = new NoAnswers();
		Attempt attempt = this.range
			.admit(Records.record(Records.partition(0), this.calls.size(), 10), RecordContext.DEFAULT, 0)
			.start(answers, 0, this.clock, TIMEOUT, this.circuit);
		BatchCall batch = new BatchCall(List.of(attempt), answers, user, new BatchOrder(null));
		Call call = new Call(attempt, CompletableFuture.runAsync(() -> {
			batch.enter();
			try {
				handler.run();
			}
			finally {
				batch.leave();
			}
		}, (worker) -> new Thread(worker).start()));
		this.calls.add(call);
		return call;
	}

	private void hold() {
		this.proceed.acquireUninterruptibly();
		Thread.interrupted();
	}

	private void inTransaction(Runnable work) {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		template.executeWithoutResult((transaction) -> work.run());
	}

	private static void afterCommit(Runnable work) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				work.run();
			}

		});
	}

	private int active() {
		return this.pool.getHikariPoolMXBean().getActiveConnections();
	}

	private HikariDataSource newPool() {
		HikariDataSource created = new HikariDataSource();
		created.setJdbcUrl(Database.h2());
		new JdbcTemplate(created).execute("SELECT 1");
		this.pools.add(created);
		return created;
	}

	private static JdbcTransactionManager managerOf(DataSource database, HikariDataSource pool) {
		JdbcTransactionManager created = new JdbcTransactionManager(database);
		new TransactionGuard().postProcessAfterInitialization(created, "manager");
		new PoolGuard(
				(same) -> Optional.of(new ConnectionPool(pool, 10, pool.getHikariPoolMXBean()::getActiveConnections)))
			.postProcessAfterInitialization(created, "manager");
		return created;
	}

	private static PoolUser laneWith(int configuredCalls) {
		return (size) -> (configuredCalls <= size) ? configuredCalls : 0;
	}

	private record Call(Attempt attempt, CompletableFuture<Void> end) {
	}

}
