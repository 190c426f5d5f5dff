package io.queuestarter.internal.spring.outbox;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Utils;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.ClockWatch;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.handler.decode.type.TypeMapping;
import io.queuestarter.internal.spring.send.PayloadSerializer;
import io.queuestarter.internal.spring.send.ProducerCopies;
import io.queuestarter.internal.spring.send.ProducerLogin;
import io.queuestarter.internal.spring.send.RecordSerializers;

/**
 * The Kafka producer of the outbox's relay, with the application's connection settings
 * and short timeouts. It remembers the topics that are missing or denied, so that the
 * long wait for their metadata delays other rows only once. <em>Relay thread only</em>,
 * except {@link #close()}.
 */
public final class OutboxProducer implements AutoCloseable {

	/**
	 * Longest wait for a topic's metadata until the broker has answered for the first
	 * time.
	 */
	private static final long FIRST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);

	/** Longest wait for a topic's metadata after that. */
	private static final long NEW_TOPIC_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** For this time, an unavailable topic fails at once with its last error. */
	private static final long ASK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * These override the application's settings. The timeouts are short, because a failed
	 * row stays in the table and is sent again.
	 */
	private static final Map<String, Object> FORCED = Map.of(ProducerConfig.ACKS_CONFIG, "all",
			ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true, ProducerConfig.RETRIES_CONFIG, Integer.MAX_VALUE,
			ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1, ProducerConfig.MAX_BLOCK_MS_CONFIG, 50,
			ProducerConfig.LINGER_MS_CONFIG, 0, ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 10_000,
			ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 15_000);

	private final DefaultKafkaProducerFactory<Object, Object> factory;

	private final boolean hashesKeys;

	private final TimeSource time;

	private final ClockWatch clock;

	private final Map<String, Unavailable> unavailable = new HashMap<>();

	private final ProducerLogin login;

	private long metadataWaitNanos = FIRST_WAIT_NANOS;

	/** Volatile; read by the thread of the producer that is being closed. */
	private volatile boolean isChangingLogin;

	public OutboxProducer(ProducerFactory<?, ?> application, TimeSource time) {
		this(time, application, ProducerCopies.of(application, "-outbox",
				RecordSerializers.builtIn(new PayloadSerializer(null, false, new TypeMapping(Map.of())))));
	}

	/** Takes over a factory: changes its settings, and closes its producers. */
	OutboxProducer(TimeSource time, ProducerFactory<?, ?> application,
			DefaultKafkaProducerFactory<Object, Object> factory) {
		this.time = time;
		this.clock = new ClockWatch(time);
		this.factory = factory;
		this.login = new ProducerLogin(application, factory, time);
		Map<String, Object> settings = this.factory.getConfigurationProperties();
		this.hashesKeys = settings.get(ProducerConfig.PARTITIONER_CLASS_CONFIG) == null
				&& !Boolean.parseBoolean(String.valueOf(settings.get(ProducerConfig.PARTITIONER_IGNORE_KEYS_CONFIG)));
		this.factory.updateConfigs(FORCED);
		this.factory.setPhysicalCloseTimeout(1);
	}

	/** Size of the largest record that the producer accepts. */
	public long maxRecordBytes() {
		return Math.min(number(ProducerConfig.MAX_REQUEST_SIZE_CONFIG), number(ProducerConfig.BUFFER_MEMORY_CONFIG));
	}

	private long number(String name) {
		return Long.parseLong(
				String
					.valueOf(this.factory.getConfigurationProperties()
						.getOrDefault(name, ProducerConfig.configDef().defaultValues().get(name)))
					.strip());
	}

	/** The result is empty once the broker has the record, or else has the error. */
	CompletableFuture<Optional<Exception>> send(OutboxRow row) {
		CompletableFuture<Optional<Exception>> result = new CompletableFuture<>();
		try {
			Future<?> unused = this.factory.createProducer()
				.send(row.record(), (written, error) -> result.complete(Optional.ofNullable(error).map(this::explain)));
		}
		catch (RuntimeException ex) {
			result.complete(Optional.of(ex));
		}
		return result;
	}

	/**
	 * Keeps an aborted send from being repeated at once. Its row must be claimed again,
	 * because another instance may have sent it and later rows of its key meanwhile.
	 */
	private Exception explain(Exception error) {
		return this.isChangingLogin
				? new QueueException("The producer was replaced, because its credentials have changed", error) : error;
	}

	/**
	 * The partition that Kafka's hash gives to a row's key, or else
	 * {@link RecordMetadata#UNKNOWN_PARTITION}. Throws if the topic is missing or denied.
	 */
	TopicPartition partitionOf(OutboxRow row) {
		int count = partitionCount(this.factory.createProducer(), row.topic());
		return new TopicPartition(row.topic(), (this.hashesKeys && row.key() != null && count > 0)
				? Utils.toPositive(Utils.murmur2(row.key())) % count : RecordMetadata.UNKNOWN_PARTITION);
	}

	/**
	 * Waits for a topic's metadata in steps of {@code max.block.ms}. A topic that was
	 * unavailable last time gets only one step.
	 */
	private int partitionCount(Producer<?, ?> producer, String topic) {
		long start = this.time.nanoTime();
		Unavailable known = this.unavailable.get(topic);
		if (known != null && start - known.nanos() < ASK_AGAIN_NANOS) {
			throw known.error();
		}
		while (true) {
			try {
				int count = producer.partitionsFor(topic).size();
				this.unavailable.remove(topic);
				this.metadataWaitNanos = NEW_TOPIC_NANOS;
				return count;
			}
			catch (KafkaException ex) {
				boolean isRetriable = ex instanceof RetriableException;
				if (!isRetriable || known != null || this.time.nanoTime() - start > this.metadataWaitNanos) {
					RuntimeException error = isRetriable
							? new QueueException("Topic '" + topic + "' does not exist, or no broker answers", ex) : ex;
					this.unavailable.put(topic, new Unavailable(error, this.time.nanoTime()));
					throw error;
				}
			}
		}
	}

	/**
	 * Replaces the producer if the host's clock was set back, which would stall Kafka's
	 * client. Call it between rounds.
	 */
	void resetIfClockWasSetBack() {
		if (this.clock.wasSetBack()) {
			this.factory.reset();
		}
	}

	/**
	 * Replaces the producer if the application has changed its credentials. Sends that
	 * stay unanswered then fail, and their rows stay in the table. Call it between
	 * rounds.
	 */
	void followLogin() {
		if (this.login.hasChanged()) {
			this.login.applyTo(this.factory);
			this.isChangingLogin = true;
			this.factory.reset();
			this.isChangingLogin = false;
			this.unavailable.clear();
			this.metadataWaitNanos = FIRST_WAIT_NANOS;
		}
	}

	/**
	 * Replaces the producer after an error that would make it refuse all further records.
	 * Call it between rounds.
	 */
	void recoverFrom(Exception error) {
		if (error instanceof ClusterAuthorizationException
				|| error.getCause() instanceof ClusterAuthorizationException) {
			// Some managed services deny idempotent writes. The order still holds,
			// because only one row of a key is in flight.
			this.factory.updateConfigs(Map.of(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false));
			this.factory.reset();
		}
		else if (error.getClass() == KafkaException.class || error instanceof IllegalStateException) {
			this.factory.reset();
		}
	}

	@Override
	public void close() {
		this.factory.destroy();
	}

	private record Unavailable(RuntimeException error, long nanos) {

	}

}
