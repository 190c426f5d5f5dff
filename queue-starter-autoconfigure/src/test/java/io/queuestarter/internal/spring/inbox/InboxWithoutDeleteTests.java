package io.queuestarter.internal.spring.inbox;

import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** An application whose role may only read and add ids. */
@Tag("broker")
class InboxWithoutDeleteTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	@Test
	void queueSkipsDuplicatesAndNamesTheGrant() {
		this.database.createInboxTable();
		this.database.jdbc
			.execute("CREATE USER clerk PASSWORD ''; GRANT SELECT, INSERT ON kafka_queue_inbox, bookings TO clerk");
		String topic = Broker.newTopic("undeletable", 1);
		Stream.of("a", "a", "b").forEach((key) -> Broker.send(topic, key, key));

		try (QueueApp app = QueueApp.of(Database.Beans.class, Clerk.class)
			.with("topic", topic)
			.with("url", this.database.getUrl().split(";")[0] + ";USER=clerk")
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 3);

			assertThat(this.database.booked()).containsExactlyInAnyOrder("a", "b");
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue("clerk").findings().all())
					.anyMatch((finding) -> finding.kind() == Finding.Kind.PERMISSION_MISSING
							&& finding.text().contains("GRANT DELETE ON")));
		}
	}

	record Clerk(JdbcTemplate jdbc) {

		@QueueListener(id = "clerk", topics = "${topic}", groupId = "${topic}", inbox = "key")
		void book(String payment) {
			this.jdbc.update("INSERT INTO bookings VALUES (?)", payment);
		}

	}

}
