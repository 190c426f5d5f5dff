package io.queuestarter.internal.spring.inbox;

import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The outbox has sent a row twice, and one copy was dead-lettered. Either the handler or
 * the dead-letter listener may commit, but a merge must still run.
 */
class InboxIdsTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final JdbcInbox store = this.database.preparedInbox();

	private final InboxCalls handler = new InboxCalls(this.store, this.database.manager);

	@ParameterizedTest
	@ValueSource(strings = { "billing.letters", "configured" })
	void listenerIsNotCalledAfterTheSecondCopyHasSucceeded(String group) {
		handle(copy());
		listen(group, letter(0));

		assertThat(this.database.booked()).containsExactly("charged");
	}

	@ParameterizedTest
	@ValueSource(strings = { "billing.letters", "configured" })
	void afterTheListenerTheSecondCopyIsSkippedButAMergeRuns(String group) {
		listen(group, letter(0));
		handle(copy());
		assertThat(this.database.booked()).containsExactly("failed");

		handle(merged());
		assertThat(this.database.booked()).containsExactly("failed", "charged");
	}

	@Test
	void mergeRunsAlthoughTheBatchThatSkippedTheSecondCopyHasCommitted() {
		listen("billing.letters", letter(0));

		this.handler.deliverBatch(this.database::book, List.of(copy(), InboxCalls.record(2, "other")));
		handle(merged());

		assertThat(this.database.booked()).containsExactly("failed", "other", "charged");
		assertThat(this.handler.results).containsExactly("duplicate a");
	}

	@Test
	void mergeRunsAfterABatchOfOnlyDuplicates() {
		listen("billing.letters", letter(0));
		this.handler.deliverBatch(this.database::book, "other");

		this.handler.deliverBatch(this.database::book, List.of(copy(), InboxCalls.record(2, "other")));
		handle(merged());

		assertThat(this.database.booked()).containsExactly("failed", "other", "charged");
	}

	@Test
	void listenerIsCalledAgainIfAMergeFails() {
		listen("billing.letters", letter(0));
		listen("billing.letters", letter(1));

		assertThat(this.database.booked()).containsExactly("failed", "failed");
	}

	@Test
	void secondIdIsStoredOnlyWithBothOutboxAndListener() {
		handle(InboxCalls.record(0, "not from the outbox"));
		this.handler.ids = new InboxIds(this.handler.ids.identityRule(), () -> false);
		handle(copy());

		assertThat(this.database.ids()).hasSize(2);
	}

	private void handle(ConsumerRecord<byte[], byte[]> record) {
		this.handler.deliver(record, (attempt) -> this.database.book("charged"));
	}

	private void listen(String group, ConsumerRecord<byte[], byte[]> letter) {
		InboxCalls listener = new InboxCalls(this.store, this.database.manager);
		listener.ids = new InboxIds(new IdentityRule(group, IdentityRule.LETTER), () -> false);
		listener.deliver(letter, (attempt) -> this.database.book("failed"));
	}

	private static ConsumerRecord<byte[], byte[]> copy() {
		ConsumerRecord<byte[], byte[]> record = InboxCalls.record(1, "a");
		record.headers().add(IdentityRule.OUTBOX_ID, InboxCalls.bytes("row-7"));
		return record;
	}

	private static ConsumerRecord<byte[], byte[]> merged() {
		ConsumerRecord<byte[], byte[]> record = copy();
		record.headers()
			.add(Origin.HEADER, InboxCalls.bytes("orders/0/0/0"))
			.add(HeaderHistory.MERGES, InboxCalls.bytes("1"));
		return record;
	}

	private static ConsumerRecord<byte[], byte[]> letter(int merges) {
		ConsumerRecord<byte[], byte[]> original = copy();
		ConsumerRecord<byte[], byte[]> letter = new ConsumerRecord<>("orders-dlq", 0, merges, original.key(),
				original.value());
		original.headers().forEach(letter.headers()::add);
		letter.headers()
			.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, InboxCalls.bytes("orders"))
			.add(KafkaHeaders.DLT_ORIGINAL_PARTITION, new byte[Integer.BYTES])
			.add(KafkaHeaders.DLT_ORIGINAL_OFFSET, new byte[Long.BYTES])
			.add(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, new byte[Long.BYTES])
			.add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, InboxCalls.bytes("billing"))
			.add(HeaderHistory.MERGES, InboxCalls.bytes(Integer.toString(merges)));
		return letter;
	}

}
