package io.queuestarter.internal.spring.adopt;

import java.util.Collection;
import java.util.List;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.convert.converter.Converter;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.listener.adapter.DefaultBatchToRecordAdapter;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** A method that gets batches must take all their records. No container starts. */
class BatchParameterTests {

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(AdoptionStartupTests.Application.class)
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.admin.auto-create=false",
				"spring.kafka.listener.type=batch", "kafka-queue.adopt=*");

	@ParameterizedTest
	@ValueSource(strings = { "*", "billing" })
	void singlePayloadFailsStartup(String adopt) {
		isRefused(this.runner.withBean(Single.class).withPropertyValues("kafka-queue.adopt=" + adopt));
	}

	@Variant(of = "singlePayloadFailsStartup")
	@ParameterizedTest
	@ValueSource(
			classes = { InMessage.class, Bytes.class, Anything.class, OnlyKey.class, ByType.class, BesideAList.class })
	void otherSignaturesThatLoseRecordsFailStartup(Class<?> listener) {
		isRefused(this.runner.withBean(listener));
	}

	@Test
	void signaturesThatGetAllRecordsAreAdoptedAndASetStaysPlain() {
		this.runner.withBean(Whole.class)
			.withBean(ToTrips.class)
			.run((context) -> assertThat(context.getBean(Queues.class).all()).extracting(Queue::id)
				.containsExactlyInAnyOrder("list", "collection", "array", "poll", "message", "any", "keys", "none",
						"converted", "single"));
	}

	@Test
	void adapterThatCallsTheMethodForEachRecordIsAdopted() {
		this.runner.withBean(Single.class)
			.withBean(RecordByRecord.class)
			.run((context) -> assertThat(context.getBean(Queues.class).find("billing")).isPresent());
	}

	private static void isRefused(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).getFailure()
			.hasStackTraceContaining("gets batches, but takes a single"));
	}

	record Trip(String card) {

	}

	record Trips(List<?> all) {

	}

	static class ToTrips implements Converter<List<?>, Trips> {

		@Override
		public Trips convert(List<?> source) {
			return new Trips(source);
		}

	}

	static class RecordByRecord implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (bean instanceof ConcurrentKafkaListenerContainerFactory<?, ?> factory
					&& name.equals("kafkaListenerContainerFactory")) {
				factory.setBatchToRecordAdapter(new DefaultBatchToRecordAdapter<>());
				factory.setRecordFilterStrategy((record) -> false);
			}
			return bean;
		}

	}

	static class Single {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(Trip trip, @Header(KafkaHeaders.OFFSET) List<Long> offsets) {
		}

	}

	static class InMessage {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(Message<Trip> trip) {
		}

	}

	static class Bytes {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(byte[] trip) {
		}

	}

	static class Anything {

		@KafkaListener(id = "billing", topics = "trips")
		void charge(Object trip) {
		}

	}

	static class OnlyKey {

		@KafkaListener(id = "billing", topics = "trips")
		void evict(@Header(KafkaHeaders.RECEIVED_KEY) Long key) {
		}

	}

	@KafkaListener(id = "billing", topics = "trips")
	static class ByType {

		@KafkaHandler
		void charge(Trip trip) {
		}

		@KafkaHandler(isDefault = true)
		void ignore(Object unknown) {
		}

	}

	static class BesideAList {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(@Payload Trip trip, List<String> roles) {
		}

	}

	static class Whole {

		@KafkaListener(id = "list", topics = "list")
		void list(List<Trip> trips, @Header(KafkaHeaders.RECEIVED_KEY) String keys) {
		}

		@KafkaListener(id = "collection", topics = "collection")
		void collection(Collection<Trip> trips) {
		}

		@KafkaListener(id = "array", topics = "array")
		void array(Trip[] trips) {
		}

		@KafkaListener(id = "poll", topics = "poll")
		void poll(ConsumerRecords<String, String> trips) {
		}

		@KafkaListener(id = "message", topics = "message")
		void message(Message<List<Trip>> trips) {
		}

		@KafkaListener(id = "any", topics = "any")
		void any(Message<?> trips) {
		}

		@KafkaListener(id = "keys", topics = "keys")
		void keys(@Header(KafkaHeaders.RECEIVED_KEY) List<Long> keys) {
		}

		@KafkaListener(id = "none", topics = "none")
		void none() {
		}

		@KafkaListener(id = "converted", topics = "converted")
		void converted(Trips trips) {
		}

		@KafkaListener(id = "single", topics = "single", batch = "false")
		void single(Trip trip) {
		}

		@KafkaListener(id = "set", topics = "set")
		void set(Set<String> trips) {
		}

	}

}
