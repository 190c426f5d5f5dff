package io.queuestarter.internal.spring.push;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import io.grpc.Metadata;
import io.grpc.Status;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Calls follow uForwarder, with a server of grpc-java. */
@Tag("slow")
class GrpcPushTests {

	private final PushApp push = new PushApp();

	private final GrpcService service = new GrpcService();

	@AfterEach
	void stop() {
		this.service.close();
	}

	@Test
	void onlyRetriesThatTheServiceCausesAreCounted() {
		Iterator<Function<GrpcService.Call, Status>> answers = List.<Function<GrpcService.Call, Status>>of(
				(call) -> Status.UNAVAILABLE, (call) -> Status.INTERNAL, (call) -> Status.RESOURCE_EXHAUSTED,
				(call) -> Status.UNAVAILABLE, (call) -> call.with("kafka-action", "Retry", Status.INVALID_ARGUMENT),
				(call) -> call.with("kafka-action", "Typo", Status.INVALID_ARGUMENT),
				(call) -> Status.DEADLINE_EXCEEDED, (call) -> Status.OK)
			.iterator();
		this.service.answering((call) -> answers.next().apply(call));
		this.push.send("one");

		try (QueueApp app = this.push.to(this.service.url()).start()) {
			assertThat(this.push.deadLettersAt(1)).isZero();
			assertThat(this.service.headers("kafka-retrycount")).containsExactly("0", "0", "0", "1", "1", "2", "2",
					"3");
			assertThat(this.service.headers("kafka-attemptcount")).containsExactly("0", "1", "2", "3", "4", "5", "6",
					"7");
		}
	}

	/** On a busy machine, attempts may also time out before the service sees them. */
	@Test
	void timeoutIsCountedAsARetry() {
		this.service.answering((call) -> (this.service.calls().size() == 1) ? null : Status.OK);
		this.push.send("one");

		try (QueueApp app = this.push.to(this.service.url())
			.with(PushApp.QUEUE + "timeout", "1s")
			.with(PushApp.QUEUE + "retry.max-attempts", 100)
			.start()) {
			assertThat(this.push.deadLettersAt(1)).isZero();
			GrpcService.Call unanswered = this.service.calls().get(0);
			GrpcService.Call next = this.service.calls().get(1);
			assertThat(next.retries() - unanswered.retries()).isBetween(1, next.attempts() - unanswered.attempts());
		}
	}

	@Test
	@Variant(of = "onlyRetriesThatTheServiceCausesAreCounted")
	void serviceThatSkipsAfterThreeRetriesDropsNothingInAnOutage() {
		this.service
			.answering((call) -> (call.retries() >= 3) ? call.with("kafka-action", "Skip", Status.FAILED_PRECONDITION)
					: (call.attempts() < 5) ? Status.UNAVAILABLE : Status.OK);
		this.push.send(20);

		try (QueueApp app = this.push.to(this.service.url()).start()) {
			assertThat(this.push.deadLettersAt(20)).isZero();
			assertThat(this.service.headers("kafka-retrycount")).hasSize(120).containsOnly("0");
		}
	}

	@Test
	void retryCountMovesWithTheRecordToTheSideTopic() {
		this.service.answering((call) -> (call.value().equals("stuck") && call.header("kafka-tracing-info") == null)
				? call.with("grpc-retry-pushback-ms", "1000", Status.RESOURCE_EXHAUSTED) : Status.OK);
		this.push.send("stuck");
		this.push.send(50);

		try (QueueApp app = this.push.to(this.service.url())
			.with(PushApp.QUEUE + "retry.side-topic", "{topic}-side")
			.with(PushApp.QUEUE + "ledger.capacity", 10)
			.start()) {
			QueueApp.eventually()
				.until(() -> this.service.headers("kafka-tracing-info").stream().anyMatch(Objects::nonNull));
			List<GrpcService.Call> calls = this.service.calls()
				.stream()
				.filter((call) -> call.value().equals("stuck"))
				.toList();
			GrpcService.Call moved = calls.get(calls.size() - 1);
			assertThat(moved.header("kafka-tracing-info")).startsWith("physical-topic=" + this.push.topic() + "-side")
				.endsWith(",physical-offset=0");
			assertThat(moved.header("kafka-topic")).isEqualTo(this.push.topic());
			assertThat(moved.retries()).isPositive().isEqualTo(calls.size() - 1);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "NOT_FOUND", "ABORTED" })
	void statusOfABadRecordDeadLettersIt(Status.Code code) {
		this.service.answering((call) -> code.toStatus());
		this.push.send("one");

		try (QueueApp app = this.push.to(this.service.url()).start()) {
			assertThat(this.push.deadLettersAt(1)).isOne();
			assertThat(this.service.calls()).hasSize(1);
		}
	}

	@Test
	@Variant(of = "timeoutIsCountedAsARetry")
	void deadlineIsSentAndMissingItIsATimeout() {
		this.service.answering((call) -> null);
		this.push.send("one");

		try (QueueApp app = this.push.to(this.service.url())
			.with(PushApp.QUEUE + "timeout", "1s")
			.with(PushApp.QUEUE + "retry.give-up-after", "0s")
			.start()) {
			assertThat(DeadLetter.awaitOne(this.push.topic()).reason()).isEqualTo("timeout");
			assertThat(this.service.calls()).isNotEmpty()
				.allMatch((call) -> call.deadline().timeRemaining(TimeUnit.MILLISECONDS) <= 1000);
		}
	}

	@Test
	void methodHasTheConfiguredGroupWhicheverLanesAreServed() {
		this.push.send("one", "tenancy", "test");

		try (QueueApp app = this.push.to(this.service.url())
			.with(PushApp.QUEUE + "lanes.header", "tenancy")
			.with(PushApp.QUEUE + "lanes.named.test.values", "test")
			.with(PushApp.QUEUE + "lanes.serve", "test")
			.start()) {
			QueueApp.eventually().until(() -> !this.service.calls().isEmpty());
			assertThat(this.service.calls().get(0).method())
				.isEqualTo("kafka.consumerproxy." + this.push.topic() + "/" + this.push.topic());
			assertThat(this.service.headers("kafka-consumergroup")).containsExactly(this.push.topic());
		}
	}

	@Test
	void recordThatIsTooLargeIsDeadLetteredAtOnce() {
		String topic = Broker.newTopic("large", 1, Map.of("max.message.bytes", "10000000"));
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "max.request.size", 10_000_000),
				new ByteArraySerializer(), new ByteArraySerializer())) {
			Broker.await(producer.send(new ProducerRecord<>(topic, new byte[4_300_000])));
			Broker.await(producer.send(new ProducerRecord<>(topic, new byte[20_000], new byte[1])));
		}

		try (Receiver node = Receiver.node("grpc.mjs", "/kafka.consumerproxy." + topic + "/" + topic)) {
			for (String url : List.of(this.service.url(), "grpc://" + node.address())) {
				boolean isJava = url.equals(this.service.url());
				String letters = topic + (isJava ? "-java" : "-node");
				try (QueueApp app = this.push.to(url)
					.with(PushApp.QUEUE + "push.topics", topic)
					.with(PushApp.QUEUE + "group", isJava ? letters : topic)
					.with(PushApp.QUEUE + "dlq.topic", letters)
					.start()) {
					assertThat(DeadLetter.awaitIn(letters, isJava ? 2 : 1))
						.allMatch((letter) -> letter.attempts() == 1 && letter.reason().equals("not_retryable"));
				}
			}
		}
	}

	@Test
	void forwardedHeadersArriveUnchanged() {
		byte[] binary = { 0, -1, '%', 10 };
		Broker.send(new ProducerRecord<byte[], byte[]>(this.push.topic(), 0, null, Broker.bytes("one"),
				List.of(new RecordHeader("Trace-Bin", binary),
						new RecordHeader("authorization", Broker.bytes("Bearer abc")),
						new RecordHeader("note", Broker.bytes("a\r\nb: c")),
						new RecordHeader("kafka-topic", Broker.bytes("refunds")),
						new RecordHeader("grpc-timeout", Broker.bytes("1n")))));

		try (QueueApp app = this.push.to(this.service.url())
			.with(PushApp.QUEUE + "push.forward-headers", "trace-bin,authorization,note,grpc-timeout,kafka-topic")
			.start()) {
			assertThat(this.push.deadLettersAt(1)).isZero();
			GrpcService.Call call = this.service.calls().get(0);
			assertThat(call.headers().get(Metadata.Key.of("trace-bin", Metadata.BINARY_BYTE_MARSHALLER)))
				.isEqualTo(binary);
			assertThat(call.header("authorization")).isEqualTo("Bearer abc");
			assertThat(call.header("kafka-topic")).isEqualTo(this.push.topic());
			assertThat(call.header("note")).isEqualTo("a%0D%0Ab:%20c");
		}
	}

	@Test
	void largeTrailersAreNoFaultOfTheRecord() {
		this.service.answering((call) -> call.header("kafka-attemptcount").equals("0")
				? call.with("stack", "x".repeat(20_000), Status.INTERNAL) : Status.OK);
		this.push.send("one", "ce_bin", "A-12");

		try (QueueApp app = this.push.to(this.service.url()).start()) {
			assertThat(this.push.deadLettersAt(1)).isZero();
			assertThat(this.service.calls()
				.get(1)
				.headers()
				.get(Metadata.Key.of("ce-bin", Metadata.BINARY_BYTE_MARSHALLER))).asString().isEqualTo("A-12");
		}
	}

	@Test
	void pingFindsADroppedConnectionBeforeAnyRecordTimesOut() {
		try (Relay relay = new Relay();
				QueueApp app = this.push.to("grpc://127.0.0.1:" + relay.port())
					.with(PushApp.QUEUE + "retry.max-attempts", 1)
					.start()) {
			relay.to(this.service.port());
			this.push.send("first");
			this.push.deadLettersAt(1);

			relay.forget();
			this.push.send(10);

			assertThat(this.push.deadLettersAt(11)).isZero();
			assertThat(this.service.headers("kafka-retrycount")).hasSize(11).containsOnly("0");
		}
	}

}
