package io.queuestarter.upgrade;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.browse.ResolvedNotes;
import io.queuestarter.internal.engine.deadletter.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.spring.inbox.JdbcInbox;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What a release stored opens whole, with default settings.
 */
class ReleasedDataTests {

	@Tag("broker")

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#all")
	void sameRecordsRunWithTheSameIds(Release release) {
		StoredData.of(release, release.topic()).restore();
		List<String> unfinished = release.lines("unfinished.txt");
		boolean isFirst = release.equals(Release.FIRST);

		try (QueueApp app = Billing.web(release.topic()).with("repaired", true).start()) {
			Http http = Http.actuator(app);
			if (isFirst) {
				assertThat(http.get("queuedlq/billing?reason=hol_cancel").at("/matched")).isEqualTo("1");
			}
			else {
				QueueApp.eventually().until(() -> app.queue(Billing.ID).buffered() > 0);
				assertThat(http.get("queues/billing").at("/pauses/0/reason")).isEqualTo("INC-7: call & wait");
				assertThat(Billing.values(app)).isEmpty();
				assertThat(http.get("queues/billing").at("/limits/0/value"))
					.isEqualTo(Release.fromThird().contains(release) ? "77" : "250");
				http.post("queues/billing", Map.of("action", "resume"));
			}
			Billing.runJob(app, "merge", "0@0-99");

			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Billing.class).processed)
					.map((record) -> isFirst ? record.getKey() : record.getKey() + " " + record.getValue())
					.containsExactlyInAnyOrderElementsOf(unfinished));
		}
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#all")
	void mergedCopiesHaveNoHeadersOfTheQueue(Release release) {
		assertThat(StoredData.of(release, "trips").only((topic) -> !topic.equals("trips")).records())
			.filteredOn((stored) -> !stored.key().startsWith(ResolvedNotes.HEADER))
			.isNotEmpty()
			.allSatisfy((stored) -> {
				ConsumerRecord<byte[], byte[]> copy = new ConsumerRecord<>(stored.topic(), 0, 0, null, null);
				stored.toSend().headers().forEach(copy.headers()::add);

				assertThat(DeadLetterHeaders.original(copy)).map(Header::key).isSubsetOf(QueueSchedule.HEADER);
			});
	}

	@Test
	void partitionsOfAScheduleTopicKeepTheirWaits() {
		assertThat(IntStream.range(0, 9).mapToLong((partition) -> Schedule.wait(partition).toSeconds()))
			.containsExactly(0L, 10L, 40L, 160L, 640L, 2_560L, 10_240L, 40_960L, 0L);
	}

	@ParameterizedTest
	@ValueSource(strings = { "3c26c42", "3520198" })
	void inboxKnowsItsRecords(String release) {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.addScript(new Release(release).file("inbox.sql").toUri().toString())
			.build();
		try {
			JdbcInbox inbox = new JdbcInbox(database);
			String unknown = "00000000-0000-8000-8000-000000000000";

			assertThat(inbox.add(Set.of("ddaab10d-05e5-8dae-9dde-258e802029fd", unknown))).containsExactly(unknown);
			assertThat(inbox.removeBefore(Instant.now().plusSeconds(60))).isEqualTo(2);
		}
		finally {
			database.shutdown();
		}
	}

}
