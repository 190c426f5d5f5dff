package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.jdbc.SharedConnection;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What the relay gets after callers have added, replaced and cancelled records. */
class JdbcOutboxStoreTests {

	@AutoClose
	private SimulatedDatabase database;

	private TableRows rows;

	private JdbcOutboxStore store;

	private OutboxClaims claims;

	private TransactionTemplate transactions;

	private int wakes;

	@Test
	void onlyACommittedRecordIsStoredAndWakesTheRelay() {
		start("H2");
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("orders", Broker.bytes("key"),
				Broker.bytes("value"));
		record.headers().add("trace", Broker.bytes("7"));
		this.transactions.executeWithoutResult((status) -> {
			this.store.add(record, null, null);
			status.setRollbackOnly();
		});
		this.transactions.executeWithoutResult((status) -> {
			this.store.add(record, null, null);
			assertThat(this.wakes).isZero();
		});
		assertThat(this.wakes).isOne();
		assertThat(this.claims.claim(Set.of()).rows()).singleElement().satisfies((row) -> {
			assertThat(row.orderKey()).isNotNull();
			assertThat(row.record().key()).isEqualTo("key");
			assertThat(row.record().value()).isEqualTo(record.value());
			assertThat(row.record().headers()).isEqualTo(record.headers());
		});
	}

	@Test
	void scheduledRecordIsDueByTheClockOfTheDatabase() {
		start("H2");
		add("past", null, new OutboxStore.Due(1, false));
		add("delay", null, new OutboxStore.Due(1_000, true));
		add("time", null, new OutboxStore.Due(this.database.now() + 2_000, false));
		this.database.pass(999);
		assertThat(relay()).containsExactly("past");
		this.database.pass(1);
		assertThat(relay()).containsExactly("delay");
		this.rows.table.advance(Duration.ofSeconds(1));
		assertThat(relay()).containsExactly("time");
		assertThat(this.wakes).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "H2", "PostgreSQL", "MySQL", "MariaDB" })
	void nameReplacesAndCancelsOnlyItsRecord(String product) {
		start(product);
		add("old", name("a"), null);
		add("new", name("a"), null);
		add("cancelled", name("b"), null);
		add("other lane", new OutboxStore.Name("orders", "test", "b"), null);
		add("other topic", new OutboxStore.Name("mails", "", "b"), null);
		assertThat(List.of(cancel("b"), cancel("b"))).containsExactly(true, false);
		assertThat(this.database.jdbc.queryForList("SELECT name FROM kafka_queue_outbox", String.class))
			.as("no placeholder is left")
			.containsExactlyInAnyOrder("a", "b", "b");
		assertThat(this.database.count("innodb_snapshot_isolation") > 0).isEqualTo(product.equals("MariaDB"));
		assertThat(this.database.count("(id, service)") > 0).as("a cancel reserves its row")
			.isEqualTo(!product.equals("H2"));
		assertThat(relay()).containsExactlyInAnyOrder("new", "other lane", "other topic");
		assertThat(this.rows.left()).isEmpty();
	}

	@Test
	void onceARecordIsClaimedItsNameCancelsNothingAndCreatesASecondRecord() {
		start("H2");
		add("first", name("a"), null);
		List<OutboxRow> claimed = this.claims.claim(Set.of()).rows();
		assertThat(cancel("a")).isFalse();
		add("second", name("a"), null);
		acknowledge(claimed);
		assertThat(relay()).containsExactly("second");
	}

	@Test
	void callerLearnsThatTheTableWasDropped() {
		start("H2");
		this.database.jdbc.execute("DROP TABLE kafka_queue_outbox");
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> add("a", null, null))
			.withMessageContaining(TableRows.SCRIPT)
			.withStackTraceContaining("BadSqlGrammarException");
	}

	private void start(String product) {
		this.database = new SimulatedDatabase(product);
		this.rows = new TableRows(this.database);
		this.claims = this.rows.newClaims();
		this.transactions = new TransactionTemplate(new JdbcTransactionManager(this.database));
		this.store = new JdbcOutboxStore(
				this.rows.table, new CallerTransaction(this.database,
						new SharedConnection(this.database, this.rows.table::check), Stream::empty),
				() -> this.wakes++);
	}

	private void add(String payload, OutboxStore.Name name, OutboxStore.Due due) {
		String topic = (name != null) ? name.topic() : "orders";
		this.transactions.executeWithoutResult(
				(status) -> this.store.add(new ProducerRecord<>(topic, Broker.bytes(payload)), name, due));
	}

	private boolean cancel(String name) {
		return this.transactions.execute((status) -> this.store.cancel(name(name)));
	}

	private List<String> relay() {
		List<OutboxRow> claimed = this.claims.claim(Set.of()).rows();
		acknowledge(claimed);
		return TableRows.labels(claimed);
	}

	private void acknowledge(List<OutboxRow> claimed) {
		this.claims.finish(new OutboxClaims.Results(claimed, List.of(), Map.of(), List.of()));
	}

	private static OutboxStore.Name name(String text) {
		return new OutboxStore.Name("orders", "", text);
	}

}
