package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

/**
 * Producers without a network. They acknowledge each record at once, unless the test has
 * chosen another answer for its payload.
 */
final class ScriptedProducers extends DefaultKafkaProducerFactory<Object, Object> {

	/** The payload of each send, whatever its answer was. */
	final List<String> sent = new ArrayList<>();

	Consumer<ProducerRecord<Object, Object>> onSend = (record) -> {
	};

	ToIntFunction<String> partitions = (topic) -> 1;

	Runnable onClose = () -> {
	};

	int closed;

	private final Map<String, Iterator<Exception>> refusals = new HashMap<>();

	private final Map<String, CompletableFuture<Void>> lateAnswers = new HashMap<>();

	ScriptedProducers() {
		super(Map.of());
	}

	/** The next sends of the payload get these errors, one each. */
	void refuse(String payload, Exception... errors) {
		this.refusals.put(payload, List.of(errors).iterator());
	}

	/** Sends of the payload get no answer until the test runs the result. */
	Runnable delay(String payload) {
		CompletableFuture<Void> answer = new CompletableFuture<>();
		this.lateAnswers.put(payload, answer);
		return () -> answer.complete(null);
	}

	private void receive(ProducerRecord<Object, Object> record, Callback callback) {
		String payload = new String((byte[]) record.value(), StandardCharsets.UTF_8);
		this.sent.add(payload);
		this.onSend.accept(record);
		Iterator<Exception> errors = this.refusals.getOrDefault(payload, Collections.emptyIterator());
		this.lateAnswers.getOrDefault(payload, CompletableFuture.completedFuture(null))
			.thenRun(() -> callback.onCompletion(null, errors.hasNext() ? errors.next() : null));
	}

	@Override
	protected Producer<Object, Object> createRawProducer(Map<String, Object> settings) {
		return new MockProducer<>() {

			@Override
			public Future<RecordMetadata> send(ProducerRecord<Object, Object> record, Callback callback) {
				receive(record, callback);
				return new CompletableFuture<>();
			}

			@Override
			public List<PartitionInfo> partitionsFor(String topic) {
				return Collections.nCopies(ScriptedProducers.this.partitions.applyAsInt(topic), null);
			}

			@Override
			public void close(Duration timeout) {
				ScriptedProducers.this.closed++;
				ScriptedProducers.this.onClose.run();
			}

		};
	}

}
