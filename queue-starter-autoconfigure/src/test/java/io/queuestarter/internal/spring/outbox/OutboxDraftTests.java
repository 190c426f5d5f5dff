package io.queuestarter.internal.spring.outbox;

import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.base.context.CurrentContext;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;
import io.queuestarter.internal.spring.send.LaneHeaders;
import io.queuestarter.internal.spring.send.PayloadSerializer;
import io.queuestarter.internal.spring.send.RecordSerializers;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What the calls of {@code QueueOutbox} pass to the store. */
class OutboxDraftTests {

	private final LastRecord stored = new LastRecord();

	private final QueueOutbox outbox = new Outbox(this.stored,
			RecordSerializers.builtIn(new PayloadSerializer(null, false, new TypeMapping(Map.of()))),
			new LaneHeaders(new Queues(), new QueueProperties.Lanes("lane", "default", Map.of(), null, null, null)),
			true, (record) -> record.headers().add("trace", Broker.bytes("7")), 1_000);

	private final QueueOutbox.Draft draft = this.outbox.to("orders");

	@Test
	void recordHasItsKeyHeadersAndLastLane() {
		this.draft.key("key").header("own", "x").lane("first").lane("test").send("value");
		assertThat(this.stored.record.key()).isEqualTo(Broker.bytes("key"));
		assertThat(this.stored.record.value()).isEqualTo(Broker.bytes("value"));
		assertThat(Stream.of("own", "lane", "trace").flatMap((name) -> headers(name).stream())).containsExactly("x",
				"test", "7");
		assertThat(this.stored.name).isNull();
		assertThat(this.stored.due).isNull();
	}

	@Test
	void eachRecordGetsANewIdSoThatNoInboxSkipsIt() {
		this.draft.send("value");
		String first = headers(IdentityRule.OUTBOX_ID).get(0);
		this.draft.header(IdentityRule.OUTBOX_ID, first).send("value");
		assertThat(headers(IdentityRule.OUTBOX_ID)).hasSize(1).doesNotContain(first);
	}

	@Test
	void nameBelongsToTheLaneOfTheHandlerThatSendsIt() {
		CurrentContext.set((QueueContext) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { QueueContext.class },
				(proxy, copyTo, arguments) -> ((Headers) arguments[0]).add("lane", Broker.bytes("test"))));
		try {
			this.draft.name("a").send("value");
		}
		finally {
			CurrentContext.set(null);
		}
		assertThat(this.draft.name("a").cancel()).isFalse();
		assertThat(this.draft.name("a").lane("test").cancel()).isTrue();
	}

	@Test
	void timesAreRoundedUpAndNeverNegative() {
		this.draft.after(Duration.ofNanos(1)).send("value");
		assertThat(this.stored.due).isEqualTo(new OutboxStore.Due(1, true));
		this.draft.after(Duration.ofDays(-1)).send("value");
		assertThat(this.stored.due).isEqualTo(new OutboxStore.Due(0, true));
		this.draft.at(Instant.ofEpochSecond(5)).send("value");
		assertThat(this.stored.due).isEqualTo(new OutboxStore.Due(5_000, false));
	}

	/** Kafka adds up to 100 bytes to a record, and 10 to each header. */
	@Test
	void recordThatTheProducerWouldRefuseFailsInTheCaller() {
		int room = 1_000 - 100 - "key".length() - (10 + "trace7".length())
				- (10 + IdentityRule.OUTBOX_ID.length() + 36);
		this.outbox.send("orders", "key", new byte[room]);
		assertThatIllegalArgumentException().isThrownBy(() -> this.outbox.send("orders", "key", new byte[room + 1]))
			.withMessageContaining("has 1001 bytes");
		assertThat(this.stored.record.value()).hasSize(room);
	}

	@Test
	void invalidTopicNameOrTimeFailsInTheCaller() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.outbox.to("no topic"));
		assertThatIllegalArgumentException().isThrownBy(() -> this.draft.at(Instant.MAX));
		assertThatIllegalStateException().isThrownBy(this.draft::cancel);
		for (String name : List.of(" ", "\0a", "a".repeat(256))) {
			assertThatIllegalArgumentException().isThrownBy(() -> this.draft.name(name));
		}
		assertThat(this.draft.name("a".repeat(255)).cancel()).isFalse();
	}

	private List<String> headers(String name) {
		return StreamSupport.stream(this.stored.record.headers().headers(name).spliterator(), false)
			.map((header) -> new String(header.value(), StandardCharsets.UTF_8))
			.toList();
	}

	private static final class LastRecord implements OutboxStore {

		private ProducerRecord<byte[], byte[]> record;

		private OutboxStore.Name name;

		private OutboxStore.Due due;

		@Override
		public void add(ProducerRecord<byte[], byte[]> record, OutboxStore.Name name, OutboxStore.Due due) {
			this.record = record;
			this.name = name;
			this.due = due;
		}

		@Override
		public boolean cancel(OutboxStore.Name name) {
			return name.equals(this.name);
		}

	}

}
