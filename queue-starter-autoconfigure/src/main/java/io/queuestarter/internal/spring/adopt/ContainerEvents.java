package io.queuestarter.internal.spring.adopt;

import java.util.Collection;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.kafka.event.ListenerContainerIdleEvent;
import org.springframework.kafka.event.ListenerContainerPartitionIdleEvent;
import org.springframework.kafka.event.NonResponsiveConsumerEvent;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Corrects the container events of a {@code @KafkaListener} that runs as a queue. The
 * container keeps polling while the calls run on worker threads. So it would report being
 * idle while records are processed, and would miss a hanging call.
 *
 * @param application gets the events
 * @param calls the queue's running calls
 * @param nonResponsiveMillis the time without a poll after which a plain listener counts
 * as not responsive
 */
record ContainerEvents(ApplicationEventPublisher application, Queue queue, RunningCalls calls,
		long nonResponsiveMillis) implements ApplicationEventPublisher {

	/**
	 * A {@code noPollThreshold} with which Spring Kafka's monitor publishes an event at
	 * each check, so that this class can decide whether to pass it on.
	 */
	static final float EACH_CHECK = -1;

	@Override
	public void publishEvent(Object event) {
		boolean claimsIdle = event instanceof ListenerContainerIdleEvent
				|| event instanceof ListenerContainerPartitionIdleEvent;
		if (event instanceof NonResponsiveConsumerEvent check) {
			publishIfNonResponsive(check);
		}
		else if (!claimsIdle || isIdle()) {
			this.application.publishEvent(event);
		}
	}

	/**
	 * Whether the queue is paused, or each partition has no unsettled record or is paused
	 * by an operator ({@code held}). An empty poll does not prove that, because records
	 * may still wait or run.
	 */
	private boolean isIdle() {
		return this.queue.state() == QueueState.PAUSED
				|| this.queue.partitions().stream().allMatch((view) -> view.outstanding() == 0 || view.held());
	}

	private void publishIfNonResponsive(NonResponsiveConsumerEvent check) {
		Collection<TopicPartition> partitions = Objects.requireNonNullElse(check.getTopicPartitions(), List.of());
		long millis = Math.max(check.getTimeSinceLastPoll(), this.calls.longestMillis(partitions));
		if (millis > this.nonResponsiveMillis) {
			this.application.publishEvent(new NonResponsiveConsumerEvent(check.getSource(),
					check.getContainer(Object.class), millis, check.getListenerId(), partitions, check.getConsumer()));
		}
	}

}
