package io.queuestarter.internal.base.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.consumer.Consumer;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.clock.BrokerClock;
import io.queuestarter.internal.base.clock.TimeWithSkew;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * A cluster as queues connect to it. It creates all their clients, except the consumers
 * of their containers. <em>Thread-safe.</em>
 */
public final class KafkaCluster {

	private final Users users;

	private final ClusterProducers producers;

	private final BrokerClock clock;

	private final TimeSource time;

	/** The consumers that callers still hold. */
	private final Set<Consumer<?, ?>> consumers = Collections
		.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	private final AtomicInteger generation = new AtomicInteger();

	KafkaCluster(Users users) {
		this.clock = new BrokerClock(users.consumer().clients().time());
		this.time = new TimeWithSkew(users.consumer().clients().time(), this::clock);
		this.users = users;
		this.producers = new ClusterProducers(users, ClusterProducers.Purpose.COPIES);
	}

	/**
	 * Bootstrap servers.
	 * @return the servers, sorted and separated by commas
	 */
	public String address() {
		return this.users.consumer().address();
	}

	/**
	 * Requests about topics, as the consumers' user.
	 * @return the requests
	 */
	public TopicAdmin topics() {
		return this.users.consumer().topics();
	}

	/**
	 * Requests about consumer groups, as the consumers' user.
	 * @return the requests
	 */
	public GroupAdmin groups() {
		return this.users.consumer().groups();
	}

	/**
	 * Requests about topics that are written, as whichever user has the permission.
	 * @return the requests
	 */
	public WrittenTopics writtenTopics() {
		return new WrittenTopics(this.users, User::topics);
	}

	/**
	 * Producers that all queues share.
	 * @return the producers
	 */
	public CopyProducers producers() {
		return this.producers;
	}

	/**
	 * Creates producers for existing topics, whose writes do not delay those of the
	 * queues.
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
	 * Creates a consumer without group and auto-commit.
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

	/**
	 * Creates threads on which clients of this cluster can run.
	 * @return the factory
	 */
	public QueueThreads threads() {
		return this.users.consumer().clients().threads();
	}

	public TimeSource time() {
		return this.time;
	}

	public BrokerClock clock() {
		return this.clock;
	}

	/**
	 * Commands for operators.
	 * @return commands with the address of this cluster
	 */
	public KafkaScripts scripts() {
		return new KafkaScripts(address().split(",", 2)[0]);
	}

	/** Closes the shared clients. The next use creates new ones. */
	void disconnect() {
		this.users.forEach(User::disconnect);
		this.producers.reset();
	}

	/**
	 * Changes when the clients are replaced. A consumer of an earlier generation must not
	 * be used again.
	 */
	public int generation() {
		return this.generation.get();
	}

	/** Calls of the existing consumers end with a {@code WakeupException}. */
	void replaceClients() {
		this.generation.incrementAndGet();
		List.copyOf(this.consumers).forEach(Consumer::wakeup);
		disconnect();
	}

	void close() {
		this.users.forEach(User::close);
		this.producers.close();
	}

}
