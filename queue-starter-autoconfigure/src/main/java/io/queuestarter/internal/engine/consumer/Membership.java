package io.queuestarter.internal.engine.consumer;

import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.membership.RecoveryWatch;
import io.queuestarter.internal.engine.consumer.membership.SessionWatch;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Whether a consumer is still a working member of its group. As a step, it stops the
 * records of partitions that another instance may own by now. It also decides when a
 * consumer that keeps failing is replaced. <em>Consumer thread only</em>, except
 * {@link #problem()}.
 */
final class Membership implements PollStep {

	private static final int SESSIONS_AFTER_A_USELESS_REPLACEMENT = 8;

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final PausedPartitions pauses;

	private final TimeSource time;

	private final SessionWatch session;

	private final RecoveryWatch recovery;

	/** Volatile; written by the consumer thread. */
	private volatile @Nullable String problem;

	Membership(ConsumerHost queue, Consumer<?, ?> member, Consumer<?, ?> consumer, PausedPartitions pauses,
			TimeSource time) {
		this.queue = queue;
		this.consumer = consumer;
		this.pauses = pauses;
		this.time = time;
		this.session = new SessionWatch(member, queue::describeGroup);
		this.recovery = new RecoveryWatch(this.session);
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
		this.recovery.pollSucceeded(this.time.nanoTime());
		this.problem = this.recovery.problem();
	}

	void pollFailed(RuntimeException error) {
		try {
			this.session.refresh(this.queue.sessionPolicy().longestSilence(), this.time.nanoTime());
		}
		finally {
			// A client that cannot even be asked must be replaced, too.
			this.recovery.pollFailed(error, this.time.nanoTime());
			this.problem = this.recovery.problem();
		}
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
		return this.recovery.hasFailedFor(
				this.queue.sessionPolicy()
					.patience()
					.multipliedBy(replacementHasNotHelped ? SESSIONS_AFTER_A_USELESS_REPLACEMENT : 1),
				this.time.nanoTime());
	}

}
