package io.queuestarter.internal.engine.consumer.topicid;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * A request for the ids of topics, whose answers go to the {@link TopicIdTracker}.
 * <em>Thread-safe.</em>
 */
public final class IdRequest {

	private final CountDownLatch unanswered;

	/** Volatile; written by the thread of the admin client. */
	private volatile @Nullable Throwable failure;

	IdRequest(int topics) {
		this.unanswered = new CountDownLatch(topics);
	}

	/**
	 * Counts the answer for one topic. A missing or denied topic is no failure, because
	 * it gets no commit anyway.
	 */
	void answered(@Nullable Throwable error) {
		if (error != null && !(error instanceof UnknownTopicOrPartitionException
				|| error instanceof TopicAuthorizationException)) {
			this.failure = error;
		}
		this.unanswered.countDown();
	}

	/** Returns whether the request has ended within the time. */
	public boolean await(Duration timeout) {
		try {
			return this.unanswered.getCount() == 0 || this.unanswered.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	/** Why an id is unknown, or null. */
	public @Nullable Throwable failure() {
		return (this.unanswered.getCount() > 0) ? new TimeoutException("No answer") : this.failure;
	}

}
