package io.queuestarter.internal.engine.consumer.membership;

import java.time.Duration;

import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks for how long a Kafka consumer has been failing, so that a consumer that does not
 * recover by itself can be replaced. <em>Consumer thread only.</em>
 */
/*
 * Which errors are fatal depends on the client's version and on the group protocol, and
 * after a fatal error its polls may succeed without ever returning a record. So the
 * behaviour decides: a consumer has recovered once its polls succeed and the group
 * confirms it. An outage of the brokers fails no poll, and so replaces no consumer.
 */
public final class RecoveryWatch {

	/**
	 * One successful poll proves nothing, because a failure of the consumer for side
	 * partitions shows only in every second poll.
	 */
	private static final int POLLS_TO_RECOVER = 2;

	private final SessionWatch session;

	/** The latest symptom of the current problem, or null if the consumer is healthy. */
	private @Nullable String problem;

	private long failingSinceNanos;

	private long lastFailureNanos;

	private int successfulPolls;

	public RecoveryWatch(SessionWatch session) {
		this.session = session;
	}

	/** Notes a failed poll. Call {@link SessionWatch#refresh} first. */
	public void pollFailed(RuntimeException error, long nowNanos) {
		// These errors concern a topic, so a new consumer would get them, too. While the
		// group confirms the member, the duration of the problem therefore starts again.
		boolean isOfTopic = error instanceof TopicAuthorizationException || error instanceof InvalidOffsetException;
		if (isOfTopic && this.session.isConfirmedAfter(this.lastFailureNanos)) {
			this.problem = null;
		}
		note(error.toString(), nowNanos);
	}

	public void pollSucceeded(long nowNanos) {
		if (this.problem == null) {
			if (this.session.isLapsedWithoutCause()) {
				note("the group answers other clients, but not this consumer", nowNanos);
			}
		}
		else if (++this.successfulPolls >= POLLS_TO_RECOVER && this.session.isConfirmedAfter(this.lastFailureNanos)) {
			this.problem = null;
		}
	}

	private void note(String symptom, long nowNanos) {
		this.failingSinceNanos = (this.problem != null) ? this.failingSinceNanos : nowNanos;
		this.problem = symptom;
		this.lastFailureNanos = nowNanos;
		this.successfulPolls = 0;
	}

	/** The problem from which the consumer has not recovered yet, or null. */
	public @Nullable String problem() {
		return this.problem;
	}

	public boolean hasFailedFor(Duration time, long nowNanos) {
		return this.problem != null && nowNanos - this.failingSinceNanos >= time.toNanos();
	}

}
