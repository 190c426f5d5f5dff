package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.messaging.support.MessageHeaderAccessor;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The warning for a handler that takes its {@link Acknowledgment} from the headers.
 */
class HeaderAcknowledgmentTests {

	private static final List<Acknowledgment> KEPT = new ArrayList<>();

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void warnsOnceForEachQueueThatUsesTheHeader(boolean hasOwnConverter) {
		List<String> users = List.of("message", "headers", "map", "accessor", "messages", "inherited", "late-ack",
				"late-nack", "late-batch");
		StartupLog startup = new StartupLog();
		try (QueueSimulator queues = QueueSimulator.of(startup, new Handlers(),
				hasOwnConverter ? new MessagingMessageConverter() : new Elsewhere()); LogLines log = startup.lines) {
			Stream.of(users, users, List.of("untouched", "parameter", "both", "context"))
				.flatMap(List::stream)
				.forEach((queue) -> {
					KEPT.clear();
					TestRecord record = queues.send(queue, "trip");
					queues.advance(Duration.ofSeconds(1));

					CompletableFuture.runAsync(() -> KEPT.forEach(queue.equals("late-nack")
							? (kept) -> kept.nack(Duration.ZERO) : Acknowledgment::acknowledge))
						.join();
					queues.advance(Duration.ofSeconds(1));
					// The simulator does not track the attempts of batches.
					if (!List.of("messages", "late-batch").contains(queue)) {
						assertThat(record.attempts()).as(queue).isOne();
						record.awaitProcessed();
					}
				});

			assertThat(warnedQueues(log)).containsExactlyElementsOf(users);
		}
	}

	private static List<String> warnedQueues(LogLines log) {
		return log.texts(Level.WARN)
			.stream()
			.filter((line) -> line.contains("add a parameter of type Acknowledgment"))
			.map((line) -> line.split("'")[1])
			.toList();
	}

	/** Starts to listen after Spring Boot has reset the logging system. */
	static class StartupLog implements InitializingBean {

		private LogLines lines;

		@Override
		public void afterPropertiesSet() {
			this.lines = LogLines.of("io.queuestarter.internal.spring.listener", Level.WARN);
		}

	}

	static class Elsewhere {

		static void keep(Map<String, Object> headers) {
			KEPT.add((Acknowledgment) headers.get(KafkaHeaders.ACKNOWLEDGMENT));
		}

	}

	static class Base {

		@QueueListener(id = "inherited", topics = "inherited", groupId = "inherited")
		void inherited(Message<String> message) {
			fetch(message);
		}

		private void fetch(Message<?> message) {
			KEPT.add(message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class));
		}

	}

	static class Handlers extends Base {

		@QueueListener(id = "message", topics = "message", groupId = "message")
		void message(Message<String> message) {
			message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class).acknowledge();
		}

		@QueueListener(id = "headers", topics = "headers", groupId = "headers")
		void headers(String trip, MessageHeaders headers) {
			KEPT.add(headers.get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class));
		}

		@QueueListener(id = "map", topics = "map", groupId = "map")
		void map(String trip, @Headers Map<String, Object> headers) {
			KEPT.add((Acknowledgment) headers.get(KafkaHeaders.ACKNOWLEDGMENT));
		}

		@QueueListener(id = "accessor", topics = "accessor", groupId = "accessor")
		void accessor(String trip, MessageHeaderAccessor headers) {
			KEPT.add((Acknowledgment) headers.getHeader(KafkaHeaders.ACKNOWLEDGMENT));
		}

		@QueueListener(id = "messages", topics = "messages", groupId = "messages")
		void messages(List<Message<String>> messages) {
			messages
				.forEach((each) -> KEPT.add(each.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class)));
		}

		@QueueListener(id = "late-ack", topics = "late-ack", groupId = "late-ack")
		void lateAck(Message<String> message) {
			Elsewhere.keep(message.getHeaders());
		}

		@QueueListener(id = "late-nack", topics = "late-nack", groupId = "late-nack")
		void lateNack(Message<String> message) {
			Elsewhere.keep(message.getHeaders());
		}

		@QueueListener(id = "late-batch", topics = "late-batch", groupId = "late-batch")
		void lateBatch(List<String> trips, @Headers Map<String, Object> headers) {
			Elsewhere.keep(headers);
		}

		@QueueListener(id = "untouched", topics = "untouched", groupId = "untouched")
		CompletableFuture<?> untouched(Message<String> message) {
			message.getHeaders().keySet().forEach(message.getHeaders()::get);
			return CompletableFuture
				.completedFuture(MessageBuilder.fromMessage(message).removeHeader(KafkaHeaders.ACKNOWLEDGMENT).build());
		}

		@QueueListener(id = "parameter", topics = "parameter", groupId = "parameter")
		void parameter(String trip, @Header(KafkaHeaders.ACKNOWLEDGMENT) Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
		}

		@QueueListener(id = "both", topics = "both", groupId = "both")
		void both(Message<String> message, Acknowledgment unused) {
			message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class).acknowledge();
		}

		@QueueListener(id = "context", topics = "context", groupId = "context")
		void context(Message<String> message, QueueContext context) {
			context.ack();
		}

	}

}
