package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import jakarta.validation.Valid;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Positive;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.messaging.Message;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;

import io.queuestarter.KotlinSignatures;
import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;

/** {@code @Valid} on a parameter that contains its payloads. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class ElementValidationTests {

	private final Handlers handlers = new Handlers();

	/** The delay lets records gather, because the simulator would run each at once. */
	private final QueueSimulator queues = QueueSimulator.of(this.handlers, new KotlinSignatures((queue, card) -> {
	}), new LocalValidatorFactoryBean(), new SimulatorProperties(Map.of("kafka-queue.defaults.delay", "500ms")));

	@BeforeEach
	void forgetCalls() {
		this.handlers.calls.clear();
	}

	@AfterAll
	void stop() {
		this.queues.close();
	}

	@ParameterizedTest
	@CsvSource({ "list,-1", "elements,-1", "group,1000", "all-messages,-1", "in-messages,-1", "all-records,-1",
			"ordered,-1", "inbox,-1" })
	void onlyInvalidRecordsOfABatchFail(String queue, int invalid) {
		List<TestRecord> records = Stream.of(1, invalid, 2, invalid, 3)
			.map((cents) -> this.queues.send(queue, "key", new Trip(cents)))
			.toList();
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(Stream.of(1, 3).map(records::get)).allSatisfy((record) -> {
			assertThat(record.awaitDeadLettered().reason()).isEqualTo("unprocessable");
			assertThat(record.exceptionMessage()).contains("cents");
		});
		assertThat(this.handlers.calls.stream().flatMap(List::stream)).extracting(Trip::cents).containsExactly(1, 2, 3);
		if (!queue.equals("ordered")) {
			assertThat(this.handlers.calls).as("batches").hasSize(1);
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			json-list  | [{"cents":1},{"cents":%d}]
			json-array | [{"cents":1},{"cents":%d}]
			json-set   | [{"cents":1},{"cents":%d}]
			json-map   | {"a":{"cents":1},"b":{"cents":%d}}
			message    | {"cents":%d}
			record     | {"cents":%d}
			""")
	void recordWithAnInvalidElementIsUnprocessable(String queue, String json) {
		assertThat(this.queues.send(queue, json.formatted(-1)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
		this.queues.send(queue, json.formatted(2)).awaitProcessed();

		assertThat(this.handlers.calls).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "unchecked", "group" })
	void constraintsThatTheParameterDoesNotAskForAreNotChecked(String queue) {
		this.queues.send(queue, new Trip(-1));
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(this.handlers.calls).containsExactly(List.of(new Trip(-1)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "valid-list", "valid-elements" })
	void kotlinsListsAreValidated(String queue) {
		TestRecord invalid = this.queues.send(queue, "{\"type\":\"ride\",\"card\":\"\"}");
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(invalid.awaitDeadLettered().exceptionMessage()).contains("NotEmpty");
	}

	@Test
	void tombstoneIsValid() {
		this.queues.send(new ProducerRecord<>("list", new byte[1], null));
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(this.handlers.calls.get(0)).hasSize(1).containsOnlyNulls();
	}

	@Test
	void validatorThatTheApplicationGivesToSpringKafkaChecksTheElements() {
		try (QueueSimulator own = QueueSimulator.of(this.handlers, new RefusingSevens())) {
			assertThat(own.send("list", new Trip(7)).awaitDeadLettered().reason()).isEqualTo("unprocessable");
			own.send("list", new Trip(-1));
			own.advance(Duration.ofSeconds(1));

			assertThat(this.handlers.calls).containsExactly(List.of(new Trip(-1)));
		}
	}

	interface Small {

	}

	record Trip(@Positive @Max(value = 100, groups = Small.class) int cents) {

	}

	static class RefusingSevens implements KafkaListenerConfigurer {

		@Override
		public void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
			registrar.setValidator(new Validator() {
				@Override
				public boolean supports(Class<?> type) {
					return true;
				}

				@Override
				public void validate(Object target, Errors errors) {
					if (target.equals(new Trip(7))) {
						errors.reject("seven");
					}
				}
			});
		}

	}

	static class Handlers {

		private final List<List<Trip>> calls = new ArrayList<>();

		private void take(Collection<? extends Trip> trips) {
			this.calls.add(new ArrayList<>(trips));
		}

		@QueueListener(id = "list", topics = "list", groupId = "list")
		void list(@Valid List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "unchecked", topics = "unchecked", groupId = "unchecked")
		void unchecked(List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "elements", topics = "elements", groupId = "elements")
		void elements(List<? extends @Valid Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "group", topics = "group", groupId = "group")
		void group(@Validated(Small.class) List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "all-messages", topics = "all-messages", groupId = "all-messages")
		void messages(@Valid List<Message<Trip>> trips) {
			take(trips.stream().map(Message::getPayload).toList());
		}

		@QueueListener(id = "in-messages", topics = "in-messages", groupId = "in-messages")
		void inMessages(List<Message<@Valid Trip>> trips) {
			take(trips.stream().map(Message::getPayload).toList());
		}

		@QueueListener(id = "all-records", topics = "all-records", groupId = "all-records")
		void records(@Valid List<ConsumerRecord<String, Trip>> trips) {
			take(trips.stream().map(ConsumerRecord::value).toList());
		}

		@QueueListener(id = "ordered", topics = "ordered", groupId = "ordered", ordering = "key", maxAttempts = "1")
		void ordered(@Valid List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "inbox", topics = "inbox", groupId = "inbox", inbox = "record")
		void inbox(@Valid List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "json-list", topics = "json-list", groupId = "json-list", batch = "false")
		void jsonList(@Valid List<Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "json-array", topics = "json-array", groupId = "json-array")
		void jsonArray(@Valid Trip[] trips) {
			take(List.of(trips));
		}

		@QueueListener(id = "json-set", topics = "json-set", groupId = "json-set")
		void jsonSet(Set<@Valid Trip> trips) {
			take(trips);
		}

		@QueueListener(id = "json-map", topics = "json-map", groupId = "json-map")
		void jsonMap(Map<String, @Valid Trip> trips) {
			take(trips.values());
		}

		@QueueListener(id = "message", topics = "message", groupId = "message")
		void message(@Valid Message<Trip> trip) {
			take(List.of(trip.getPayload()));
		}

		@QueueListener(id = "record", topics = "record", groupId = "record")
		void record(ConsumerRecord<String, @Valid Trip> trip) {
			take(List.of(trip.value()));
		}

	}

}
