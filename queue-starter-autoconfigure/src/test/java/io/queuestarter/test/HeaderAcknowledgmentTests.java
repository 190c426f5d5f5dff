package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.MessageHeaderAccessor;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Only a handler with an {@link Acknowledgment} parameter finds one in its headers.
 */
class HeaderAcknowledgmentTests {

	private final Map<String, Map<String, Object>> seen = new HashMap<>();

	private final List<Runnable> otherThread = new ArrayList<>();

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void headerIsThereOnlyIfTheQueueWaitsForIt(boolean hasOwnConverter) {
		try (QueueSimulator queues = QueueSimulator.of(new Handlers(), new ByType(),
				hasOwnConverter ? new MessagingMessageConverter() : new Object())) {
			for (String queue : List.of("message", "headers", "map", "accessor", "messages", "batch", "future",
					"types")) {
				queues.send(queue, "trip");
				queues.advance(Duration.ofSeconds(1));
				assertThat(this.seen.get(queue)).as(queue)
					.containsKey(KafkaHeaders.OFFSET)
					.doesNotContainKey(KafkaHeaders.ACKNOWLEDGMENT);
			}

			queues.send("detached", "trip").awaitDeadLettered();
			assertThat(this.otherThread).isEmpty();

			for (String queue : List.of("parameter", "both")) {
				TestRecord record = queues.send(queue, "trip");
				queues.advance(Duration.ofSeconds(1));
				assertThat(record.attempts()).as("finished attempts of %s", queue).isZero();
				this.otherThread.remove(0).run();
				record.awaitProcessed();
			}
		}
	}

	@Test
	void handlerThatLooksForTheHeaderRunsAndIsNamedOnce() {
		try (QueueSimulator queues = QueueSimulator.of(new Handlers());
				LogLines log = LogLines.of("io.queuestarter", Level.WARN)) {
			queues.send("message", "trip").awaitProcessed();
			queues.send("tolerant", "trip").awaitProcessed();
			queues.send("tolerant", "trip").awaitProcessed();

			assertThat(log.texts(Level.WARN)).filteredOn((line) -> line.contains("parameter of type Acknowledgment"))
				.singleElement()
				.asString()
				.contains("Handlers.tolerant");
		}
	}

	@Test
	void headerAsAParameterOfAnotherTypeFailsStartup() {
		assertThatException().isThrownBy(() -> QueueSimulator.of(new Wrapped()))
			.withStackTraceContaining("Give the parameter the type Acknowledgment");
	}

	private static Acknowledgment acknowledgmentOf(Message<?> message) {
		return message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class);
	}

	class Handlers {

		private final Map<String, Map<String, Object>> seen = HeaderAcknowledgmentTests.this.seen;

		private final Executor executor = HeaderAcknowledgmentTests.this.otherThread::add;

		@QueueListener(id = "message", topics = "message", groupId = "message")
		void message(Message<?> message) {
			this.seen.put("message", message.getHeaders());
		}

		@QueueListener(id = "headers", topics = "headers", groupId = "headers")
		void headers(String trip, MessageHeaders headers) {
			this.seen.put("headers", headers);
		}

		@QueueListener(id = "map", topics = "map", groupId = "map")
		void map(String trip, @Headers Map<String, Object> headers) {
			this.seen.put("map", headers);
		}

		@QueueListener(id = "accessor", topics = "accessor", groupId = "accessor")
		void accessor(String trip, MessageHeaderAccessor headers) {
			this.seen.put("accessor", headers.toMap());
		}

		@QueueListener(id = "messages", topics = "messages", groupId = "messages")
		void messages(List<Message<String>> messages) {
			this.seen.put("messages", messages.get(0).getHeaders());
		}

		@QueueListener(id = "batch", topics = "batch", groupId = "batch")
		void batch(List<String> trips, @Headers Map<String, Object> headers) {
			this.seen.put("batch", headers);
		}

		@QueueListener(id = "future", topics = "future", groupId = "future")
		CompletableFuture<?> future(Message<String> message) {
			return CompletableFuture.completedFuture(this.seen.put("future", message.getHeaders()));
		}

		@QueueListener(id = "detached", topics = "detached", groupId = "detached")
		void detached(Message<String> message) {
			this.executor.execute(acknowledgmentOf(message)::acknowledge);
		}

		@QueueListener(id = "tolerant", topics = "tolerant", groupId = "tolerant")
		void tolerant(Message<String> message) {
			Optional.ofNullable(acknowledgmentOf(message)).ifPresent(Acknowledgment::acknowledge);
		}

		@QueueListener(id = "parameter", topics = "parameter", groupId = "parameter")
		void parameter(String trip, @Header(KafkaHeaders.ACKNOWLEDGMENT) Acknowledgment acknowledgment) {
			this.executor.execute(acknowledgment::acknowledge);
		}

		@QueueListener(id = "both", topics = "both", groupId = "both")
		void both(Message<String> message, Acknowledgment unused) {
			this.executor.execute(acknowledgmentOf(message)::acknowledge);
		}

	}

	@QueueListener(id = "types", topics = "types", groupId = "types")
	class ByType {

		@KafkaHandler
		void text(String trip, @Headers Map<String, Object> headers) {
			HeaderAcknowledgmentTests.this.seen.put("types", headers);
		}

		@KafkaHandler
		void number(Integer trip, Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
		}

	}

	static class Wrapped {

		@QueueListener(topics = "trips", groupId = "billing")
		void charge(String trip, @Header(KafkaHeaders.ACKNOWLEDGMENT) Optional<Acknowledgment> acknowledgment) {
		}

	}

}
