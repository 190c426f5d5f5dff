package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.engine.consumer.rebalance.RebalanceHandler;

/**
 * The rebalance listener of one Kafka consumer. It calls the queue first, which starts or
 * drains the partitions, and then the listener of Spring Kafka's container. Kafka calls
 * it inside {@code poll} or {@code close}. <em>Consumer thread only.</em>
 */
final class RebalanceRelay implements ConsumerRebalanceListener {

	private static final Logger LOGGER = LoggerFactory.getLogger(RebalanceRelay.class);

	private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

	private final QueueConsumer queueConsumer;

	/**
	 * The cached assignment, or null during a rebalance. The container asks for it twice
	 * after each poll, and Kafka would copy all partitions each time.
	 */
	private @Nullable Set<TopicPartition> assignment;

	/**
	 * The container's listener. Null before the container subscribes, and after the
	 * listener was notified that the consumer leaves.
	 */
	private @Nullable ConsumerRebalanceListener listener;

	RebalanceRelay(QueueConsumer queueConsumer) {
		this.queueConsumer = queueConsumer;
	}

	void setContainerListener(ConsumerRebalanceListener container) {
		this.listener = container;
	}

	Set<TopicPartition> assignment() {
		return (this.assignment != null) ? this.assignment : parts().member().assignment();
	}

	@Override
	public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
		this.assignment = parts().member().assignment();
		this.queueConsumer.assigned(partitions);
		notifyContainer((container) -> container.onPartitionsAssigned(partitions));
	}

	@Override
	public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
		this.assignment = null;
		RebalanceHandler rebalances = parts().rebalances();
		if (parts().queue().settings().revokesBeforeCommit()) {
			rebalances.revoked(partitions, () -> revokeBeforeCommit(partitions));
		}
		else {
			rebalances.revoked(partitions);
			notifyContainer((container) -> container.onPartitionsRevoked(partitions));
		}
	}

	@Override
	public void onPartitionsLost(Collection<TopicPartition> partitions) {
		this.assignment = null;
		parts().rebalances().lost(partitions);
		notifyContainer((container) -> container.onPartitionsLost(partitions));
	}

	/**
	 * Ends all partitions and closes a consumer that is being replaced, without throwing.
	 */
	void discard() {
		// A broken client may throw in each step.
		for (Runnable step : List.<Runnable>of(this::revokeOrLoseAll, () -> this.listener = null, this::leave,
				() -> Consumers.close(parts().member(), CLOSE_TIMEOUT), this.queueConsumer::closed)) {
			try {
				step.run();
			}
			catch (RuntimeException ex) {
				LOGGER.info("The old consumer of queue '{}' did not close cleanly: {}", parts().queue().id(),
						ex.toString());
			}
		}
		this.assignment = Set.of();

	}

	/**
	 * A consumer that is still a member of its group can drain and commit its partitions.
	 * Otherwise they count as lost.
	 */
	private void revokeOrLoseAll() {
		List<TopicPartition> assigned = List.copyOf(parts().member().assignment());
		if (assigned.isEmpty()) {
			return;
		}
		if (this.queueConsumer.membership().isMember()) {
			onPartitionsRevoked(assigned);
		}
		else {
			onPartitionsLost(assigned);
		}
	}

	/**
	 * Drains and commits all partitions before the consumer leaves its group. A listener
	 * that must run before the last commit is called here, because Kafka would call it
	 * only afterwards.
	 */
	void leave() {
		this.queueConsumer.leave(() -> {
			if (parts().queue().settings().revokesBeforeCommit() && this.listener != null) {
				List<TopicPartition> assigned = List.copyOf(parts().member().assignment());
				if (!assigned.isEmpty()) {
					revokeBeforeCommit(assigned);
				}
				this.listener = null;
			}
		});
		this.assignment = null;
	}

	private void revokeBeforeCommit(Collection<TopicPartition> partitions) {
		try {
			notifyContainer((container) -> container.onPartitionsRevoked(partitions));
		}
		catch (RuntimeException ex) {
			LOGGER.error(
					"The rebalance listener of queue '{}' failed for the revoked partitions {}; records that it has not acknowledged run again",
					parts().queue().id(), partitions, ex);
		}
	}

	private void notifyContainer(java.util.function.Consumer<ConsumerRebalanceListener> callback) {
		if (this.listener != null) {
			callback.accept(this.listener);
		}
	}

	private ConsumerParts parts() {
		return this.queueConsumer.parts();
	}

}
