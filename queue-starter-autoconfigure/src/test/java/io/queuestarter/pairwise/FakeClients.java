package io.queuestarter.pairwise;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The clients of one instance for a {@link FakeKafka}.
 */
final class FakeClients extends ClientFactory {

	/** Hears of each stored copy, and returns what follows from its answer. */
	Function<byte[], Runnable> onCopy = (value) -> () -> {
	};

	Randomness randomness = Randomness.SYSTEM;

	private final FakeKafka kafka;

	private final BooleanSupplier isCutOff;

	FakeClients(FakeKafka kafka, TimeSource time, BooleanSupplier isCutOff) {
		super(QueueThreads.SHARED, time);
		this.kafka = kafka;
		this.isCutOff = isCutOff;
	}

	@Override
	public Randomness randomness() {
		return this.randomness;
	}

	@Override
	protected Admin admin(Map<String, Object> properties) {
		return proxy(Admin.class, new FakeAdmin(this.kafka, this.isCutOff));
	}

	@Override
	@SuppressWarnings("unchecked")
	protected Consumer<byte[], byte[]> consumer(Map<String, Object> properties) {
		FakeConsumer reader = new FakeConsumer(this.kafka);
		return proxy(Consumer.class, (proxy, method, args) -> {
			if (method.getName().contains("Offsets") && this.isCutOff.getAsBoolean()) {
				throw new TimeoutException("No answer");
			}
			return method.getName().equals("close") ? null : reader.invoke(proxy, method, args);
		});
	}

	/** Stores a record at once, and answers with {@link FakeKafka#answer()}. */
	@Override
	@SuppressWarnings("unchecked")
	protected Producer<byte[], byte[]> producer(Map<String, Object> properties) {
		return proxy(Producer.class, (proxy, method, args) -> switch (method.getName()) {
			case "partitionsFor" -> describe((String) args[0]);
			case "send" -> send((ProducerRecord<byte[], byte[]>) args[0], (Callback) args[1]);
			case "close" -> null;
			default -> throw new UnsupportedOperationException(method.getName());
		});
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

	private Future<?> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
		String topic = record.topic();
		Exception error = !this.kafka.ids.containsKey(topic) ? absent(topic)
				: (this.isCutOff.getAsBoolean() || this.kafka.refuses.test(topic))
						? new NotEnoughReplicasException("Refused") : null;
		if (error != null) {
			this.kafka.answers.add(() -> callback.onCompletion(null, error));
			return null;
		}
		ConsumerRecord<byte[], byte[]> stored = this.kafka.append(record);
		if (!topic.equals(World.REPORTS)) {
			this.kafka.answers.add(this.onCopy.apply(record.value()));
		}
		this.kafka.answers
			.add(() -> callback.onCompletion(new RecordMetadata(new TopicPartition(topic, stored.partition()),
					stored.offset(), 0, stored.timestamp(), -1, -1), null));
		return null;
	}

	private static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, handler));
	}

}
