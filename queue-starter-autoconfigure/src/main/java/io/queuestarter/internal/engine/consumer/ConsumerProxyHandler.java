package io.queuestarter.internal.engine.consumer;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.Consumers;

/**
 * Proxy between Spring Kafka's container and the Kafka consumer. The container has no
 * hook around each poll, so this proxy routes polls, pauses, rebalances and the close to
 * the queue's poll loop, {@link QueueConsumer}. It refuses the container's commits,
 * because the queue commits by itself.
 * <p>
 * It also replaces a Kafka consumer that does not recover, or that was <em>retired</em>
 * because the host's clock was set back. The container then sees only a rebalance.
 * <em>Consumer thread only</em>, except the consumer's {@code wakeup}.
 */
/*
 * A dynamic proxy, since every minor version of Kafka adds methods to the Consumer
 * interface. The reflective call costs time per poll, not per record.
 */
public final class ConsumerProxyHandler implements InvocationHandler {

	private static final Logger LOGGER = LoggerFactory.getLogger(ConsumerProxyHandler.class);

	/**
	 * Methods that are ignored between the close of a consumer and the creation of its
	 * successor.
	 */
	private static final Set<String> IGNORED_WHILE_CLOSED = Set.of("pause", "resume", "enforceRebalance", "unsubscribe",
			"close");

	private final Supplier<QueueConsumer> consumerFactory;

	/** Volatile for {@code wakeup}; written by the consumer thread. */
	private volatile QueueConsumer queueConsumer;

	private RebalanceRelay rebalanceRelay;

	/** Whether the current consumer is closed, and its successor is not created yet. */
	private boolean awaitsSuccessor;

	/**
	 * If the broker also refuses Kafka's default session, that is a failure like any
	 * other.
	 */
	private boolean hasFallenBack;

	/** The failure for which the last consumer was replaced. */
	private @Nullable String earlierProblem;

	/** The {@code subscribe} method that the container called. */
	private @Nullable Method subscribe;

	/** The arguments of that call, with which it can be repeated. */
	private @Nullable Object @Nullable [] subscription;

	/**
	 * Side and schedule topics whose source topic does not exist. Normally, the consumer
	 * that owns a source partition reads such topics without subscribing. Without a
	 * source topic there is no such owner, so the group subscribes to them.
	 */
	private Set<String> orphans = Set.of();

	/**
	 * Creates the first consumer at once.
	 * @param consumerFactory creates the first consumer, and each successor
	 */
	public ConsumerProxyHandler(Supplier<QueueConsumer> consumerFactory) {
		this.consumerFactory = consumerFactory;
		this.queueConsumer = consumerFactory.get();
		this.rebalanceRelay = new RebalanceRelay(this.queueConsumer);
	}

	/** The consumer that the container uses in place of Kafka's. */
	@SuppressWarnings("unchecked")
	public Consumer<byte[], byte[]> proxy() {
		return (Consumer<byte[], byte[]>) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { Consumer.class, ProxiedConsumer.class }, this);
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args) throws Throwable {
		Object first = (args != null && args.length > 0) ? args[0] : null;
		if (this.awaitsSuccessor && IGNORED_WHILE_CLOSED.contains(method.getName())) {
			if (method.getName().equals("close")) {
				parts().rebalances().endKeptCalls();
			}
			return null;
		}
		switch (method.getName()) {
			case "queue" -> {
				return this.queueConsumer;
			}
			case "equals" -> {
				return proxy == first;
			}
			case "hashCode" -> {
				return System.identityHashCode(proxy);
			}
			case "poll" -> {
				return poll((first instanceof Duration timeout) ? timeout : Duration.ZERO);
			}
			case "pause" -> {
				parts().pauses().pause(partitionsIn(first));
				return null;
			}
			case "resume" -> {
				parts().pauses().resume(partitionsIn(first));
				return null;
			}
			case "assignment" -> {
				return this.rebalanceRelay.assignment();
			}
			case "paused" -> {
				return parts().pauses().byContainer();
			}
			case "commitSync", "commitAsync" -> throw new IllegalStateException("Queue '" + parts().queue().id()
					+ "' commits its offsets itself; use ack() of QueueContext to settle a record");
			case "wakeup" -> parts().signal().raise();
			case "subscribe" -> {
				this.subscribe = method;
				this.subscription = args;
				this.orphans = parts().queue().sideTopics().orphans();
			}
			case "unsubscribe" -> this.rebalanceRelay.leave();
			case "close" -> {
				this.rebalanceRelay.leave();
				return close(method, args);
			}
			default -> {
				// Passed on unchanged.
			}
		}
		Object result = invokeOnMember(method, args);
		// After a seek by the application, the partition's ledger no longer matches its
		// position.
		if (method.getName().startsWith("seek")) {
			parts().rebalances().restart(partitionsIn(first));
		}
		return result;
	}

	/**
	 * Polls, after replacing the consumer or updating its subscription if needed. A
	 * failure is reported to the queue, because the container retries some failures
	 * without publishing an event.
	 */
	private ConsumerRecords<byte[], byte[]> poll(Duration timeout) throws Throwable {
		if (this.awaitsSuccessor || this.queueConsumer.isRetired()
				|| this.queueConsumer.membership().isBeyondRecovery(this.earlierProblem)) {
			replace();
		}
		Set<String> current = parts().queue().sideTopics().orphans();
		if (!current.equals(this.orphans) && this.subscribe != null) {
			this.orphans = current;
			invokeOnMember(this.subscribe, this.subscription);
		}
		try {
			return this.queueConsumer.poll(timeout);
		}
		catch (WakeupException ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			if (ex instanceof InvalidSessionTimeoutException && !this.hasFallenBack
					&& parts().queue().sessionPolicy().fallBack()) {
				this.hasFallenBack = true;
				this.queueConsumer.retire();
			}
			else if (this.queueConsumer.pollFailed(ex)) {
				throw ex;
			}
			return ConsumerRecords.empty();
		}
	}

	/**
	 * The old consumer is closed first, because its successor may have the same client
	 * id.
	 */
	private void replace() throws Throwable {
		if (!this.awaitsSuccessor) {
			noteFailure();
			this.rebalanceRelay.discard();
			this.awaitsSuccessor = true;
		}
		try {
			this.queueConsumer = this.consumerFactory.get();
		}
		catch (RuntimeException ex) {
			parts().queue().awaitsSuccessor(ex.toString());
			throw ex;
		}
		this.rebalanceRelay = new RebalanceRelay(this.queueConsumer);
		this.awaitsSuccessor = false;
		if (this.subscribe != null) {
			invokeOnMember(this.subscribe, this.subscription);
		}
	}

	private void noteFailure() {
		String problem = this.queueConsumer.pollProblem();
		if (problem != null && !this.queueConsumer.isRetired()) {
			LOGGER.warn("Queue '{}' replaces a Kafka consumer that does not recover: {}", parts().queue().id(),
					problem);
			this.earlierProblem = problem;
			parts().queue().awaitsSuccessor(problem);
		}
	}

	private @Nullable Object close(Method method, @Nullable Object @Nullable [] args) throws Throwable {
		try {
			return invokeOnMember(method, args);
		}
		finally {
			parts().rebalances().endKeptCalls();
			this.queueConsumer.closed();
		}
	}

	private @Nullable Object invokeOnMember(Method method, @Nullable Object @Nullable [] args) throws Throwable {
		return Consumers.pass(parts().member(), method, adaptArguments(method.getName().equals("subscribe"), args));
	}

	/**
	 * Wraps the container's rebalance listener, and adds the side and schedule topics of
	 * missing sources to its subscription.
	 */
	private @Nullable Object @Nullable [] adaptArguments(boolean subscribes, @Nullable Object @Nullable [] args) {
		if (args == null) {
			return null;
		}
		@Nullable Object[] adapted = args.clone();
		for (int i = 0; i < adapted.length; i++) {
			if (adapted[i] instanceof ConsumerRebalanceListener container) {
				this.rebalanceRelay.setContainerListener(container);
				adapted[i] = this.rebalanceRelay;
			}
			else if (subscribes && adapted[i] instanceof Collection<?> topics) {
				adapted[i] = Stream.concat(topics.stream(), this.orphans.stream()).distinct().toList();
			}
			else if (subscribes && adapted[i] instanceof Pattern topics && !this.orphans.isEmpty()) {
				String names = this.orphans.stream().map(Pattern::quote).collect(Collectors.joining("|"));
				adapted[i] = Pattern.compile("(?:" + topics + ")|" + names, topics.flags());
			}
		}
		return adapted;
	}

	private static Collection<TopicPartition> partitionsIn(@Nullable Object argument) {
		if (argument instanceof TopicPartition partition) {
			return List.of(partition);
		}
		return (argument instanceof Collection<?> partitions)
				? partitions.stream().map(TopicPartition.class::cast).toList() : List.of();
	}

	private ConsumerParts parts() {
		return this.queueConsumer.parts();
	}

}
