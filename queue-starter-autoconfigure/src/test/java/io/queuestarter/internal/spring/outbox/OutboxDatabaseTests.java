package io.queuestarter.internal.spring.outbox;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import com.zaxxer.hikari.HikariDataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.inbox.JdbcInbox;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.ServerProcess;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What the outbox and the inbox need from each database, and what they leave behind. */
@Tag("slow")
class OutboxDatabaseTests {

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	private final ThreadLocal<String> tenant = new ThreadLocal<>();

	static Stream<String> products() {
		return Stream.of("h2", "postgresql", "mariadb", "mysql");
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
	}

	@ParameterizedTest
	@MethodSource("products")
	@Variant(of = "serializableTransactionsWithDifferentNamesDoNotConflict")
	void tenantsWithTheirOwnSchemaShareTheTable(String product) {
		DataSource pool = pool(Database.of(product), 1);
		DataSource database = new DelegatingDataSource(pool) {

			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				Database.useSchema(connection, OutboxDatabaseTests.this.tenant.get());
				return connection;
			}

		};
		String bare = Database.newSchema(pool);
		String withCopy = Database.newSchema(pool);
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(database);
		this.tenant.set(withCopy);
		Database.run(outbox.table.schema().dialect().script(), database);

		for (String schema : List.of(withCopy, bare)) {
			this.tenant.set(schema);
			outbox.commit(() -> {
				outbox.send("orders", schema);
				outbox.sendNamed("cancelled");
				assertThat(outbox.cancel("cancelled")).isTrue();
			});
		}

		assertThat(outbox.relay()).containsExactly(withCopy, bare);
		outbox.jdbc
			.update("INSERT INTO " + withCopy + ".kafka_queue_outbox (id, service, send_at) VALUES ('old', 'shop', 0)");
		try (LogLines log = LogLines.of(OutboxWatch.class.getName(), Level.WARN)) {
			new StrandedRows(outbox.table).warnOfOtherSchemas();
			assertThat(log.texts(Level.WARN)).singleElement().asString().contains(withCopy);
		}
	}

	@ParameterizedTest
	@MethodSource("products")
	void rowsOfAStoppedServiceAreSentAfterTheStatementInTheFinding(String product) {
		DataSource database = pool(Database.of(product), 1);
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(database);
		outbox.commit(() -> outbox.send("orders", "left"));
		outbox.jdbc.update("UPDATE kafka_queue_outbox SET service = ?, due_at = due_at - 61000", "Joe's");
		new StrandedRows(new OutboxTable(database, "Joe's")).writeHeartbeat();
		StrandedRows stranded = new StrandedRows(outbox.table);
		stranded.writeHeartbeat();
		assertThat(stranded.find()).isEmpty();

		outbox.jdbc.update("UPDATE kafka_queue_outbox SET bytes = bytes - 61000 WHERE topic IS NULL");
		outbox.jdbc.execute(stranded.find().get(0).text().split("\n")[1]);

		assertThat(stranded.find()).isEmpty();
		assertThat(outbox.relay()).containsExactly("left");
	}

	@Test
	void routeBehindAnyWrapperIsAcceptedOnlyIfItLeadsToTheRelaysDatabase() {
		String url = Database.postgres();
		DataSource other = pool(Database.postgres(), 1);
		new OutboxWithoutBroker(other);
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return OutboxDatabaseTests.this.tenant.get();
			}

		};
		routing.setTargetDataSources(
				Map.of("other", other, "h2", pool(Database.h2(), 1), "same", pool(url + "&currentSchema=tenant", 1)));
		routing.afterPropertiesSet();
		this.tenant.set("other");
		assertThatException().isThrownBy(() -> new OutboxWithoutBroker(new ProxyDataSource(routing)))
			.withMessageContaining("Give the DataSource a default target");
		routing.setDefaultTargetDataSource(pool(url, 1));
		routing.afterPropertiesSet();
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(new ProxyDataSource(routing));

		for (String route : List.of("other", "h2")) {
			this.tenant.set(route);
			assertThatException().isThrownBy(() -> outbox.commit(() -> outbox.send("orders", route)))
				.withMessageContaining("only on the default target");
		}
		this.tenant.set("same");
		outbox.commit(() -> outbox.send("orders", "same"));

		assertThat(outbox.relay()).containsExactly("same");
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb", "mysql" })
	void startupNamesEachMissingGrant(String product) {
		String url = Database.of(product);
		DataSource owner = pool(url, 1);
		JdbcTemplate jdbc = new OutboxWithoutBroker(owner).jdbc;
		Database.run("io/queuestarter/inbox/schema-" + product + ".sql", owner);
		String user = "u" + Long.toHexString(System.nanoTime());
		String role = product.startsWith("m") ? user + "@localhost" : user;
		jdbc.execute("CREATE USER " + role);
		DataSource limited = new DriverManagerDataSource(
				url.replaceAll("user=\\w+", "user=" + user).replaceAll("&createDatabase.*", ""));
		Map<String, Runnable> startups = Map.of("kafka_queue_outbox",
				() -> new OutboxTable(limited, "shop").prepare(new ArrayList<>()::add, false), "kafka_queue_inbox",
				() -> startInbox(limited));

		startups.forEach((table, startup) -> {
			String grants = table.endsWith("inbox") ? "SELECT, INSERT, DELETE" : "SELECT, INSERT, UPDATE, DELETE";
			jdbc.execute("GRANT " + grants + " ON " + table + " TO " + role);
			startup.run();
			for (String grant : grants.split(", ")) {
				jdbc.execute("REVOKE " + grant + " ON " + table + " FROM " + role);
				assertThatExceptionOfType(QueueConfigurationException.class).as("without %s on %s", grant, table)
					.isThrownBy(startup::run)
					.withMessageMatching("(?is).*" + table + ".*GRANT " + grant + ".*");
				jdbc.execute("GRANT " + grant + " ON " + table + " TO " + role);
			}
		});
	}

	@Test
	void outboxTableOfAnotherRoleIsPassedOver() {
		String url = Database.postgres();
		OutboxWithoutBroker owner = new OutboxWithoutBroker(pool(url, 1));
		String user = "u" + Long.toHexString(System.nanoTime());
		owner.jdbc.execute("CREATE USER " + user + "; GRANT ALL ON kafka_queue_outbox TO " + user
				+ "; CREATE SCHEMA foreign_app; CREATE TABLE foreign_app.kafka_queue_outbox"
				+ " (LIKE kafka_queue_outbox INCLUDING ALL)"
				+ "; INSERT INTO foreign_app.kafka_queue_outbox (id, service, send_at) VALUES ('old', 'shop', 0)");
		DataSource limited = new DriverManagerDataSource(url.replaceAll("user=\\w+", "user=" + user));

		try (LogLines log = LogLines.of(OutboxWatch.class.getName(), Level.WARN)) {
			new StrandedRows(new OutboxTable(limited, "shop")).warnOfOtherSchemas();
			assertThat(log.texts(Level.WARN)).isEmpty();
		}
	}

	/** MySQL sorts in a buffer of 256 KB. */
	@Test
	void largestRowsAreClaimedOnMySql() {
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(pool(Database.mysql(), 1));

		outbox.commit(() -> Stream.of("a", "b").forEach((letter) -> outbox.send("orders", letter.repeat(1_000_000))));

		assertThat(outbox.relay()).map(String::length).containsExactly(1_000_000, 1_000_000);
	}

	@Test
	void tableWithoutTransactionsIsRefused() {
		DataSource database = pool(Database.mariadb(), 1);
		JdbcTemplate jdbc = new OutboxWithoutBroker(database).jdbc;
		Database.run("io/queuestarter/inbox/schema-mariadb.sql", database);
		jdbc.batchUpdate("ALTER TABLE kafka_queue_outbox ENGINE = MyISAM",
				"ALTER TABLE kafka_queue_inbox ENGINE = MyISAM");

		assertThatException().isThrownBy(() -> new OutboxWithoutBroker(database)).withMessageContaining("InnoDB");
		assertThatException().isThrownBy(() -> startInbox(database)).withMessageContaining("InnoDB");
	}

	/** The one connection has no pool that would reset it. */
	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			h2         | SELECT SETTING_VALUE FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = 'QUERY_TIMEOUT'
			postgresql | SHOW ALL
			mariadb    | SHOW VARIABLES WHERE Variable_name RLIKE 'timeout$' OR Variable_name RLIKE 'isolation'
			mysql      | SHOW VARIABLES WHERE Variable_name RLIKE 'timeout$' OR Variable_name RLIKE 'isolation'
			""")
	void connectionKeepsItsSettings(String product, String query) throws SQLException {
		try (SingleConnectionDataSource database = new SingleConnectionDataSource(Database.of(product), true)) {
			Connection connection = database.getConnection();
			connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
			Supplier<List<?>> settings = ThrowingSupplier
				.of(() -> List.of(new JdbcTemplate(database).queryForList(query), connection.getTransactionIsolation(),
						connection.getAutoCommit(), connection.getNetworkTimeout()));
			List<?> before = settings.get();
			OutboxWithoutBroker outbox = new OutboxWithoutBroker(database);
			Database.run("io/queuestarter/inbox/schema-" + product + ".sql", database);

			outbox.commit(() -> {
				List<?> within = settings.get();
				new JdbcInbox(database).add(Set.of("id"));
				outbox.cancel("name");
				outbox.sendNamed("name");
				assertThat(settings.get()).isEqualTo(within);
			});
			assertThat(outbox.relay()).containsExactly("name");
			assertThatException()
				.isThrownBy(() -> outbox.table.inTransaction((session) -> session.queryNumber("no SQL")));

			assertThat(settings.get()).isEqualTo(before);
		}
	}

	@Test
	void otherClientsOfPgBouncerKeepTheirIsolation() {
		String direct = Database.postgres();
		JdbcTemplate owner = new JdbcTemplate(pool(direct, 1));
		owner.execute("ALTER DATABASE " + owner.queryForObject("SELECT current_database()", String.class)
				+ " SET default_transaction_isolation = serializable");
		try (ServerProcess bouncer = ServerProcess.pgBouncer(direct, 1)) {
			OutboxWithoutBroker outbox = new OutboxWithoutBroker(
					pool(Database.through(bouncer.port(), direct) + "&prepareThreshold=0", 2));
			Function<JdbcTemplate, String> isolation = (jdbc) -> jdbc.queryForObject("SHOW transaction_isolation",
					String.class);

			try (OutboxSession session = outbox.table.open(OutboxSession.LONG_TIMEOUT)) {
				assertThat(session.<String>inTransaction((own) -> isolation.apply(own.jdbc())))
					.isEqualTo("read committed");
				assertThat(isolation.apply(outbox.jdbc)).isEqualTo("serializable");
			}
		}
	}

	@ParameterizedTest
	@MethodSource("products")
	void serializableTransactionsWithDifferentNamesDoNotConflict(String product) {
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(pool(Database.of(product), 2));
		outbox.commit(() -> Stream.of("a", "b").forEach(outbox::sendNamed));
		outbox.jdbc.execute((product.equals("postgresql") ? "ANALYZE " : "ANALYZE TABLE ") + outbox.table.name());
		outbox.transactions.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);

		outbox.commit(() -> {
			assertThat(List.of(outbox.cancel("a"), outbox.cancel("missing a"))).containsExactly(true, false);
			OutboxWithoutBroker.onOtherThread(() -> outbox.commit(() -> {
				assertThat(List.of(outbox.cancel("b"), outbox.cancel("missing b"))).containsExactly(true, false);
				outbox.sendNamed("c");
			}));
			outbox.sendNamed("d");
		});

		assertThat(outbox.relay()).containsExactlyInAnyOrder("c", "d");
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb", "mysql" })
	void nameThatHasLeftSinceTheCallersSnapshotCountsAsUnknown(String product) {
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(pool(Database.of(product), 2));
		outbox.commit(() -> Stream.of("cancelled", "replaced").forEach(outbox::sendNamed));
		outbox.transactions.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);

		outbox.commit(() -> {
			outbox.jdbc.queryForList("SELECT id FROM kafka_queue_outbox");
			assertThat(outbox.relay()).hasSize(2);
			assertThat(outbox.cancel("cancelled")).isFalse();
			outbox.sendNamed("replaced");
		});

		assertThat(outbox.relay()).containsExactly("replaced");
	}

	@ParameterizedTest
	@MethodSource("products")
	@Variant(of = "serializableTransactionsWithDifferentNamesDoNotConflict")
	void lockedNamesAndAFailingTopicHoldNoOtherRow(String product) {
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(pool(Database.of(product), 2));
		Runnable sendNames = () -> IntStream.range(0, 600).forEach((number) -> outbox.sendNamed("name" + number));
		outbox.commit(sendNames);
		// New ids go just before the first named row. If InnoDB splits the page there, a
		// lock on that row also covers the gap. This row of another service comes first.
		outbox.jdbc.update("INSERT INTO kafka_queue_outbox (id, service) VALUES ('n', 'other')");
		outbox.commit(() -> {
			outbox.sendNamed("unrelated");
			IntStream.range(0, 501).forEach((number) -> outbox.send("failing", "waits"));
			outbox.send("orders", "healthy");
		});

		outbox.commit(() -> {
			sendNames.run();
			assertThat(outbox.relay("failing")).containsOnly("waits", "healthy", "unrelated");
		});
	}

	@ParameterizedTest
	@Cases(value = { "postgresql", "mysql" }, variants = "mariadb")
	void instanceThatLosesTheNetworkWithinAClaimHoldsNobody(String product) {
		String url = Database.of(product);
		OutboxWithoutBroker healthy = new OutboxWithoutBroker(pool(url, 1));
		healthy.commit(() -> healthy.send("orders", "sent"));
		try (Relay network = new Relay()) {
			network.to(Database.portOf(url));
			OutboxWithoutBroker lost = new OutboxWithoutBroker(pool(Database.through(network.port(), url), 1));

			assertThatException()
				.isThrownBy(() -> new RelayConnection(lost.table, lost.clock).inTransaction((session) -> {
					assertThat(new OutboxLease(lost.table).take(session)).isTrue();
					network.forget();
					return session.now();
				}))
				.withRootCauseInstanceOf(SocketTimeoutException.class);

			assertThat(healthy.relay()).containsExactly("sent");
			lost.commit(() -> lost.send("orders", "on a new connection"));
			assertThat(lost.relay()).containsExactly("on a new connection");
		}
	}

	@Test
	void searchSkipsDeletedRowsButNoRowOfALongTransaction() {
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(pool(Database.postgres(), 2));
		ScanStart scanStart = new ScanStart(outbox.clock);
		List<Long> starts = new ArrayList<>();
		Supplier<Integer> search = () -> outbox.table.inSeparateTransaction((session) -> {
			DueRows.Found found = scanStart.search(session, (from) -> {
				outbox.clock.advance(Duration.ofSeconds(1));
				starts.add(from.seq());
				return new DueRows(outbox.table, session, session.now(), Set.of()).find(from);
			});
			return found.ordered().size() + found.timed().size();
		});
		Runnable sendBoth = () -> {
			outbox.send("orders", "ordered");
			outbox.sendNamed("name" + starts.size() + Thread.currentThread().getName());
		};

		outbox.commit(() -> {
			sendBoth.run();
			for (int round = 0; round < 6; round++) {
				OutboxWithoutBroker.onOtherThread(() -> outbox.commit(sendBoth));
				assertThat(search.get()).isEqualTo(2);
				assertThat(outbox.relay()).hasSize(2);
			}
			assertThat(Collections.max(starts)).isGreaterThan(
					outbox.jdbc.queryForObject("SELECT seq FROM kafka_queue_outbox WHERE send_at = 0", Long.class));
		});

		assertThat(List.of(search.get(), search.get())).as("the rows of the long transaction, until they are sent")
			.containsOnly(2);
	}

	@Test
	@Variant(of = "RelayConnectionTests#withoutNewRowsItIsKeptForAQuarterOfTheWait")
	void relayKeepsItsConnectionOnlyWhileConnectionsAreScarceAndRowsKeepComing() {
		ManualClock clock = new ManualClock();
		AtomicLong waitMillis = new AtomicLong();
		RelayConnection connection = new RelayConnection(
				new OutboxWithoutBroker(new DelegatingDataSource(pool(Database.h2(), 1)) {

					@Override
					public Connection getConnection() throws SQLException {
						clock.advance(Duration.ofMillis(waitMillis.get()));
						return super.getConnection();
					}

				}).table, clock);
		IntPredicate keepsAfter = (idleMillis) -> {
			connection.inTransaction(OutboxSession::now);
			connection.rowCommitted();
			clock.advance(Duration.ofMillis(idleMillis));
			connection.releaseUnlessScarce(false);
			return connection.isBorrowed();
		};

		assertThat(keepsAfter.test(0)).isFalse();
		waitMillis.set(2_000);
		assertThat(IntStream.of(100, 100, 600).mapToObj(keepsAfter::test)).containsExactly(true, true, false);
		assertThat(IntStream.range(0, 150).allMatch((round) -> keepsAfter.test(400))).as("for a whole minute")
			.isFalse();
	}

	@Test
	void callerThatHoldsTheLastConnectionLetsALateCheckPass() {
		DataSource database = pool(Database.h2(), 1);
		OutboxWithoutBroker outbox = new OutboxWithoutBroker(database);
		OutboxTable unchecked = new OutboxTable(database, "shop");

		assertThatException().isThrownBy(() -> outbox.commit(unchecked::schemaForCaller))
			.withMessageContaining("no free connection");

		assertThat(unchecked.schema()).isEqualTo(unchecked.schemaForCaller()).isEqualTo(outbox.table.schema());
	}

	private static void startInbox(DataSource database) {
		new JdbcInbox(database).prepare(new ArrayList<>()::add, () -> new JdbcTransactionManager(database));
	}

	private DataSource pool(String url, int size) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		pool.setMaximumPoolSize(size);
		this.resources.push(pool);
		return pool;
	}

}
