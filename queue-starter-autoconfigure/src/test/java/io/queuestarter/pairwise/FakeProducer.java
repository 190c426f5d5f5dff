package io.queuestarter.pairwise;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * A producer of a {@link FakeKafka}. It stores a record at once, and answers with
 * {@link FakeKafka#answer()}.
 */
final class FakeProducer implements InvocationHandler {

	private final FakeClients clients;

	private final FakeKafka kafka;

	private final long timeoutNanos;

	private boolean isClosed;

	FakeProducer(FakeClients clients, FakeKafka kafka, Map<String, Object> properties) {
		this.clients = clients;
		this.kafka = kafka;
		this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos((Integer) properties.get("delivery.timeout.ms"));
	}

	@Override
	@SuppressWarnings("unchecked")
	public Object invoke(Object proxy, Method method, Object[] args) {
		switch (method.getName()) {
			case "partitionsFor" -> {
				return describe((String) args[0]);
			}
			case "send" -> {
				if (args.length == 1) {
					return sendNote((ProducerRecord<byte[], byte[]>) args[0]);
				}
				send((ProducerRecord<byte[], byte[]>) args[0], (Callback) args[1]);
			}
			case "close" -> this.isClosed = true;
			default -> throw new UnsupportedOperationException(method.getName());
		}
		return null;
	}

	private List<PartitionInfo> describe(String topic) {
		if (!this.kafka.ids.containsKey(topic)) {
			throw absent(topic);
		}
		return this.kafka.describe(topic);
	}

	private static TimeoutException absent(String topic) {
		return new TimeoutException("Topic " + topic + " not present in metadata",
				new UnknownTopicOrPartitionException());
	}

	private void send(ProducerRecord<byte[], byte[]> record, Callback callback) {
		String topic = record.topic();
		long timestamp = (record.timestamp() != null) ? record.timestamp() : this.clients.time().now().toEpochMilli();
		Exception error = refusal(record, timestamp);
		if (error != null) {
			this.kafka.answers.add(() -> callback.onCompletion(null, error));
			return;
		}
		ConsumerRecord<byte[], byte[]> stored = this.kafka.append(new ProducerRecord<>(topic, record.partition(),
				timestamp, record.key(), record.value(), record.headers()));
		Runnable consequence = topic.equals(World.REPORTS) ? () -> {
		} : this.clients.onCopy.apply(record.value());
		answer(stored, this.clients.time().nanoTime(), (written, failure) -> {
			this.clients.hasReported |= failure == null && topic.equals(World.REPORTS);
			consequence.run();
			callback.onCompletion(written, failure);
		});
	}

	/** Its writer waits for the answer, so that comes at once. */
	private Future<RecordMetadata> sendNote(ProducerRecord<byte[], byte[]> note) {
		Exception error = refusal(note, this.clients.time().now().toEpochMilli());
		return (error != null) ? CompletableFuture.failedFuture(error)
				: CompletableFuture
					.completedFuture(new RecordMetadata(new TopicPartition(note.topic(), note.partition()),
							this.kafka.append(note).offset(), 0, -1, -1, -1));
	}

	private Exception refusal(ProducerRecord<byte[], byte[]> record, long timestamp) {
		String topic = record.topic();
		if (!this.kafka.ids.containsKey(topic)) {
			return absent(topic);
		}
		if (this.clients.isCutOff.getAsBoolean() || this.kafka.refuses.test(topic)) {
			return new NotEnoughReplicasException("Refused");
		}
		if (this.kafka.accepts(topic, timestamp)) {
			return this.kafka.refusal.apply(record);
		}
		// Kafka's client reports the class only for a record that is refused alone.
		String text = "Timestamp " + timestamp + " of message with offset 0 is out of range.";
		return this.kafka.answers.isEmpty() ? new InvalidTimestampException(text) : new InvalidRecordException(text);
	}

	private void answer(ConsumerRecord<byte[], byte[]> stored, long sentNanos, Callback callback) {
		this.kafka.answers.add(() -> {
			if (!this.kafka.withholdsAnswers.test(stored.topic())) {
				callback.onCompletion(new RecordMetadata(new TopicPartition(stored.topic(), stored.partition()),
						stored.offset(), 0, stored.timestamp(), -1, -1), null);
			}
			else if (this.isClosed || this.clients.time().nanoTime() - sentNanos > this.timeoutNanos) {
				this.kafka.onUnknownOutcome.accept(stored, this.isClosed);
				callback.onCompletion(null, new TimeoutException("No answer"));
			}
			else {
				answer(stored, sentNanos, callback);
			}
		});
	}

}
