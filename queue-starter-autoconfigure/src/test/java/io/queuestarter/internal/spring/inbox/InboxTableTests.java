package io.queuestarter.internal.spring.inbox;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The scripts and the removal of old ids, on each database that has a script.
 */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class InboxTableTests {

	static Stream<String> databases() {
		// A database whose clock shows another time than that of the application.
		return Stream.of(Database.h2(), Database.postgres(),
				Database.mariadb() + "&forceConnectionTimeZoneToSession=false&sessionVariables=time_zone='-08:00'");
	}

	@Test
	@Variant(of = "newInstanceRemovesOldIds")
	void newInstanceRemovesOldIdsOnMySql() {
		newInstanceRemovesOldIds(Database.mysql() + "&sessionVariables=time_zone='-08:00'");
	}

	@ParameterizedTest
	@Cases(value = { "h2", "postgresql", "mariadb" }, variants = "mysql")
	@Variant(of = "InboxTenantTests#tenantUsesTheDefaultTableUntilItHasItsOwn")
	void tenantUsesItsOwnTableOrElseTheSharedOne(String product) throws SQLException {
		try (SingleConnectionDataSource database = new SingleConnectionDataSource(Database.of(product), true)) {
			JdbcInbox inbox = new JdbcInbox(database);
			inbox.prepare((script) -> Database.run(script, database), () -> new JdbcTransactionManager(database));
			InboxCalls calls = new InboxCalls(inbox, new JdbcTransactionManager(database));
			List<Object> booked = new ArrayList<>();
			calls.deliverBatch(booked::add, "shared");
			Database.useSchema(database.getConnection(), Database.newSchema(database));

			calls.deliverBatch(booked::add, "shared", "new");
			assertThat(booked).containsExactly("shared", "new");

			create(database);
			calls.deliverBatch(booked::add, "shared");
			assertThat(booked).containsExactly("shared", "new", "shared");
		}
	}

	@ParameterizedTest
	@MethodSource("databases")
	void tableOfTheSecondReleaseWorksAndGetsItsIndex(String url, CapturedOutput output) {
		DataSource database = new DriverManagerDataSource(url);
		new ResourceDatabasePopulator(
				new FileSystemResource("../queue-starter-autoconfigure/src/test/releases/3c26c42/inbox.sql"))
			.execute(database);
		List<String> scripts = new ArrayList<>();

		new InboxTable(database).prepare(scripts::add);
		removeOnlyOldIds(database);
		create(database);
		new InboxTable(database).prepare(scripts::add);

		assertThat(scripts).hasSize(1);
		assertThat(output).containsOnlyOnce("an index is missing");
		assertThat(new JdbcInbox(database).add(Set.of("ddaab10d-05e5-8dae-9dde-258e802029fd"))).isEmpty();
	}

	@ParameterizedTest
	@MethodSource("databases")
	void newInstanceRemovesOldIds(String url) {
		DataSource database = new DriverManagerDataSource(url);
		create(database);

		removeOnlyOldIds(database);

		JdbcInbox store = new JdbcInbox(database);
		store.exchange(List.of(new IdLifetime("refunds", IdLifetime.UNLIMITED, false, "")));
		assertThat(store.removeBefore(Instant.now().plusSeconds(60))).isOne();
		assertThat(store.exchange(List.of())).map(IdLifetime::age).containsExactly(IdLifetime.UNLIMITED);
	}

	private static void create(DataSource database) {
		new InboxTable(database)
			.prepare((script) -> new ResourceDatabasePopulator(new ClassPathResource(script)).execute(database));
	}

	private static void removeOnlyOldIds(DataSource database) {
		JdbcTemplate jdbc = new JdbcTemplate(database);
		JdbcInbox store = new JdbcInbox(database);
		store.add(IntStream.range(0, Effort.of(2_500, 25_000))
			.mapToObj((number) -> "old-" + number)
			.collect(Collectors.toSet()));
		jdbc.update(
				"UPDATE kafka_queue_inbox SET processed_at = processed_at - INTERVAL '2' HOUR WHERE id LIKE 'old%'");
		store.add(Set.of("young"));

		assertThat(store.removeBefore(Instant.now().minusSeconds(3600))).isEqualTo(1_000);
		Inbox inbox = new Inbox(store, new JdbcTransactionManager(database),
				() -> List.of(new IdLifetime("billing", Duration.ofHours(1), true, "")), TimeSource.SYSTEM);
		ManualClock clock = new ManualClock();
		ManualTimer timer = new ManualTimer(clock);
		try (inbox;
				BackgroundTasks tasks = new BackgroundTasks(new ManualRuntime(
						new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM), timer, timer, null))) {
			tasks.startInbox(inbox);
			clock.advance(Duration.ofSeconds(2));
			timer.runDue();
			assertThat(jdbc.queryForList("SELECT id FROM kafka_queue_inbox WHERE id LIKE 'old%'")).isEmpty();
		}
		assertThat(store.removeBefore(Instant.now().minusSeconds(3600))).isZero();
		assertThat(store.add(Set.of("young"))).isEmpty();
	}

}
