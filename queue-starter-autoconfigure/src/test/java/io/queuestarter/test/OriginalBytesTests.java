package io.queuestarter.test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Whatever the application does to the arrays that it gets, each attempt and the dead
 * letter have the bytes that were sent.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class OriginalBytesTests {

	private static final String DECRYPTING = "=io.queuestarter.test.OriginalBytesTests$Decrypting";

	private static final String KAFKA = "value.deserializer=org.apache.kafka.common.serialization.";

	private final Handlers handlers = new Handlers();

	private final QueueSimulator queues = QueueSimulator.of(this.handlers);

	@AfterAll
	void stop() {
		this.queues.close();
	}

	@Test
	void deserializerThatDecryptsInPlaceGetsTheOriginalEachTime() {
		send("secret").awaitDeadLettered();

		assertThat(this.handlers.calls).containsExactly("abc abc", "abc abc", "abc abc", "letter abc abc");
	}

	@ParameterizedTest
	@ValueSource(strings = { "array", "buffer", "header", "batch" })
	void changesOfOneAttemptDoNotReachTheNext(String queue) {
		send(queue).awaitDeadLettered();

		assertThat(this.handlers.calls).containsExactly("abc", "abc", "abc");
	}

	@Test
	void deadLetterListenerWithoutPayloadGetsTheOriginalHeadersEachTime() {
		send("rejected").awaitDeadLettered();
		this.queues.advance(Duration.ofSeconds(5));

		assertThat(this.handlers.calls).containsExactly("abc", "abc");
	}

	private TestRecord send(String topic) {
		this.handlers.calls.clear();
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, encrypted(), encrypted());
		record.headers().add("card", encrypted());
		return this.queues.send(record);
	}

	private static byte[] encrypted() {
		return "bcd".getBytes(StandardCharsets.UTF_8);
	}

	private static String decrypt(byte[] bytes) {
		for (int index = 0; index < bytes.length; index++) {
			bytes[index]--;
		}
		return new String(bytes, StandardCharsets.UTF_8);
	}

	public static class Decrypting implements Deserializer<String> {

		@Override
		public String deserialize(String topic, byte[] data) {
			return decrypt(data);
		}

		@Override
		public String deserialize(String topic, Headers headers, byte[] data) {
			headers.remove("card");
			return decrypt(data);
		}

	}

	static class Handlers {

		private final List<String> calls = new ArrayList<>();

		private void fail(String seen) {
			this.calls.add(seen);
			throw (this.calls.size() < 3) ? new IllegalStateException() : new QueueRejectException("Declined");
		}

		@QueueListener(id = "secret", topics = "secret", groupId = "secret",
				properties = { "key.deserializer" + DECRYPTING, "value.deserializer" + DECRYPTING })
		void secret(ConsumerRecord<String, String> record) {
			fail(record.key() + " " + record.value());
		}

		@QueueDeadLetterListener(queue = "secret")
		void secretLetter(QueueDeadLetter letter, @Nullable String value) {
			this.calls.add("letter " + letter.key() + " " + value);
		}

		@QueueListener(id = "array", topics = "array", groupId = "array")
		void array(byte[] value) {
			fail(decrypt(value));
		}

		@QueueListener(id = "buffer", topics = "buffer", groupId = "buffer",
				properties = KAFKA + "ByteBufferDeserializer")
		void buffer(ByteBuffer value) {
			fail(decrypt(value.array()));
		}

		@QueueListener(id = "header", topics = "header", groupId = "header")
		void header(ConsumerRecord<String, String> record) {
			fail(decrypt(record.headers().lastHeader("card").value()));
		}

		@QueueListener(id = "batch", topics = "batch", groupId = "batch",
				properties = "value.deserializer" + DECRYPTING)
		void batch(List<String> values) {
			fail(values.get(0));
		}

		@QueueListener(id = "rejected", topics = "rejected", groupId = "rejected")
		void rejected(String value) {
			throw new QueueRejectException("Declined");
		}

		@QueueDeadLetterListener(queue = "rejected")
		void rejectedLetter(QueueDeadLetter letter, @Header(name = "card", required = false) byte[] card) {
			this.calls.add(decrypt(card));
			if (this.calls.size() == 1) {
				throw new IllegalStateException();
			}
		}

	}

}
