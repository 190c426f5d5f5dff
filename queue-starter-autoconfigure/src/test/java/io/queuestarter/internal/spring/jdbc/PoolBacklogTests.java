package io.queuestarter.internal.spring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A backlog shares Hikari's ten connections with the rest of the application.
 */
@Tag("broker")
class PoolBacklogTests {

	private static final int RECORDS = 600;

	private final String topic = Broker.newTopic("pool", 2);

	@Test
	@Variant(of = "callOutsideTheTransactionKeepsAllSlots")
	void serviceWithAnAuditRowBooksAllRecordsOnceAndLeavesConnectionsFree() {
		try (QueueApp app = start(CallingService.class, Jpa.class, TwoRequests.class)) {
			awaitAllSlots(app);
			assertThat(app.queue("a").figures().limitReason()).isEqualTo(LimitReason.CONNECTION_POOL);
			assertThat(app.queue("a").figures().waiting()).containsEntry(WaitReason.CONNECTION, 243);
			awaitConnections(app, 7 + 2);
			assertBooksAll(app, RECORDS);
			assertThat(app.queue("a").figures().limitReason()).isNotEqualTo(LimitReason.CONNECTION_POOL);
		}
	}

	@Test
	void transactionalQueuesShareThePool() {
		try (QueueApp app = start(TwoQueues.class)) {
			QueueApp.eventually()
				.until(() -> app.queue("a").figures().inFlight() + app.queue("b").figures().inFlight() == 14);
			assertBooksAll(app, 2 * RECORDS);
		}
	}

	@Test
	@Variant(of = "transactionalQueuesShareThePool")
	void limitThatIsSetStays() {
		try (QueueApp app = start(NineCalls.class)) {
			awaitConnections(app, 9);
			assertBooksAll(app, RECORDS);
		}
	}

	@Test
	void entityManagerThatStaysOpenKeepsItsPermit() {
		try (QueueApp app = start(OpenEntityManager.class, Jpa.class)) {
			app.bean(Ledger.class).open.complete(null);
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == RECORDS);

			assertThat(app.bean(Ledger.class).count("booked")).isEqualTo(RECORDS);
			assertThat(app.queue("a").outcomes().retriedCount()).isZero();
			assertThat(app.bean(OpenEntityManager.class).mostOpen).hasValueBetween(2, 8);
		}
	}

	@Test
	void callOutsideTheTransactionKeepsAllSlots() {
		try (QueueApp app = start(CallingProvider.class)) {
			app.bean(Ledger.class).open.complete(null);
			CallingProvider handler = app.bean(CallingProvider.class);
			QueueApp.eventually().until(() -> handler.calls.get() == 250);
			handler.answer.complete(null);
			assertBooksAll(app, RECORDS);
		}
	}

	@Test
	void stopCancelsWaitingCallsInTimeForTheOthersToFinish() {
		try (QueueApp app = start(CallingService.class, TwoRequests.class)) {
			awaitAllSlots(app);
			CompletableFuture<Void> stop = CompletableFuture
				.runAsync(app.bean(KafkaListenerEndpointRegistry.class)::stop, (task) -> new Thread(task).start());
			QueueApp.eventually().until(() -> app.queue("a").outcomes().abandonedCount() == 243);
			app.bean(Ledger.class).open.complete(null);
			stop.join();
			assertThat(app.bean(Ledger.class).count("audited")).isEqualTo(7);
			app.bean(KafkaListenerEndpointRegistry.class).start();
			assertBooksAll(app, RECORDS);
		}
	}

	@Test
	void handlersThatExhaustThePoolWithoutATransactionAreReported() {
		try (QueueApp app = start(WithoutTransaction.class)) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(findings(app, "a")).singleElement()
					.asString()
					.contains("all 10 connections", "lower dispatch.max-in-flight", "up to 7"));
			assertThat(findings(app, "b")).isEmpty();
			app.bean(Ledger.class).open.complete(null);
			QueueApp.eventually().until(() -> findings(app, "a").isEmpty());
		}
	}

	@Test
	@Variant(of = "handlersThatExhaustThePoolWithoutATransactionAreReported")
	void handlersThatExhaustThePoolOnOtherThreadsAreReported() {
		try (QueueApp app = start(OnOtherThreads.class)) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(findings(app, "a")).singleElement()
					.asString()
					.contains("asynchronous handlers"));
			app.bean(Ledger.class).open.complete(null);
		}
	}

	private static List<Finding> findings(QueueApp app, String queue) {
		return app.queue(queue)
			.findings()
			.all()
			.stream()
			.filter((finding) -> finding.kind() == Finding.Kind.POOL_EXHAUSTED)
			.toList();
	}

	private static void awaitAllSlots(QueueApp app) {
		LaneEngine lane = app.queue("a").engines().get(0);
		QueueApp.eventually()
			.until(() -> lane.attempts().stream().filter((each) -> each.clock().isWaitingForPermit()).count() == 243);
	}

	private static void awaitConnections(QueueApp app, int active) {
		QueueApp.eventually()
			.until(() -> app.bean(HikariDataSource.class).getHikariPoolMXBean().getActiveConnections() == active);
	}

	private void assertBooksAll(QueueApp app, int rows) {
		Ledger ledger = app.bean(Ledger.class);
		ledger.open.complete(null);
		QueueApp.eventually()
			.until(() -> ledger.count("audited") >= rows && Broker.committedSum(this.topic, this.topic) == RECORDS);
		assertThat(ledger.count("booked")).isEqualTo(rows);
		assertThat(ledger.count("audited")).isEqualTo(rows);
		assertThat(app.queue("a").outcomes().retriedCount()).isZero();
	}

	private QueueApp start(Class<?>... beans) {
		Broker.sendNumbers(this.topic, 2, RECORDS);
		return QueueApp
			.of(Stream.concat(Stream.of(Database.Beans.class, Ledger.class, Bookings.class), Stream.of(beans))
				.toArray(Class<?>[]::new))
			.with("topic", this.topic)
			.with("url", Database.postgres())
			.start();
	}

	@EnableTransactionManagement
	static class Ledger {

		/** Statements keep their connection until it is completed. */
		final CompletableFuture<Void> open = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);

		private final JdbcTemplate jdbc;

		Ledger(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
			jdbc.execute("CREATE TABLE ledger (kind TEXT, trip TEXT, PRIMARY KEY (kind, trip))");
		}

		void add(String kind, String trip) {
			this.jdbc.update("INSERT INTO ledger VALUES (?, ?)", (statement) -> {
				this.open.join();
				statement.setString(1, kind);
				statement.setString(2, trip);
			});
		}

		int count(String kind) {
			return this.jdbc.queryForObject("SELECT COUNT(*) FROM ledger WHERE kind = ?", Integer.class, kind);
		}

	}

	static class Bookings {

		@Autowired
		private Ledger ledger;

		@Autowired
		private ApplicationEventPublisher events;

		@Transactional
		void book(String trip) {
			this.ledger.add("booked", trip);
			this.events.publishEvent(trip);
		}

		@TransactionalEventListener
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		void audit(String trip) {
			this.ledger.add("audited", trip);
		}

	}

	/** They leave one connection, so that handlers which stand still have no way out. */
	static class TwoRequests {

		TwoRequests(DataSource database, Ledger ledger) throws SQLException {
			List<Connection> taken = List.of(database.getConnection(), database.getConnection());
			ledger.open.whenComplete((result, error) -> taken.forEach(JdbcUtils::closeConnection));
		}

	}

	static class Jpa {

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagers(DataSource database) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(database);
			factory.setManagedTypes(PersistenceManagedTypes.of());
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			return factory;
		}

		@Bean
		@Primary
		JpaTransactionManager jpaTransactions(EntityManagerFactory entityManagers) {
			return new JpaTransactionManager(entityManagers);
		}

	}

	record CallingService(Bookings bookings) {

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		void book(String trip) {
			this.bookings.book(trip);
		}

	}

	static class OpenEntityManager {

		final AtomicInteger mostOpen = new AtomicInteger();

		private final AtomicInteger open = new AtomicInteger();

		@Autowired
		private EntityManagerFactory factory;

		@Autowired
		private JpaTransactionManager transactions;

		@Autowired
		private Ledger ledger;

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		void book(String trip) {
			TransactionTemplate template = new TransactionTemplate(this.transactions);
			try (EntityManager manager = this.factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(manager));
				template.execute((transaction) -> manager.createNativeQuery("SELECT 1").getSingleResult());
				this.mostOpen.accumulateAndGet(this.open.incrementAndGet(), Math::max);
				LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
				template.executeWithoutResult((transaction) -> this.ledger.add("booked", trip));
				this.open.decrementAndGet();
			}
			finally {
				TransactionSynchronizationManager.unbindResource(this.factory);
			}
		}

	}

	record NineCalls(Bookings bookings) {

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}", maxInFlight = "9")
		void book(String trip) {
			this.bookings.book(trip);
		}

	}

	static class TwoQueues {

		@Autowired
		private Bookings bookings;

		@Transactional
		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		void book(String trip) {
			this.bookings.book(trip);
		}

		@Transactional
		@QueueListener(id = "b", topics = "${topic}", groupId = "${topic}-b")
		void refund(String trip) {
			this.bookings.book("refund " + trip);
		}

	}

	static class CallingProvider {

		final AtomicInteger calls = new AtomicInteger();

		final CompletableFuture<Void> answer = new CompletableFuture<>();

		@Autowired
		private Bookings bookings;

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		void book(String trip) throws Exception {
			this.bookings.book(trip);
			this.calls.incrementAndGet();
			this.answer.get();
		}

	}

	record WithoutTransaction(Ledger ledger, Bookings bookings) {

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		void note(String trip) {
			this.ledger.add("noted", trip);
		}

		@QueueListener(id = "b", topics = "${topic}", groupId = "${topic}-b")
		void book(String trip) {
			this.bookings.book(trip);
		}

	}

	record OnOtherThreads(Ledger ledger) {

		@QueueListener(id = "a", topics = "${topic}", groupId = "${topic}")
		CompletableFuture<Void> note(String trip) {
			return CompletableFuture.runAsync(() -> this.ledger.add("noted", trip), (task) -> new Thread(task).start());
		}

	}

}
