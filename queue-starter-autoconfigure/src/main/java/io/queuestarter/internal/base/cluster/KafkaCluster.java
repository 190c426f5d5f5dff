package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.BrokerClock;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.clock.TimeWithSkew;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The access of queues to one Kafka cluster: admin requests, producers, consumers without
 * a group, and the brokers' clock. It creates all clients of the queues, except the
 * consumers of their listener containers. <em>Thread-safe.</em>
 * <p>
 * The "consumers' user" is the Kafka user as which the application's consumers log in.
 * Its producers may log in as a second user.
 */
public final class KafkaCluster {

	private final KafkaUsers users;

	private final ClusterProducers producers;

	private final BrokerClock clock;

	private final TimeSource time;

	/**
	 * The consumers that callers still hold, so that they can be woken when the clients
	 * are replaced.
	 */
	private final Set<Consumer<?, ?>> consumers = Collections
		.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	private final Map<Class<?>, Object> shared = new ConcurrentHashMap<>();

	private final AtomicInteger generation = new AtomicInteger();

	/** The readers that the last recurring checks have left for the next. */
	@GuardedBy("this")
	private final Map<IsolationLevel, LogReader> idleReaders = new EnumMap<>(IsolationLevel.class);

	@GuardedBy("this")
	private boolean isClosed;

	KafkaCluster(KafkaUsers users) {
		this.clock = new BrokerClock(users.consumer().clients().time());
		this.time = new TimeWithSkew(users.consumer().clients().time(), this::clock);
		this.users = users;
		this.producers = new ClusterProducers(users, ClusterProducers.Purpose.COPIES);
	}

	/** Returns the bootstrap servers, sorted and separated by commas. */
	public String address() {
		return this.users.consumer().address();
	}

	/** Requests about topics, as the consumers' user. */
	public TopicAdmin topics() {
		return this.users.consumer().topics();
	}

	/** Requests about consumer groups, as the consumers' user. */
	public GroupAdmin groups() {
		return this.users.consumer().groups();
	}

	/**
	 * Requests about the topics that queues write to, as whichever user has the
	 * permission.
	 */
	public WrittenTopics writtenTopics() {
		return new WrittenTopics(this.users, KafkaUser::topics);
	}

	/** Producers that all queues share. */
	public CopyProducers producers() {
		return this.producers;
	}

	/**
	 * Creates separate producers for a job, so that its writes do not delay those of the
	 * queues. They may write to existing topics only.
	 * @return the producers; the caller must reset them when it is done
	 */
	public CopyProducers newJobProducers() {
		return new ClusterProducers(this.users, ClusterProducers.Purpose.JOBS);
	}

	/**
	 * Creates producers for reports, which delay neither the queues' writes nor a
	 * shutdown.
	 * @return the producers; the caller must reset them when it is done
	 */
	public CopyProducers newReportProducers() {
		return new ClusterProducers(this.users, ClusterProducers.Purpose.REPORTS);
	}

	/**
	 * Creates a consumer without group and auto-commit, for {@link StoredReads}.
	 * @param overrides properties that override the application's
	 * @return the consumer; the caller must close it, also after a
	 * {@code WakeupException}
	 */
	public Consumer<byte[], byte[]> newConsumer(Map<String, Object> overrides) {
		Map<String, Object> properties = ClientProperties.reader(this.users.consumer().properties());
		properties.putAll(overrides);
		Consumer<byte[], byte[]> consumer = this.users.consumer().clients().consumer(properties);
		this.consumers.add(consumer);
		return consumer;
	}

	/** Takes the reader that was {@link #keepReader kept}, if there is one. */
	public synchronized @Nullable LogReader takeReader(IsolationLevel isolation) {
		return this.idleReaders.remove(isolation);
	}

	/**
	 * Keeps one reader of each isolation level for the next recurring check, because each
	 * new consumer logs a hundred lines.
	 * @return whether it was kept; otherwise the caller must disconnect it
	 */
	public synchronized boolean keepReader(IsolationLevel isolation, LogReader reader) {
		return !this.isClosed && this.idleReaders.putIfAbsent(isolation, reader) == null;
	}

	/** The one instance of a class in which all queues keep what they have read here. */
	public <T> T shared(Class<T> type, Supplier<T> first) {
		return type.cast(this.shared.computeIfAbsent(type, (key) -> first.get()));
	}

	/** Returns the factory of threads on which clients of this cluster can run. */
	public QueueThreads threads() {
		return this.users.consumer().clients().threads();
	}

	/**
	 * Returns this host's clock, which also knows its difference from the brokers' clock.
	 */
	public TimeSource time() {
		return this.time;
	}

	public BrokerClock clock() {
		return this.clock;
	}

	/**
	 * Returns a writer of shell commands for operators, with the address of this cluster.
	 */
	public KafkaScripts scripts() {
		return new KafkaScripts(address().split(",", 2)[0]);
	}

	/** Closes the shared clients. The next use creates new ones. */
	void disconnect() {
		this.users.forEach(KafkaUser::disconnect);
		this.producers.reset();
	}

	/**
	 * Returns a number that rises when the clients are replaced. A consumer of an earlier
	 * generation must not be used again.
	 */
	public int generation() {
		return this.generation.get();
	}

	/**
	 * Closes the shared clients, and ends the calls of existing consumers with a {@code
	 * WakeupException}.
	 */
	void replaceClients() {
		this.generation.incrementAndGet();
		List.copyOf(this.consumers).forEach(Consumer::wakeup);
		disconnect();
	}

	/**
	 * Replaces the shared clients if a user's credentials have changed. Searches and jobs
	 * that are running keep their clients.
	 */
	void followLogins() {
		this.users.forEach((user) -> {
			if (user.followLogin()) {
				this.generation.incrementAndGet();
				this.producers.reset();
			}
		});
	}

	void close() {
		synchronized (this) {
			this.isClosed = true;
		}
		for (IsolationLevel isolation : IsolationLevel.values()) {
			LogReader reader = takeReader(isolation);
			if (reader != null) {
				reader.disconnect(Duration.ZERO);
			}
		}
		this.users.forEach(KafkaUser::close);
		this.producers.close();
	}

}
