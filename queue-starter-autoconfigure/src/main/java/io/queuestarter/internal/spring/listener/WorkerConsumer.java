package io.queuestarter.internal.spring.listener;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The consumer that interceptors and recoverers get on a worker thread. It answers
 * questions about group and topics, and refuses all else.
 *
 * @param queue its queue
 */
record WorkerConsumer(Queue queue) implements InvocationHandler {

	Consumer<?, ?> proxy() {
		return (Consumer<?, ?>) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Consumer.class },
				this);
	}

	@Override
	@SuppressWarnings({ "deprecation", "removal" })
	public Object invoke(Object proxy, Method method, Object[] args) {
		return switch (method.getName()) {
			case "equals" -> proxy == args[0];
			case "hashCode" -> System.identityHashCode(proxy);
			case "toString" -> "Consumer of queue '" + this.queue.id() + "', not available to handlers";
			case "groupMetadata" -> new ConsumerGroupMetadata(this.queue.group());
			case "metrics" -> Map.of();
			case "partitionsFor" -> partitionsOf((String) args[0]);
			case "assignment" ->
				this.queue.partitions().stream().map(PartitionView::partition).collect(Collectors.toSet());
			default -> throw new UnsupportedOperationException("Handlers of queue '" + this.queue.id()
					+ "' run outside the consumer thread and must not use the consumer, but " + method.getName()
					+ " was called");
		};
	}

	/** Spring Kafka's recoverer asks whether its topic has the record's partition. */
	private List<PartitionInfo> partitionsOf(String topic) {
		return this.queue.cluster()
			.topics()
			.quietly()
			.states(List.of(topic))
			.values()
			.stream()
			.flatMap((state) -> state.partitions().stream())
			.map((partition) -> new PartitionInfo(topic, partition.partition(), null, new Node[0], new Node[0]))
			.toList();
	}

}
