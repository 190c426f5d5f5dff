package io.queuestarter.internal.engine.consumer;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A pattern that matches the queue's own dead-letter topic would consume its dead
 * letters, whose dead-letter topic it would match again, and so on.
 */
@Tag("broker")
class PatternTests {

	@ParameterizedTest
	@CsvSource(nullValues = "none", textBlock = """
			orders\\..*            , none             , orders.x, orders.x-dlq
			^orders.*$              , none             , orders,   orders-dlq
			(?<a>o|p)x(-dlq)?       , none             , ox,       ox-dlq
			(?:.*-dlq)              , none             , x-dlq,    x-dlq-dlq
			trips.*                 , none             , trips,    trips-greedy-retry
			trips.*                 , {topic}-foreign  , trips,    trips-foreign
			""")
	void patternMatchesNoTopicThatTheQueueWritesTo(String pattern, @Nullable String forward, String source,
			String written) {
		QueueApp.Builder builder = QueueApp.of(Greedy.class).with("pattern", pattern).with("started", "false");
		if (forward != null) {
			builder.with("kafka-queue.listeners.greedy.lanes.header", "tenancy")
				.with("kafka-queue.listeners.greedy.lanes.on-foreign", "forward")
				.with("kafka-queue.listeners.greedy.lanes.forward-topic", forward);
		}
		try (QueueApp app = builder.start()) {
			Pattern sources = Objects
				.requireNonNull(app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("greedy"))
				.getContainerProperties()
				.getTopicPattern();

			assertThat(source).matches(sources);
			assertThat(written).doesNotMatch(sources);
		}
	}

	@Test
	void deadLettersOfAGreedyPatternAreLeftAlone() {
		String topic = Broker.newTopic("patterned", 1);
		Broker.createTopic(topic + "-dlq", 1, Map.of());
		Broker.send(topic, null, "bad");

		try (QueueApp app = QueueApp.of(Greedy.class).with("pattern", topic + ".*").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset("greedy", topic, 0) == 1);

			assertThat(app.queue("greedy").partitions()).extracting((view) -> view.partition().topic())
				.containsExactly(topic);
			assertThat(Broker.letters(topic + "-dlq")).hasSize(1);
		}
	}

	@Test
	void queueThatReadsDeadLettersCreatesATopicForItsOwnOnlyWhenItHasOne() {
		String topic = Broker.newTopic("reader", 1) + "-dlq";
		Broker.createTopic(topic, 1, Map.of());

		try (QueueApp app = QueueApp.of(Greedy.class).with("pattern", topic).start()) {
			Broker.send(topic, null, "good");
			QueueApp.eventually().until(() -> Broker.committedOffset("greedy", topic, 0) == 1);
			assertThat(Broker.partitionsOf(topic + "-dlq")).isZero();

			Broker.send(topic, null, "bad");
			QueueApp.eventually().until(() -> Broker.committedOffset("greedy", topic, 0) == 2);
			assertThat(Broker.letters(topic + "-dlq")).hasSize(1);
		}
	}

	@Test
	void eachInstanceKnowsTheDeadLetterTopicsOfAllTopicsThatMatch() {
		String first = Broker.newTopic("matched", 1);
		String second = Broker.newTopic("matched", 1);
		Set<String> expected = Set.of(first + "-dlq", second + "-dlq");
		QueueApp.Builder app = QueueApp.of(Matching.class).with("pattern", first + "|" + second).with("group", first);

		try (QueueApp one = app.start(); QueueApp other = app.start()) {
			QueueApp.eventually()
				.until(() -> Stream.of(one, other)
					.allMatch((instance) -> instance.queue("matching").partitions().size() == 1));

			assertThat(one.queue("matching").topics().deadLetters()).isEqualTo(expected);
			assertThat(other.queue("matching").topics().deadLetters()).isEqualTo(expected);
		}
	}

	static class Matching {

		@QueueListener(id = "matching", topicPattern = "${pattern}", groupId = "${group}")
		void handle(String value) {
		}

	}

	static class Greedy {

		@QueueListener(id = "greedy", topicPattern = "${pattern}", groupId = "greedy", autoStartup = "${started:true}")
		void handle(String value) {
			if (value.equals("bad")) {
				throw new QueueRejectException("bad");
			}
		}

	}

}
