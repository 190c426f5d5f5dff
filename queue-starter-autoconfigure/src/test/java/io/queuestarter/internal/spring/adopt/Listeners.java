package io.queuestarter.internal.spring.adopt;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.StreamSupport;

import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.KafkaListenerErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.Assert;
import reactor.core.publisher.Mono;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The styles of a plain listener. Each passes its records to the code of a test.
 */
public final class Listeners {

	private Listeners() {
	}

	/** Takes the values of one call. */
	interface Code {

		void run(List<String> values, Acknowledgment acknowledgment) throws Exception;

	}

	/**
	 * Has a factory of its own, whose consumer factory is no bean. Its id is its group.
	 */
	public abstract static class Base {

		final ConcurrentKafkaListenerContainerFactory<String, String> factory = new ConcurrentKafkaListenerContainerFactory<>();

		String id;

		String topic;

		Code code;

		Base on(String source, String name, Code work) {
			this.topic = source;
			this.id = name;
			this.code = work;
			this.factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
					Map.of("bootstrap.servers", Broker.bootstrap(), "auto.offset.reset", "earliest",
							"fetch.max.wait.ms", 20, "heartbeat.interval.ms", 300),
					StringDeserializer::new,
					() -> new ErrorHandlingDeserializer<>((Deserializer<String>) Base::decode)));
			// The sleep of a nack lasts at least one poll.
			this.factory.getContainerProperties().setPollTimeout(50);
			return this;
		}

		private static String decode(String topic, byte[] bytes) {
			String text = new String(bytes, StandardCharsets.UTF_8);
			Assert.isTrue(!text.endsWith("garbled"), "garbled");
			return text;
		}

		@SuppressWarnings("unchecked")
		void register(GenericApplicationContext context) {
			context.registerBean(this.id, (Class<Base>) getClass(), () -> this);
		}

		@SuppressWarnings("unchecked")
		ConcurrentMessageListenerContainer<String, String> containerIn(QueueApp app) {
			return (ConcurrentMessageListenerContainer<String, String>) app.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer(this.id);
		}

		public String getId() {
			return this.id;
		}

		public String getTopic() {
			return this.topic;
		}

		public Object getFactory() {
			return this.factory;
		}

	}

	record OfRebalances(Runnable revoked, Runnable assigned) implements ConsumerRebalanceListener {

		@Override
		public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
			this.revoked.run();
		}

		@Override
		public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
			this.assigned.run();
		}

	}

	static class OfPayload extends Base {

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		void listen(String value) throws Exception {
			this.code.run(List.of(value), null);
		}

	}

	/** Its error handler swallows every exception. */
	public static class WithErrorHandler extends Base {

		public KafkaListenerErrorHandler getErrorHandler() {
			return (message, error) -> null;
		}

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}", errorHandler = "#{__listener.errorHandler}")
		void listen(String value) throws Exception {
			this.code.run(List.of(value), null);
		}

	}

	public static class OfListWithErrorHandler extends Base {

		OfListWithErrorHandler() {
			this.factory.setBatchListener(true);
		}

		public KafkaListenerErrorHandler getErrorHandler() {
			return (message, error) -> null;
		}

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}", errorHandler = "#{__listener.errorHandler}")
		void listen(List<String> values) throws Exception {
			this.code.run(values, null);
		}

	}

	static class OfMessage extends Base {

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		void listen(Message<String> message, @Header(KafkaHeaders.GROUP_ID) String group) throws Exception {
			assertThat(group).isEqualTo(this.id);
			this.code.run(List.of(message.getPayload()),
					message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class));
		}

	}

	static class OfRecord extends Base {

		OfRecord() {
			this.factory.getContainerProperties().setAckMode(AckMode.MANUAL);
		}

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		void listen(ConsumerRecord<String, String> record, Acknowledgment acknowledgment) throws Exception {
			this.code.run(List.of(record.value()), acknowledgment);
		}

	}

	@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}", containerFactory = "#{__listener.factory}")
	static class OfClass extends Base {

		@KafkaHandler
		void listen(String value) throws Exception {
			this.code.run(List.of(value), null);
		}

	}

	static class OfList extends Base {

		OfList() {
			this.factory.setBatchListener(true);
		}

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		void listen(List<String> values,
				@Header(name = KafkaHeaders.ACKNOWLEDGMENT, required = false) Acknowledgment acknowledgment)
				throws Exception {
			this.code.run(values, acknowledgment);
		}

	}

	static class OfPoll extends Base {

		OfPoll() {
			this.factory.setBatchListener(true);
		}

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		void listen(ConsumerRecords<String, String> records) throws Exception {
			this.code.run(StreamSupport.stream(records.spliterator(), false).map(ConsumerRecord::value).toList(), null);
		}

	}

	static class OfFuture extends Base {

		final List<CompletableFuture<Void>> results = new CopyOnWriteArrayList<>();

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		CompletableFuture<Void> listen(String value) throws Exception {
			CompletableFuture<Void> result = new CompletableFuture<>();
			this.results.add(result);
			this.code.run(List.of(value), null);
			return result;
		}

	}

	static class OfMono extends Base {

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		Mono<Boolean> listen(String value) {
			return Mono.delay(Duration.ofMillis(1)).then(Mono.fromCallable(() -> {
				this.code.run(List.of(value), null);
				return true;
			}));
		}

	}

	static class OfStage extends Base {

		@KafkaListener(id = "#{__listener.id}", topics = "#{__listener.topic}",
				containerFactory = "#{__listener.factory}")
		CompletionStage<?> listen(String value) {
			OfMono mono = new OfMono();
			mono.code = this.code;
			return mono.listen(value).toFuture().minimalCompletionStage();
		}

	}

	static class OfPattern extends Base {

		@KafkaListener(id = "#{__listener.id}", topicPattern = "#{__listener.topic}(-.*)?",
				containerFactory = "#{__listener.factory}")
		void listen(String value) throws Exception {
			this.code.run(List.of(value), null);
		}

	}

}
