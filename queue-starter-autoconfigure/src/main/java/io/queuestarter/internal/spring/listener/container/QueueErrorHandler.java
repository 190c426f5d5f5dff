package io.queuestarter.internal.spring.listener.container;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Handles errors of the container's own thread; failures of handlers never get here.
 * After a failed poll, it logs the error and polls again. If polled records cannot be
 * accepted, the queue stops and its partitions move to other members. Nothing is
 * committed.
 */
record QueueErrorHandler(Queue queue) implements CommonErrorHandler {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueErrorHandler.class);

	private static final Duration PAUSE = Duration.ofSeconds(1);

	@Override
	public boolean isAckAfterHandle() {
		return false;
	}

	@Override
	public void handleOtherException(Exception error, Consumer<?, ?> consumer, MessageListenerContainer container,
			boolean batchListener) {
		LOGGER.error("Poll of queue '{}' failed; next poll in {}", this.queue.id(), PAUSE, error);
		LockSupport.parkNanos(PAUSE.toNanos());
	}

	@Override
	public void handleBatch(Exception error, ConsumerRecords<?, ?> records, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable invokeListener) {
		LOGGER.error("Queue '{}' stops because it could not accept {} polled records; they will be polled again",
				this.queue.id(), records.count(), error);
		// Stop on another thread, because the stop may wait for the consumer thread.
		QueueThreads.likeCurrent().runInCommonPool(() -> container.stopAbnormally(() -> {
		}));
	}

}
