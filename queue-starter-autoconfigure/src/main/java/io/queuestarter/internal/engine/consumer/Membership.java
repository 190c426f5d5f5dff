package io.queuestarter.internal.engine.consumer;

import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.membership.SessionWatch;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Whether a consumer is still a working member of its group. As a step, it stops the
 * records of partitions that another instance may own by now. It also decides when a
 * consumer that keeps failing is replaced. <em>Consumer thread only</em>, except
 * {@link #problem()}.
 */
/*
 * Which errors are fatal depends on the client's version and on the group protocol, and
 * after a fatal error its polls may succeed without ever returning a record. So the
 * behaviour decides: a consumer has recovered once its polls succeed and the group
 * confirms it. An outage of the brokers fails no poll, and so replaces no consumer.
 */
final class Membership implements PollStep {

	private static final int SESSIONS_AFTER_A_USELESS_REPLACEMENT = 8;

	/**
	 * One successful poll proves nothing, because a failure of the consumer for side
	 * partitions shows only in every second poll.
	 */
	private static final int POLLS_TO_RECOVER = 2;

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final PausedPartitions pauses;

	private final TimeSource time;

	private final SessionWatch session;

	/** Volatile; written by the consumer thread. */
	private volatile @Nullable String problem;

	private long failingSinceNanos;

	private long lastFailureNanos;

	private int successfulPolls;

	Membership(ConsumerHost queue, Consumer<?, ?> member, Consumer<?, ?> consumer, PausedPartitions pauses,
			TimeSource time) {
		this.queue = queue;
		this.consumer = consumer;
		this.pauses = pauses;
		this.time = time;
		this.session = new SessionWatch(member, queue::describeGroup);
	}

	@Override
	public void run(long nowNanos) {
		this.session.refresh(this.queue.sessionPolicy().longestSilence(), nowNanos);
		this.pauses.cutOff(isLapsed() ? this.consumer.assignment() : Set.of());
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		return this.session.nanosUntilRefresh(this.queue.sessionPolicy().longestSilence(), nowNanos);
	}

	void assigned() {
		this.session.assigned(this.time.nanoTime());
	}

	boolean isLapsed() {
		return this.session.isLapsed();
	}

	boolean isMember() {
		return this.session.isAlive();
	}

	void pollSucceeded() {
		this.queue.polled(this.time.now());
		if (this.problem == null) {
			if (this.session.isLapsedWithoutCause()) {
				noteProblem("the group answers other clients, but not this consumer", true);
			}
		}
		else if (++this.successfulPolls >= POLLS_TO_RECOVER && this.session.isConfirmedAfter(this.lastFailureNanos)) {
			this.problem = null;
		}
	}

	void pollFailed(RuntimeException error) {
		try {
			this.session.refresh(this.queue.sessionPolicy().longestSilence(), this.time.nanoTime());
		}
		finally {
			// A client that cannot even be asked must be replaced, too.
			noteProblem(error.toString(), this.problem == null || concernsOnlyTopic(error));
		}
	}

	/**
	 * A new consumer would get these errors, too. While the group confirms the member,
	 * the duration of the problem therefore starts again.
	 */
	private boolean concernsOnlyTopic(RuntimeException error) {
		return (error instanceof TopicAuthorizationException || error instanceof InvalidOffsetException)
				&& this.session.isConfirmedAfter(this.lastFailureNanos);
	}

	private void noteProblem(String symptom, boolean isNew) {
		this.lastFailureNanos = this.time.nanoTime();
		this.failingSinceNanos = isNew ? this.lastFailureNanos : this.failingSinceNanos;
		this.problem = symptom;
		this.successfulPolls = 0;
	}

	/** The failure from which the consumer has not recovered yet, or null. */
	@Nullable String problem() {
		return this.problem;
	}

	/**
	 * Whether polls have failed for so long that this consumer should be replaced. That
	 * is after nearly the session timeout of its Kafka properties, when a replacement
	 * costs little. If the group still answers and the last replacement has not solved
	 * the same problem, it takes eight times as long.
	 * @param earlierProblem why its predecessor was replaced, or null
	 */
	boolean isBeyondRecovery(@Nullable String earlierProblem) {
		String problem = this.problem;
		if (problem == null) {
			return false;
		}
		boolean replacementHasNotHelped = isMember() && problem.equals(earlierProblem);
		int sessions = replacementHasNotHelped ? SESSIONS_AFTER_A_USELESS_REPLACEMENT : 1;
		return this.time.nanoTime() - this.failingSinceNanos >= this.queue.sessionPolicy().patience().toNanos()
				* sessions;
	}

}
