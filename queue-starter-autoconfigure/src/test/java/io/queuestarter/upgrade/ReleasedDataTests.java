package io.queuestarter.upgrade;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.spring.inbox.JdbcInbox;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What a release stored opens whole, with default settings.
 */
class ReleasedDataTests {

	/** The one id in each {@code inbox.sql}. */
	static final String INBOX_ID = "ddaab10d-05e5-8dae-9dde-258e802029fd";

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#all")
	void sameRecordsRunWithTheSameIds(Release release) {
		StoredData.of(release, release.topic()).restoreFor(release.topic());
		boolean hasJournal = Release.fromFourth().contains(release);
		if (hasJournal) {
			StoredData.journal(release, "").restoreFor(release.topic());
		}
		List<String> unfinished = release.lines("unfinished.txt");
		boolean isFirst = release.equals(Release.FIRST);

		try (QueueApp app = Billing.web(release.topic()).with("repaired", true).start()) {
			Http http = Http.actuator(app);
			if (isFirst) {
				assertThat(http.get("queuedlq/billing?reason=blocking").at("/matched")).isEqualTo("1");
			}
			else {
				QueueApp.eventually().until(() -> app.queue(Billing.ID).figures().buffered() > 0);
				assertThat(http.get("queues/billing").at("/pauses/0/reason")).isEqualTo("INC-7: call & wait");
				assertThat(Billing.values(app)).isEmpty();
				assertThat(http.get("queues/billing").at("/limits/0/value"))
					.isEqualTo(Release.fromThird().contains(release) ? "77" : "250");
				if (hasJournal) {
					assertThat(Billing.outcomes(app)).containsExactlyElementsOf(release.lines("outcomes.txt"));
				}
				http.post("queues/billing", Map.of("action", "resume"));
			}
			Billing.runJob(app, "merge", "0@0-99");

			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Billing.class).processed)
					.map((record) -> isFirst ? record.getKey() : record.getKey() + " " + record.getValue())
					.containsExactlyInAnyOrderElementsOf(unfinished));
		}
	}

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromSeventh")
	@Variant(of = "eachTenantContinuesWhereItWas")
	void eachKeyContinuesWhereItWas(Release release) {
		StoredKeys keys = new StoredKeys(release);
		keys.restore();

		try (QueueApp app = keys.app().with("repaired", true).start()) {
			Http http = Http.actuator(app);
			Map<String, List<Integer>> booked = app.bean(StoredKeys.Accounts.class).booked;
			RigService.patiently()
				.untilAsserted(() -> assertThat(Broker.letters(keys.topic() + "-dlq"))
					.as("the command on a key is carried out during the pause")
					.map(StoredData.StoredRecord::of)
					.filteredOn((stored) -> !stored.key().startsWith("kafka_queue-resolved-"))
					.map((letter) -> letter.key() + " " + letter.value())
					.containsExactly("merged 1", "doomed 1", "doomed 2", "doomed 3"));
			assertThat(booked).isEmpty();
			http.post("queues/" + StoredKeys.ID, Map.of("action", "resume"));
			RigService.patiently()
				.until(() -> Broker.lag(Broker.admin(), keys.topic()).values().stream().allMatch((lag) -> lag == 0));

			assertThat(booked).containsOnlyKeys("merged", "deferred");
			assertThat(booked.get("merged")).containsExactly(1, 2);
			assertThat(booked.get("deferred"))
				.isEqualTo(IntStream.rangeClosed(1, StoredKeys.DEFERRED).boxed().toList());
		}
	}

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromEighth")
	void eachTenantContinuesWhereItWas(Release release) {
		StoredTenants tenants = new StoredTenants(release);
		tenants.restore();

		try (QueueApp app = tenants.app().with("repaired", true).start()) {
			Http http = Http.actuator(app);
			Collection<String> delivered = app.bean(StoredTenants.Events.class).delivered;
			RigService.patiently().until(() -> !delivered.isEmpty());
			assertThat(http.get("queues/" + StoredTenants.ID).json().get("limits").valueStream())
				.map((limit) -> limit.get("value").asString())
				.contains(StoredTenants.RATE);
			assertThat(delivered).containsExactly("busy-0");
			http.post("queues/" + StoredTenants.ID, Map.of("action", "resume", "tenant", "paused"));

			RigService.patiently()
				.until(() -> Broker.lag(Broker.admin(), tenants.topic()).values().stream().allMatch((lag) -> lag == 0));
			assertThat(delivered.stream().skip(1))
				.containsExactlyInAnyOrderElementsOf(StoredTenants.values("paused", StoredTenants.PAUSED));
		}
	}

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromSeventh")
	void onlyARecordFromBeforeTheOrderlyEndMayHaveRun(Release release) {
		StoredAges ages = new StoredAges(release);
		ages.restore();

		try (QueueApp app = ages.app().start()) {
			DeadLetter.await(ages.topic(), 2);

			Map.of("doubtful", "true", "unseen", "false")
				.forEach((key, mayHaveRun) -> RigService.patiently().untilAsserted(() -> {
					Http.Answer found = Http.actuator(app).get("queuesearch/billing?key=" + key);
					assertThat(found.at("/records/0/outcome/mayHaveRun")).as(found.body()).isEqualTo(mayHaveRun);
				}));
			assertThat(Broker.letters(ages.topic() + "-dlq"))
				.map((letter) -> new String(letter.headers().lastHeader(KafkaHeaders.DLT_EXCEPTION_MESSAGE).value(),
						StandardCharsets.UTF_8)
					.contains("may have run"))
				.containsExactly(true, false);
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
		assertThat(IntStream.range(0, 9).mapToLong((partition) -> Schedule.waitTimeOf(partition).toSeconds()))
			.containsExactly(0L, 10L, 40L, 160L, 640L, 2_560L, 10_240L, 40_960L, 0L);
	}

	@ParameterizedTest
	@MethodSource("releasesWithInbox")
	void inboxKnowsItsRecords(Release release) {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.addScript(release.file("inbox.sql").toUri().toString())
			.build();
		try {
			JdbcInbox inbox = new JdbcInbox(database);
			String unknown = "00000000-0000-8000-8000-000000000000";

			assertThat(inbox.add(Set.of(INBOX_ID, unknown))).containsExactly(unknown);
			assertThat(inbox.removeBefore(Instant.now().plusSeconds(60))).isEqualTo(2);
		}
		finally {
			database.shutdown();
		}
	}

	static Stream<Release> releasesWithInbox() {
		return Release.all().stream().filter((release) -> !release.equals(Release.FIRST));
	}

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromFourth")
	void outboxSendsTheSameRecords(Release release) {
		requireSameRecords(release, "h2", Database.h2());
	}

	@Tag("slow")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromFourth")
	@Variant(of = "outboxSendsTheSameRecords")
	void outboxSendsTheSameRecordsFromOtherDatabases(Release release) {
		requireSameRecords(release, "postgresql", Database.postgres());
		if (Effort.IS_LONG) {
			requireSameRecords(release, "mariadb", Database.mariadb());
			if (Release.fromFifth().contains(release)) {
				requireSameRecords(release, "mysql", Database.mysql());
			}
		}
	}

	private static void requireSameRecords(Release release, String database, String url) {
		StoredOutbox outbox = new StoredOutbox(release);
		outbox.restore(database, url);

		assertThat(outbox.send(url)).hasSize(5).containsExactlyElementsOf(outbox.sentByRelease());
	}

	@Tag("broker")
	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromFourth")
	void deadLetterListenerContinuesAndKnowsItsLettersWithoutOffsets(Release release) {
		String kept = "kept." + release.name();
		String expired = "expired." + release.name();
		StoredLetters letters = new StoredLetters(release);
		letters.under(kept).restore();
		letters.under(expired).only((topic) -> topic.endsWith("-failed")).withoutCommits().restore();
		Broker.createTopic(expired, 1, Map.of());

		assertThat(StoredLetters.listen(kept)).containsExactly("bad-unseen-0 nack");
		assertThat(StoredLetters.listen(expired)).containsExactlyInAnyOrder("bad-seen-0 nack", "bad-unseen-0 nack");
	}

}
