package io.queuestarter.internal.spring.adopt;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.retrytopic.RetryTopicHeaders;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.micrometer.KafkaRecordSenderContext;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.Assert;
import reactor.core.publisher.Mono;

import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Listeners with retry topics or {@code @SendTo}, adopted by their ids. One application
 * runs them all.
 */
@Tag("broker")
class RetryTopicAndReplyTests {

	private static final String TOPIC = Broker.newTopic("forwarding", 1);

	private static QueueApp app;

	@BeforeAll
	static void start() {
		Stream.of("-async", "-questions", "-answers", "-orders", "-receipts", "-large")
			.forEach((suffix) -> Broker.createTopic(TOPIC + suffix, 1, Map.of()));
		Broker.createTopic(TOPIC + "-small", 1, Map.of("max.message.bytes", "2000"));
		app = QueueApp.of(Shop.class)
			.with("topic", TOPIC)
			.with("spring.kafka.listener.observation-enabled", true)
			.with("spring.kafka.template.observation-enabled", true)
			.with("spring.kafka.consumer.auto-offset-reset", "earliest")
			.with("kafka-queue.adopt",
					"*, charges, refunds, quotes, later-quotes, receipts, reply, later-reply, sender")
			.start();
	}

	@AfterAll
	static void stop() {
		app.close();
	}

	@Test
	void onlyTheListenersOfTheMainTopicsAreQueues() {
		assertThat(app.bean(Queues.class).all()).extracting(Queue::id)
			.containsExactlyInAnyOrder("charges", "refunds", "quotes", "later-quotes", "receipts", "reply",
					"later-reply", "sender");
	}

	@Test
	void failedRecordPassesThroughSpringsTopicsAndAnEarlyOneWaits() {
		Shop shop = app.bean(Shop.class);
		Stream.of("bad", "noise", "good").forEach((value) -> Broker.send(TOPIC, null, value));
		QueueApp.eventually().until(() -> shop.calls.contains("good"));
		long due = System.currentTimeMillis() + 1_000;
		ProducerRecord<byte[], byte[]> early = new ProducerRecord<>(TOPIC, Broker.bytes("early"));
		early.headers().add(RetryTopicHeaders.DEFAULT_HEADER_BACKOFF_TIMESTAMP, BigInteger.valueOf(due).toByteArray());
		Broker.send(early);

		QueueApp.eventually().until(() -> shop.calls.contains("early"));
		assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(due);
		QueueApp.eventually().until(() -> shop.letters.contains("bad") && Broker.committedSum(TOPIC, TOPIC) == 4);
		assertThat(shop.calls).containsExactlyInAnyOrder("bad", "bad-retry", "good", "early");
		assertThat(app.queue("charges").outcomes().recoveredCount()).isEqualTo(1);
		assertThat(app.queue("charges").copyWriter().counts().published()).isZero();
		assertThat(
				Broker.records(TOPIC + "-retry").get(0).headers().lastHeader(KafkaHeaders.EXCEPTION_CAUSE_FQCN).value())
			.asString()
			.isEqualTo(IllegalStateException.class.getName());
		assertThat(WatchedAdapter
			.of(app.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer("charges")
				.getContainerProperties()
				.getMessageListener())
			.hasFilter()).isTrue();
	}

	@Test
	void failedFutureIsForwardedToo() {
		Broker.send(TOPIC + "-async", null, "refund");

		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + "-async", TOPIC + "-async") == 1);

		assertThat(Broker.records(TOPIC + "-async-retry")).hasSize(1);
	}

	@Test
	void repliesKeepTheirCorrelationAlsoFromAFuture() {
		ProducerRecord<byte[], byte[]> question = new ProducerRecord<>(TOPIC + "-questions", Broker.bytes("price"));
		question.headers().add(KafkaHeaders.CORRELATION_ID, Broker.bytes("42"));

		Broker.send(question);

		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + "-later", question.topic()) == 1);
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(Broker.records(TOPIC + "-answers"))
				.allSatisfy((answer) -> assertThat(answer.headers().lastHeader(KafkaHeaders.CORRELATION_ID).value())
					.asString()
					.isEqualTo("42"))
				.map((answer) -> new String(answer.value(), StandardCharsets.UTF_8))
				.containsExactlyInAnyOrder("price now", "price later"));
		assertThat(Shop.PARENTS_OF_REPLIES).containsExactlyInAnyOrder("kafka.queue.process", "kafka.queue.process");
	}

	@Test
	void recordRunsAgainIfTheSendOfItsLaterReplyThrows() {
		Stream.of("completed", "pending").forEach((order) -> Broker.send(TOPIC + "-orders", null, order));

		QueueApp.eventually().until(() -> Broker.committedSum(TOPIC + "-orders", TOPIC + "-orders") == 2);

		// Older versions of Spring Kafka retry no failed result.
		String topic = TOPIC + (ErrorHandlerSettings.seesFailedResults() ? "-receipts" : "-orders-dlq");
		assertThat(DeadLetter.awaitIn(topic, 2)).map(DeadLetter::value)
			.containsExactlyInAnyOrder("completed", "pending");
	}

	@Test
	void recordIsNotProcessedIfTheBrokerRefusesItsReplyOrSend() {
		String source = TOPIC + "-large";
		Broker.send(source, null, "invoice");

		QueueApp.eventually()
			.until(() -> Stream.of("-reply", "-later-reply", "-sender")
				.allMatch((group) -> Broker.committedSum(TOPIC + group, source) == 1));

		List<String> stored = Broker.records(TOPIC + "-small")
			.stream()
			.map((reply) -> new String(reply.value(), StandardCharsets.UTF_8))
			.toList();
		assertThat(stored).containsOnlyOnce("reply", "sender");
		// Older versions of Spring Kafka retry no failed result.
		assertThat(stored.contains("later-reply") || DeadLetter.count(source + "-dlq") == 1).isTrue();
	}

	static class Shop {

		static final List<String> PARENTS_OF_REPLIES = new CopyOnWriteArrayList<>();

		final List<String> calls = new CopyOnWriteArrayList<>();

		final Set<String> orders = ConcurrentHashMap.newKeySet();

		final List<String> letters = new CopyOnWriteArrayList<>();

		@Bean
		static ThreadPoolTaskScheduler scheduler() {
			return new ThreadPoolTaskScheduler();
		}

		@Bean
		static ObservationHandler<Observation.Context> replies() {
			return (context) -> context instanceof KafkaRecordSenderContext send
					&& send.getDestination().endsWith("-answers")
					&& PARENTS_OF_REPLIES.add((send.getParentObservation() != null)
							? send.getParentObservation().getContextView().getName() : null);
		}

		@Bean
		static RecordFilterStrategy<Object, Object> noise() {
			return (record) -> "noise".equals(record.value());
		}

		@Bean
		static ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>> quickResume() {
			return (container) -> container.getContainerProperties().setPollTimeout(200);
		}

		@RetryableTopic(attempts = "2")
		@KafkaListener(id = "charges", topics = "${topic}", groupId = "${topic}")
		void charge(String trip, @Header(KafkaHeaders.RECEIVED_TOPIC) String topic) {
			this.calls.add(trip + topic.substring(TOPIC.length()));
			Assert.state(!trip.equals("bad"), "declined");
		}

		@RetryableTopic(attempts = "2")
		@KafkaListener(id = "refunds", topics = "${topic}-async", groupId = "${topic}-async")
		CompletableFuture<Void> refund(String trip) {
			return CompletableFuture.failedFuture(new IllegalStateException("declined"));
		}

		/** The template refuses the partition of the first reply. */
		@SendTo("${topic}-receipts")
		@KafkaListener(id = "receipts", topics = "${topic}-orders", groupId = "${topic}-orders")
		CompletableFuture<Object> receipt(String order) {
			Object reply = this.orders.add(order) ? new GenericMessage<>(order, Map.of(KafkaHeaders.PARTITION, -1))
					: order;
			return order.equals("completed") ? CompletableFuture.completedFuture(reply)
					: Mono.just(reply).delayElement(Duration.ofMillis(50)).toFuture();
		}

		@SendTo("${topic}-small")
		@KafkaListener(id = "reply", topics = "${topic}-large", groupId = "${topic}-reply")
		String reply(String order) {
			return tooLargeAtFirst("reply");
		}

		@SendTo("${topic}-small")
		@KafkaListener(id = "later-reply", topics = "${topic}-large", groupId = "${topic}-later-reply")
		Mono<String> replyLater(String order) {
			return Mono.just(tooLargeAtFirst("later-reply")).delayElement(Duration.ofMillis(20));
		}

		@KafkaListener(id = "sender", topics = "${topic}-large", groupId = "${topic}-sender")
		void send(String order) {
			app.bean(QueueTemplate.class).send(TOPIC + "-small", tooLargeAtFirst("sender"));
		}

		private String tooLargeAtFirst(String value) {
			return this.orders.add(value) ? "x".repeat(20_000) : value;
		}

		@DltHandler
		void park(String trip) {
			this.letters.add(trip);
		}

		@SendTo("${topic}-answers")
		@KafkaListener(id = "quotes", topics = "${topic}-questions", groupId = "${topic}-now")
		String quote(String question) {
			return question + " now";
		}

		@SendTo("${topic}-answers")
		@KafkaListener(id = "later-quotes", topics = "${topic}-questions", groupId = "${topic}-later")
		Mono<String> quoteLater(String question) {
			return Mono.just(question + " later").delayElement(Duration.ofMillis(20));
		}

	}

}
