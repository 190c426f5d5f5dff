package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.internal.spring.jdbc.SharedConnection;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;

/**
 * The table of an outbox with its callers and claims. The test takes the broker's part.
 */
final class OutboxWithoutBroker {

	final ManualClock clock = new ManualClock();

	final OutboxTable table;

	final JdbcTemplate jdbc;

	final TransactionTemplate transactions;

	private final JdbcOutboxStore store;

	private final RelayConnection connection;

	private final OutboxClaims claims;

	OutboxWithoutBroker(DataSource database) {
		this.table = new OutboxTable(database, "shop");
		this.table.prepare((script) -> Database.run(script, database), true);
		this.jdbc = new JdbcTemplate(database);
		this.transactions = new TransactionTemplate(new JdbcTransactionManager(database));
		this.store = new JdbcOutboxStore(this.table,
				new CallerTransaction(database, new SharedConnection(database, this.table::check), Stream::empty),
				() -> {
				});
		this.connection = new RelayConnection(this.table, this.clock);
		this.claims = new OutboxClaims(this.table, this.connection, this.clock);
	}

	void commit(Runnable work) {
		this.transactions.executeWithoutResult((status) -> work.run());
	}

	void send(String topic, String value) {
		this.store.add(new ProducerRecord<>(topic, Broker.bytes(value)), null, null);
	}

	void sendNamed(String name) {
		this.store.add(new ProducerRecord<>("orders", Broker.bytes(name)), new OutboxStore.Name("orders", "", name),
				null);
	}

	boolean cancel(String name) {
		return this.store.cancel(new OutboxStore.Name("orders", "", name));
	}

	/** Claims and deletes the rows of one round, and returns their payloads. */
	List<String> relay(String... failingTopics) {
		List<OutboxRow> rows = new ArrayList<>();
		onOtherThread(() -> {
			rows.addAll(this.claims.claim(Set.of(failingTopics)).rows());
			this.claims.finish(new OutboxClaims.Results(rows, List.of(), Map.of(), List.of()));
			this.claims.freeLease();
			this.connection.release();
		});
		return rows.stream().map((row) -> new String(row.payload(), StandardCharsets.UTF_8)).toList();
	}

	static void onOtherThread(Runnable work) {
		Broker.await(CompletableFuture.runAsync(work, (task) -> new Thread(task).start()));
	}

}
