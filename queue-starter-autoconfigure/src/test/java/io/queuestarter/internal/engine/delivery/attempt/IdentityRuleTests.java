package io.queuestarter.internal.engine.delivery.attempt;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

class IdentityRuleTests {

	private static final IdentityRule BILLING = new IdentityRule("billing", IdentityRule.RECORD);

	private static final TopicRole SOURCE = TopicRole.source("trips");

	@Test
	void copyInTheSourceTopicHasTheIdentityOfItsOriginal() {
		ConsumerRecord<byte[], byte[]> original = record(1042, 5, "card-7", "trip", null);

		assertThat(BILLING.of(record(2000, 9, "card-7", "trip", "trips/3/1042/5"), SOURCE))
			.isEqualTo(BILLING.of(original, SOURCE));
	}

	@Test
	void copyKeepsItsOriginOnlyWhereItWasWritten() {
		Provenance merged = new Provenance(new Origin("trips", 3, 1042, 5), 2);
		ProducerRecord<byte[], byte[]> copy = merged.copy(record(0, 0, null, null, null), "trips", 3,
				new RecordHeaders(), Instant.now());
		ConsumerRecord<byte[], byte[]> written = record(2000, copy.timestamp(), null, null, null);
		ConsumerRecord<byte[], byte[]> sentAgain = record(2001, copy.timestamp() + 1, null, null, null);
		Stream.of(written, sentAgain).forEach((record) -> copy.headers().forEach(record.headers()::add));

		assertThat(Provenance.of(written, false)).isEqualTo(merged);
		assertThat(Provenance.of(sentAgain, false)).isEqualTo(new Provenance(Origin.at(sentAgain), 0));
	}

	@Test
	void copyOfFormatVersion2InAnotherTopicKeepsItsOriginOnlyIfItWasForwarded() {
		ConsumerRecord<byte[], byte[]> copy = record(2000, 9, null, null, "orders/3/1042/5");
		assertThat(Origin.of(copy, false)).isEqualTo(Origin.at(copy));

		copy.headers().add(KafkaHeaders.ORIGINAL_TIMESTAMP, ByteBuffer.allocate(Long.BYTES).putLong(5).array());
		assertThat(Origin.of(copy, false)).isEqualTo(new Origin("orders", 3, 1042, 5));
	}

	/** Inboxes and other services store them. */
	@Test
	void identitiesAreThoseOfFormatVersion2() {
		ConsumerRecord<byte[], byte[]> record = record(1042, 5, "card-7", null, null);
		record.headers().add("payment", Broker.bytes("4711"));

		assertThat(Stream.of("record", "key", "header:payment"))
			.map((part) -> new IdentityRule("billing", part).of(record, SOURCE))
			.containsExactly("66bec8d9-76a7-832a-aa7c-c73376a519ac", "eb1ade93-0f85-8324-8eeb-fce22e5a5e36",
					"d79bc11e-e26d-81c4-8bc6-3afcd4a663b1");
	}

	@Test
	void forgedOriginTakesNobodysIdentity() {
		ConsumerRecord<byte[], byte[]> victim = record(1042, 5, "card-7", "trip", null);

		assertThat(BILLING.of(record(2000, 9, "card-7", "forged", "trips/3/1042/5"), SOURCE))
			.isNotEqualTo(BILLING.of(victim, SOURCE));
		assertThat(BILLING.of(record(2000, 9, "card-7", "trip", "trips/3/1042"), SOURCE))
			.isEqualTo(BILLING.of(record(2000, 9, "card-7", "trip", null), SOURCE));
	}

	@Test
	void identityTellsGroupsOffsetsContentAndEarlierTopicsApart() {
		List<String> ids = Stream
			.of(record(1, 5, "a", "b", null), record(2, 5, "a", "b", null), record(1, 6, "a", "b", null),
					record(1, 5, "", "ab", null), record(1, 5, null, "ab", null), record(1, 5, "ab", null, null))
			.flatMap((record) -> Stream.of(BILLING.of(record, SOURCE),
					new IdentityRule("refunds", IdentityRule.RECORD).of(record, SOURCE)))
			.toList();

		assertThat(ids).doesNotHaveDuplicates()
			.allMatch((id) -> id.matches("[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"));
	}

	@Test
	void recordsWithTheSameNamedPartAreTheSameUnlessTheyLackIt() {
		IdentityRule byKey = new IdentityRule("billing", IdentityRule.KEY);
		IdentityRule byHeader = new IdentityRule("billing", IdentityRule.HEADER + Origin.HEADER);

		assertThat(byKey.of(record(1, 5, "charge-7", "first", null), SOURCE))
			.isEqualTo(byKey.of(record(2, 6, "charge-7", "again", null), SOURCE))
			.isNotEqualTo(byKey.of(record(2, 6, "charge-8", "again", null), SOURCE))
			.isNotEqualTo(byKey.of(record(1, 5, "charge-7", "first", null), TopicRole.source("refunds")));
		assertThat(byHeader.of(record(1, 5, null, "first", "charge-7"), SOURCE))
			.isEqualTo(byHeader.of(record(2, 6, null, "again", "charge-7"), SOURCE));
		assertThat(Stream
			.of(record(1, 5, null, "a", null), record(2, 5, null, "a", null), record(1, 5, "", "a", null),
					record(2, 5, "", "a", null))
			.map((record) -> byKey.of(record, SOURCE))).doesNotHaveDuplicates();
	}

	@ParameterizedTest
	@ValueSource(strings = { " ", " \t\r\n", "\u00a0\u2003\u3000", "\ufeff\u200b", "\"\"", "\"  \"", " \"\" ", "null",
			" null\n", "\"null\"", "\"\\t\\u0020\\u00A0\"", "{}", "[null, \"\"]", "{\"tenant\": \" \", \"id\": null}" })
	void blankOrNullIdIsMissing(String id) {
		ConsumerRecord<byte[], byte[]> record = record(1, 5, id, "payment", id);

		assertThat(List.of(IdentityRule.KEY, IdentityRule.HEADER + Origin.HEADER))
			.map((part) -> new IdentityRule("billing", part).of(record, SOURCE))
			.containsOnly(BILLING.of(record, SOURCE));
	}

	@ParameterizedTest
	@ValueSource(strings = { "0", " 7 ", "\"7\"", "nullable", "null null", "\"", ",", "{", "\0\0\0 ", "\"\\u0041\"",
			"{\"tenant\": null, \"id\": 7}", "[\"\", \"a\"]", "{\"id\": \":\"}", "[\"a\", \":\"]" })
	void anyOtherIdCounts(String id) {
		IdentityRule byKey = new IdentityRule("billing", IdentityRule.KEY);

		assertThat(byKey.of(record(1, 5, id, "first", null), SOURCE))
			.isEqualTo(byKey.of(record(2, 6, id, "again", null), SOURCE))
			.isNotEqualTo(byKey.of(record(2, 6, id + " ", "again", null), SOURCE));
	}

	@Test
	void longBlankIdNeedsNoDeepStack() {
		String id = "[" + "\" \\t\", ".repeat(100_000) + "\"" + " ".repeat(100_000) + "\"]";

		assertThat(new IdentityRule("billing", IdentityRule.KEY).needsValue(record(1, 5, id, "a", null))).isTrue();
	}

	private static ConsumerRecord<byte[], byte[]> record(long offset, long timestamp, @Nullable String key,
			@Nullable String value, @Nullable String origin) {
		RecordHeaders headers = new RecordHeaders();
		if (origin != null) {
			headers.add(Origin.HEADER, Broker.bytes(origin));
		}
		return new ConsumerRecord<>("trips", 3, offset, timestamp, TimestampType.CREATE_TIME, -1, -1,
				(key != null) ? Broker.bytes(key) : null, (value != null) ? Broker.bytes(value) : null, headers,
				Optional.empty());
	}

}
