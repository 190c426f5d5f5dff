package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

import io.queuestarter.upgrade.StoredText;

/** Rows of the inbox for the recorded data of releases. */
public final class InboxSamples {

	private InboxSamples() {
	}

	public static Stream<StoredText<?>> all() {
		Duration age = Duration.ofDays(90);
		return Stream.of(new StoredText<>("inbox: lifetime of ids", List.of(age), () -> inNewTable((inbox, jdbc) -> {
			inbox.exchange(List.of(new IdLifetime("billing", age, false, "")));
			return jdbc.queryForObject("SELECT id FROM kafka_queue_inbox", String.class);
		}), (id) -> inNewTable((inbox, jdbc) -> {
			jdbc.update("INSERT INTO kafka_queue_inbox (id) VALUES (?)", id);
			return inbox.exchange(List.of()).stream().map(IdLifetime::age).toList();
		})));
	}

	private static <T> T inNewTable(BiFunction<JdbcInbox, JdbcTemplate, T> work) {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.addScript("io/queuestarter/inbox/schema-h2.sql")
			.build();
		try {
			return work.apply(new JdbcInbox(database), new JdbcTemplate(database));
		}
		finally {
			database.shutdown();
		}
	}

}
