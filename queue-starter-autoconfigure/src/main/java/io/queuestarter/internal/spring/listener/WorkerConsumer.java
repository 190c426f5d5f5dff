package io.queuestarter.internal.spring.listener;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The stand-in for the Kafka consumer that interceptors and recoverers get on a worker
 * thread, because the real consumer is not thread-safe. It answers questions about group,
 * topics and positions from the queue's state, and refuses all other calls.
 *
 * @param partitions caches the answers to {@code partitionsFor}
 */
record WorkerConsumer(Queue queue, KnownPartitions partitions) implements InvocationHandler {

	WorkerConsumer(Queue queue) {
		this(queue, new KnownPartitions((topic) -> partitionsOf(queue, topic), queue.time()::nanoTime));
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
			case "partitionsFor" -> this.partitions.of((String) args[0]);
			case "assignment" ->
				this.queue.partitions().stream().map(PartitionView::partition).collect(Collectors.toSet());
			case "subscription" -> Set.copyOf(this.queue.topics().sources());
			case "currentLag" -> viewsOf(args[0]).mapToLong(PartitionView::lag).filter((lag) -> lag >= 0).findAny();
			case "position" -> viewsOf(args[0]).mapToLong(PartitionView::next).findAny().orElse(-1);
			default -> throw new ConsumerUseException(this.queue.id(), method.getName());
		};
	}

	/** Spring Kafka's recoverer asks whether its topic has the record's partition. */
	private static List<PartitionInfo> partitionsOf(Queue queue, String topic) {
		return queue.cluster()
			.topics()
			.withDenialBackoff()
			.partitions(List.of(topic))
			.stream()
			.map((partition) -> new PartitionInfo(topic, partition.partition(), null, new Node[0], new Node[0]))
			.toList();
	}

	private Stream<PartitionView> viewsOf(Object partition) {
		return this.queue.partitions().stream().filter((view) -> view.partition().equals(partition));
	}

}
