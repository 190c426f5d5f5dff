package io.queuestarter.internal.engine.consumer.membership;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Consumers;

/**
 * Creates the consumers of a queue that have a {@code group.instance.id}, and reports
 * conflicts with other instances that use the same id. If a member is fenced, the queue
 * stops. If a member is refused, the queue shows that problem until the member can join.
 * <em>Thread-safe.</em>
 */
public final class StaticMembers {

	private static final Logger LOGGER = LoggerFactory.getLogger(StaticMembers.class);

	private final String queue;

	private final String group;

	private final java.util.function.Consumer<Throwable> stopQueue;

	private final AtomicBoolean fenced = new AtomicBoolean();

	/** Why the group refuses members, by their {@code group.instance.id}. */
	private final Map<String, QueueException> refused = new ConcurrentHashMap<>();

	private final TimeSource time;

	public StaticMembers(String queue, String group, java.util.function.Consumer<Throwable> stopQueue,
			TimeSource time) {
		this.time = time;
		this.queue = queue;
		this.group = group;
		this.stopQueue = stopQueue;
	}

	/**
	 * Forgets the problems of the last run.
	 */
	public void starting() {
		this.fenced.set(false);
		this.refused.clear();
	}

	/**
	 * Creates a member of the group.
	 * @param consumers creates its Kafka consumer, and a new consumer after each refusal
	 */
	public Consumer<byte[], byte[]> member(String instanceId, Supplier<Consumer<byte[], byte[]>> consumers) {
		return Consumers.proxy(new StaticMember(this, instanceId, consumers, this.time));
	}

	/** Another instance replaced a member: stops the queue, once. */
	void fenced(String instanceId, KafkaException error) {
		if (this.fenced.compareAndSet(false, true)) {
			this.stopQueue
				.accept(new QueueException("Another instance joined group '" + this.group + "' with group.instance.id '"
						+ instanceId + "' of queue '" + this.queue + "'; give each instance its own id", error));
		}
	}

	/** Another instance has the id of a member. */
	void refused(String instanceId, KafkaException error) {
		QueueException problem = new QueueException("Group '" + this.group + "' refuses queue '" + this.queue
				+ "': another instance has its group.instance.id '" + instanceId
				+ "'; the queue joins when that instance leaves or its session expires", error);
		if (this.refused.put(instanceId, problem) == null) {
			LOGGER.error(problem.getMessage());
		}
	}

	/** A member joined the group or was closed. */
	void noLongerRefused(String instanceId) {
		this.refused.remove(instanceId);
	}

	/** Why the group refuses a member, or null if no member is refused. */
	public @Nullable QueueException problem() {
		return this.refused.values().stream().findFirst().orElse(null);
	}

}
