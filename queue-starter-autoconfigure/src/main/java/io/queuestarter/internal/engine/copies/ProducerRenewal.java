package io.queuestarter.internal.engine.copies;

import java.util.function.Supplier;

import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.CopyProducers;

/**
 * Replaces the producers that write a queue's copies if they may be unusable. Replacing
 * them fails the writes that they still hold, so they are kept as long as an outage of
 * the cluster explains the errors. <em>Only for the thread that writes the copies.</em>
 */
/*
 * A producer can become unusable for good. For example, if authentication fails while it
 * requests its id, it never asks again, even with a corrected password.
 */
final class ProducerRenewal {

	private static final Logger LOGGER = LoggerFactory.getLogger(ProducerRenewal.class);

	private final String queue;

	private final Supplier<CopyProducers> producers;

	/** The last write error that may be caused by the producer itself. */
	private @Nullable Throwable possibleProducerError;

	ProducerRenewal(String queue, Supplier<CopyProducers> producers) {
		this.queue = queue;
		this.producers = producers;
	}

	/**
	 * Notes a failed write. A missing permission, or a problem that the queue itself has
	 * found, such as a missing topic, is not the producer's fault.
	 */
	void failed(Throwable error) {
		if (!(error instanceof AuthorizationException || error instanceof QueueException)) {
			this.possibleProducerError = error;
		}
	}

	/**
	 * Replaces the producers if the last error may be their fault. Call it before failed
	 * writes are repeated.
	 */
	void renewIfFailed(String topic) {
		Throwable error = this.possibleProducerError;
		this.possibleProducerError = null;
		if (error != null && !(error instanceof RetriableException && this.producers.get().hasOutage(topic))) {
			this.producers.get().reset();
		}
	}

	/**
	 * Replaces the producers if a topic's writes have been overdue for a minute without
	 * progress, although the cluster has no outage.
	 */
	void renewIfStuck(TopicBacklog backlog, long nowNanos) {
		if (backlog.unanswered().isProducerStuck(() -> this.producers.get().hasOutage(backlog.topic()), nowNanos)) {
			LOGGER.warn(
					"Queue '{}' replaces the producer, because its writes to '{}' stay unacknowledged although the brokers answer. If they were stored, their records are copied twice",
					this.queue, backlog.topic());
			this.producers.get().reset();
		}
	}

}
