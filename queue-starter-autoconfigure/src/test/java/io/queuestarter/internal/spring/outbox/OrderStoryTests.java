package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.ServerProcess;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Three instances take orders from the commit to their end, through kills, an outage of
 * the broker and a silent network. PostgreSQL is behind PgBouncer.
 */
@Tag("slow")
class OrderStoryTests {

	private static final int ORDERS = Effort.of(1_000, 1_500, 20_000);

	/**
	 * The broker is down in the second, the network goes silent in the third, and each
	 * other one kills an instance.
	 */
	private static final int ROUNDS = Effort.of(2, 3, 10);

	private final List<ChildJvm> workers = new ArrayList<>();

	private final Relay network = new Relay();

	@TempDir
	private Path folder;

	private JdbcTemplate jdbc;

	static Stream<String> databases() {
		return Stream.of("postgresql", "mariadb", "mysql").limit(Effort.of(1, 3));
	}

	@ParameterizedTest
	@MethodSource("databases")
	@Variant(of = "SecondCopyTests#orderIsChargedOrFailedUntilItIsMergedOrCorrected")
	void eachCommittedOrderEndsOnceAndNoOtherDoes(String product) {
		String direct = Database.of(product);
		boolean isPostgres = product.equals("postgresql");
		try (this.network;
				ServerProcess bouncer = isPostgres ? ServerProcess.pgBouncer(direct, 40) : null;
				HikariDataSource database = new HikariDataSource();
				BrokerProcess broker = BrokerProcess.start(this.folder,
						Map.of("broker.session.timeout.ms", "4000", "broker.heartbeat.interval.ms", "500"))) {
			database.setJdbcUrl(direct);
			this.jdbc = new JdbcTemplate(database);
			createTables();
			this.network.to(isPostgres ? bouncer.port() : Database.portOf(direct));
			String url = Database.through(this.network.port(), direct) + limitShopTransactions(isPostgres);
			broker.createTopic(OrderWorker.TOPIC, 6);
			IntStream.range(0, Effort.of(2, 3, 3)).forEach((number) -> startWorker(broker, url));

			IntStream.range(0, ROUNDS).forEach((round) -> play(round, broker, url));

			awaitCount("requests", (count) -> count == 0);
			awaitCount("kafka_queue_outbox WHERE topic IS NOT NULL", (count) -> count == 0);
			awaitCount("effects", (count) -> count >= ORDERS * 9 / 10);
			awaitCommits(broker);
			assertEffects();
			assertOrderOfKeys(broker);
		}
		finally {
			this.workers.forEach(ChildJvm::close);
		}
	}

	/**
	 * In a silent network, the shop's own transactions need limits. They are longer than
	 * those of the outbox. Returns the parameters for the address.
	 */
	private String limitShopTransactions(boolean isPostgres) {
		if (!isPostgres) {
			return "&socketTimeout=20000&sessionVariables=wait_timeout=20";
		}
		this.jdbc.execute("ALTER DATABASE " + this.jdbc.queryForObject("SELECT current_database()", String.class)
				+ " SET idle_in_transaction_session_timeout = '20s'");
		return "&socketTimeout=20&prepareThreshold=0";
	}

	private void createTables() {
		this.jdbc.batchUpdate("CREATE TABLE requests (id INT PRIMARY KEY, action VARCHAR(10), due BIGINT)",
				"CREATE INDEX next_request ON requests (action, due)",
				"CREATE TABLE customers (id INT PRIMARY KEY, orders TEXT)",
				"CREATE TABLE effects (id INT, effect VARCHAR(10))");
		IntStream.range(0, OrderWorker.CUSTOMERS)
			.forEach((id) -> this.jdbc.update("INSERT INTO customers VALUES (?, '')", id));
	}

	private void startWorker(BrokerProcess broker, String url) {
		this.workers.add(ChildJvm.start(OrderWorker.class, this.folder.resolve("worker.log"), List.of("--url=" + url,
				"--spring.kafka.bootstrap-servers=" + broker.bootstrap(), "--spring.main.web-application-type=none",
				"--spring.kafka.consumer.properties.session.timeout.ms=3000",
				"--spring.kafka.consumer.heartbeat-interval=500ms", "--kafka-queue.inbox.initialize-schema=always",
				"--kafka-queue.outbox.enabled=true", "--kafka-queue.outbox.initialize-schema=always")));
	}

	/** The fault comes while orders are placed, sent and charged. */
	private void play(int round, BrokerProcess broker, String url) {
		int size = ORDERS / ROUNDS;
		request(round * size, size / 2);
		awaitCount("effects WHERE effect = 'failed' AND id >= " + round * size, (count) -> count > 0);
		request(round * size + size / 2, size / 2);
		awaitCount("requests WHERE action = 'place'", (count) -> count < size / 3);
		if (round == 1) {
			broker.kill();
			awaitCount("requests", (count) -> count == 0);
			broker.restart();
		}
		else if (round == 2) {
			this.network.forget();
		}
		else {
			this.workers.remove(0).kill();
			if (Effort.HAS_VARIANTS) {
				startWorker(broker, url);
			}
		}
	}

	private void request(int first, int count) {
		this.jdbc.batchUpdate("INSERT INTO requests VALUES (?, 'place', ?)",
				IntStream.range(first, first + count).mapToObj((id) -> new Object[] { id, id }).toList());
	}

	private void awaitCount(String rows, Predicate<Integer> isReached) {
		ProcessTrial.eventually()
			.alias(rows)
			.until(() -> this.jdbc.queryForObject("SELECT COUNT(*) FROM " + rows, Integer.class), isReached);
	}

	/** A second copy may be the last record. */
	private static void awaitCommits(BrokerProcess broker) {
		try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
			for (String group : List.of(OrderWorker.TOPIC, OrderWorker.TOPIC + ".letters")) {
				ProcessTrial.eventually()
					.untilAsserted(() -> assertThat(Broker.lag(admin, group).values()).containsOnly(0L));
			}
		}
	}

	private void assertEffects() {
		Map<Integer, String> effects = new HashMap<>();
		this.jdbc.query("SELECT id, effect FROM effects",
				(row, number) -> effects.merge(row.getInt(1), row.getString(2), String::concat));
		for (int order = 0; order < ORDERS; order++) {
			assertThat(effects.getOrDefault(order, "")).as("effects of order %d", order).matches(switch (order % 10) {
				case 0 -> "";
				case 1 -> "failed";
				case 2, 3 -> "cancelled|charged";
				case 4 -> "failed|charged";
				default -> "charged";
			});
		}
		assertThat(effects).containsValue("cancelled");
	}

	private void assertOrderOfKeys(BrokerProcess broker) {
		Map<String, Set<String>> firstCopies = new HashMap<>();
		Broker.records(broker.bootstrap(), OrderWorker.TOPIC)
			.stream()
			.filter((record) -> record.key() != null)
			.forEach((record) -> firstCopies
				.computeIfAbsent(new String(record.key(), StandardCharsets.UTF_8), (key) -> new LinkedHashSet<>())
				.add(new String(record.value(), StandardCharsets.UTF_8)));
		assertThat(firstCopies).hasSize(OrderWorker.CUSTOMERS)
			.allSatisfy((customer, orders) -> assertThat(orders).containsExactly(this.jdbc
				.queryForObject("SELECT orders FROM customers WHERE id = ?", String.class, Integer.valueOf(customer))
				.split(" ")));
	}

}
