package io.queuestarter.internal.spring.listener.consumer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClientProperties;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Runs the application's {@link ConsumerInterceptor}s for one queue. They expect decoded
 * records, but the queue's consumers fetch bytes. So they run on the worker threads, one
 * call at a time. Interceptors that are declared for {@code byte[]} stay in the
 * consumers. <em>Thread-safe.</em>
 */
public final class Interceptors implements RecordFiltering.Interception, AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Interceptors.class);

	/** The consumer property through which {@link CommitRelay} gets this object. */
	static final String PROPERTY = "kafka-queue.interceptors";

	private final List<Class<?>> byteInterceptors = new ArrayList<>();

	private final List<ConsumerInterceptor<Object, Object>> workerInterceptors = new ArrayList<>();

	private final ReentrantLock lock = new ReentrantLock();

	/** The latest commits that have not been passed to {@code onCommit} yet. */
	private final Map<TopicPartition, OffsetAndMetadata> pendingCommits = new ConcurrentHashMap<>();

	private final LogLimit failures;

	/**
	 * Creates the interceptors that run on the worker threads.
	 */
	@SuppressWarnings("unchecked")
	Interceptors(ConsumerSettings settings, Queue queue) {
		this.failures = new LogLimit(queue.time()::nanoTime);
		for (Object name : ClientProperties.listOf(settings.get(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG))) {
			Class<?> type = classOf(name, queue.id());
			ResolvableType declared = ResolvableType.forClass(type).as(ConsumerInterceptor.class);
			if (declared.resolveGeneric(0) == byte[].class && declared.resolveGeneric(1) == byte[].class) {
				this.byteInterceptors.add(type);
			}
			else {
				ConsumerInterceptor<Object, Object> interceptor = (ConsumerInterceptor<Object, Object>) Utils
					.newInstance(type);
				interceptor.configure(settings.all());
				this.workerInterceptors.add(interceptor);
			}
		}
		queue.consumers().setHasByteInterceptors(!this.byteInterceptors.isEmpty());
	}

	private static Class<?> classOf(Object name, String queue) {
		try {
			return ((name instanceof Class<?> type) ? type : ClassUtils.forName(name.toString().strip(), null))
				.asSubclass(ConsumerInterceptor.class);
		}
		catch (ClassNotFoundException | ClassCastException ex) {
			throw new QueueConfigurationException(
					"Queue '" + queue + "' has the interceptor '" + name + "', which is no ConsumerInterceptor: " + ex,
					"Correct the consumer property interceptor.classes.");
		}
	}

	/** Whether no interceptor runs on the worker threads. */
	public boolean isEmpty() {
		return this.workerInterceptors.isEmpty();
	}

	/**
	 * Changes a consumer's properties, so that it runs only the interceptors for bytes,
	 * and passes its commits to this object.
	 */
	void configure(Properties consumer) {
		if (!isEmpty()) {
			consumer.setProperty(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
					Stream.concat(this.byteInterceptors.stream(), Stream.of(CommitRelay.class))
						.map(Class::getName)
						.collect(Collectors.joining(",")));
			consumer.put(PROPERTY, this);
		}
	}

	/**
	 * Calls the interceptors in turn. As in Kafka's consumer, an interceptor that throws
	 * is logged and skipped.
	 * @param mayDrop whether an interceptor may drop the record; if not, its empty result
	 * is ignored
	 */
	@Override
	public ConsumerRecords<Object, Object> apply(ConsumerRecords<Object, Object> records, boolean mayDrop) {
		ConsumerRecords<Object, Object> current = records;
		awaitTurn();
		try {
			for (ConsumerInterceptor<Object, Object> interceptor : this.workerInterceptors) {
				try {
					ConsumerRecords<Object, Object> result = interceptor.onConsume(current);
					current = (result.count() > 0 || mayDrop) ? result : current;
				}
				catch (RuntimeException ex) {
					logFailure(interceptor, ex);
				}
			}
			callOnCommit();
			return current;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Waits for the lock, or until the thread is interrupted. */
	private void awaitTurn() {
		try {
			this.lock.lockInterruptibly();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while waiting for an interceptor", ex);
		}
	}

	/**
	 * Passes a commit to the interceptors. The consumer thread must not wait, so if a
	 * worker has the lock, the commit is left for a worker to pass on.
	 */
	void committed(Map<TopicPartition, OffsetAndMetadata> offsets) {
		this.pendingCommits.putAll(offsets);
		if (this.lock.tryLock()) {
			try {
				callOnCommit();
			}
			finally {
				this.lock.unlock();
			}
		}
	}

	private void callOnCommit() {
		if (this.pendingCommits.isEmpty()) {
			return;
		}
		Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(this.pendingCommits);
		offsets.forEach(this.pendingCommits::remove);
		for (ConsumerInterceptor<Object, Object> interceptor : this.workerInterceptors) {
			try {
				interceptor.onCommit(offsets);
			}
			catch (RuntimeException ex) {
				logFailure(interceptor, ex);
			}
		}
	}

	private void logFailure(Object interceptor, RuntimeException error) {
		this.failures.warn(LOGGER, "Interceptor {} failed with {}; the queue continues without its result",
				interceptor.getClass().getName(), Errors.describe(error));
	}

	@Override
	public void close() {
		this.workerInterceptors.forEach((interceptor) -> Utils.closeQuietly(interceptor, "interceptor"));
	}

}
