package io.queuestarter.actuate;

import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/** The outbox on the page. */
@Tag("slow")
class OutboxPageTests extends BrowserVisits {

	@Test
	void overviewShowsItsRowsAndThatItFallsBehind() {
		String topic = Broker.newTopic("outbox", 1, Map.of("max.message.bytes", "1000"));
		try (QueueApp app = Checkout.exposed(QueueApp.of(Charges.class, Database.Beans.class))
			.with("topic", topic)
			.with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", "true")
			.start()) {
			visit(app, "", null, (page) -> {
				sees(page, "The outbox keeps up.");

				new TransactionTemplate(app.bean(PlatformTransactionManager.class)).executeWithoutResult((status) -> {
					QueueOutbox.Draft draft = app.bean(QueueOutbox.class).to(topic);
					draft.send(new byte[2_000]);
					app.bean(JdbcTemplate.class).update("UPDATE kafka_queue_outbox SET due_at = due_at - 90000");
					Stream.of("one", "two").forEach(draft.after(Duration.ofDays(1))::send);
				});

				page.locator("#outbox .is-bad").getByText("RecordTooLargeException").waitFor();
				RigService.patiently()
					.untilAsserted(
							() -> assertThat(page.locator("#outbox tbody td").allTextContents()).endsWith("1", "2"));
				assertThat(app.queue(Charges.ID).findings().has(Finding.Kind.OUTBOX_BEHIND)).isTrue();
				look(page, "outbox");
			});
		}
	}

}
