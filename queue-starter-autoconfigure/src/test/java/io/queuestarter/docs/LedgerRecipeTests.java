package io.queuestarter.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The guide's recipe for a ledger books each entry once and in order, although an
 * instance freezes in a transaction.
 */
@Tag("slow")
class LedgerRecipeTests {

	private static final int ACCOUNTS = 10;

	private static final int ENTRIES = 100;

	@Test
	@Variant(of = "InboxTests#attemptThatTimedOutBooksNothing")
	void frozenInstanceBooksNothingTwiceOrLate(@TempDir Path folder) throws IOException {
		String topic = Broker.newTopic("entries", 2);
		String url = Database.postgres();
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
		jdbc.execute("CREATE TABLE entry (position BIGSERIAL, account TEXT, number INT)");
		Broker.sendAll(IntStream.range(0, ACCOUNTS * ENTRIES)
			.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes("account-" + number % ACCOUNTS),
					Broker.bytes(Integer.toString(number / ACCOUNTS)))));
		List<String> settings = Stream.concat(recipe(), Stream.of("topic=" + topic, "database=" + url,
				"spring.kafka.bootstrap-servers=" + Broker.bootstrap(), "kafka-queue.inbox.initialize-schema=always"))
			.toList();

		try (ChildJvm frozen = ChildJvm.start(Instance.class, folder.resolve("frozen.log"), settings)) {
			RigService.duringStartup().pollInterval(Duration.ofMillis(10)).until(() -> booked(jdbc) > 0);
			frozen.freeze();
			int before = booked(jdbc);
			try (QueueApp other = Instance.start(settings)) {
				RigService.patiently().until(() -> booked(jdbc) > before + ACCOUNTS * ENTRIES / 4);
				frozen.thaw();

				RigService.patiently()
					.during(Duration.ofSeconds(1))
					.until(() -> Broker.committedSum(topic, topic) == ACCOUNTS * ENTRIES);
				assertThat(other.queue("ledger").settings().properties().takeoverTime()).hasSeconds(8);
			}
		}

		for (int account = 0; account < ACCOUNTS; account++) {
			assertThat(jdbc.queryForList("SELECT number FROM entry WHERE account = ? ORDER BY position", Integer.class,
					"account-" + account))
				.isEqualTo(IntStream.range(0, ENTRIES).boxed().toList());
		}
	}

	/** The settings as the guide shows them. */
	private static Stream<String> recipe() throws IOException {
		String yaml = Files.readString(Path.of("../src/docs/recipes/ledger.md")).split("```yaml\n")[1].split("```")[0];
		YamlPropertiesFactoryBean parser = new YamlPropertiesFactoryBean();
		parser.setResources(new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)));
		return parser.getObject().entrySet().stream().map((setting) -> setting.getKey() + "=" + setting.getValue());
	}

	private static int booked(JdbcTemplate jdbc) {
		return jdbc.queryForObject("SELECT count(*) FROM entry", Integer.class);
	}

	public static final class Instance {

		private Instance() {
		}

		public static void main(String[] arguments) {
			ChildJvm.endWithParent();
			start(List.of(arguments));
		}

		static QueueApp start(List<String> settings) {
			QueueApp.Builder app = QueueApp.of(Storage.class, Ledger.class);
			settings.stream().map((setting) -> setting.split("=", 2)).forEach((pair) -> app.with(pair[0], pair[1]));
			return app.start();
		}

	}

	static class Storage {

		@Bean
		HikariDataSource dataSource(Environment environment) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(environment.getRequiredProperty("database"));
			pool.setConnectionInitSql(environment.getRequiredProperty("spring.datasource.hikari.connection-init-sql"));
			return pool;
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	static class Ledger {

		private final JdbcTemplate jdbc;

		Ledger(DataSource dataSource) {
			this.jdbc = new JdbcTemplate(dataSource);
		}

		@QueueListener(id = "ledger", topics = "${topic}", groupId = "${topic}", ordering = "key", dlq = "none",
				inbox = "record")
		void book(ConsumerRecord<String, String> entry) throws InterruptedException {
			this.jdbc.update("INSERT INTO entry (account, number) VALUES (?, ?)", entry.key(),
					Integer.valueOf(entry.value()));
			Thread.sleep(20);
		}

	}

}
