package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.step.PollSteps;

/**
 * The poll loop of one Kafka consumer. Only one thread may use Kafka's client, so all
 * work that needs the client runs between two polls, as the steps that
 * {@link ConsumerWiring} lists. Each poll ends by the time that the next step is due.
 * <p>
 * <em>Consumer thread only</em>, except {@link #parts()}, {@link #pollProblem()} and
 * {@link #retire()}.
 */
public final class QueueConsumer {

	/** Time between two checks whether the first poll may begin. */
	private static final long DELAY_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final PollSteps steps;

	private final Poller poller;

	private final PollResults results;

	private final Admitter admitter;

	private final Membership membership;

	private final TimeSource time;

	private final ConsumerParts parts;

	/** While this is true, the first poll is delayed. Null after the first poll. */
	private @Nullable BooleanSupplier delaysFirstPoll;

	/** Volatile; set once, by any thread. */
	private volatile boolean isRetired;

	QueueConsumer(PollSteps steps, Poller poller, PollResults results, Admitter admitter, Membership membership,
			TimeSource time, ConsumerParts parts) {
		this.steps = steps;
		this.poller = poller;
		this.results = results;
		this.admitter = admitter;
		this.membership = membership;
		this.time = time;
		this.parts = parts;
	}

	public ConsumerParts parts() {
		return this.parts;
	}

	/** The failure from which the consumer has not recovered yet, or null. */
	public @Nullable String pollProblem() {
		return this.membership.problem();
	}

	/**
	 * Ends the current poll, and has the consumer replaced before the next. That is
	 * needed after the host's clock was set back, because Kafka's client would do nothing
	 * until the clock has caught up.
	 */
	public void retire() {
		this.isRetired = true;
		this.parts.member().wakeup();
		this.parts.signal().raise();
	}

	/**
	 * Delays joining the group, which is used while the application or many push queues
	 * are still starting. Call it before the consumer thread starts.
	 */
	public void delayFirstPollWhile(BooleanSupplier condition) {
		this.delaysFirstPoll = condition;
	}

	boolean isRetired() {
		return this.isRetired;
	}

	Membership membership() {
		return this.membership;
	}

	/** Runs the steps, and polls until one of them is due again. */
	ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		if (this.delaysFirstPoll != null && this.delaysFirstPoll.getAsBoolean()) {
			this.parts.signal().await(DELAY_CHECK_NANOS);
			return ConsumerRecords.empty();
		}
		this.delaysFirstPoll = null;
		this.steps.run();
		long now = this.time.nanoTime();
		// Even a prolonged poll must end before the next check of the session.
		long limit = Math.min(timeout.toNanos(), this.membership.nanosUntilDue(now));
		ConsumerRecords<byte[], byte[]> records = this.poller.poll(this.steps.nanosUntilDue(now), limit, now);
		this.membership.pollSucceeded();
		return this.results.polled(records);
	}

	/**
	 * Notes a failed poll.
	 * @return whether the container must know; it stops polling for a while then
	 */
	boolean pollFailed(RuntimeException error) {
		this.membership.pollFailed(error);
		return !this.poller.continuesAfter(error);
	}

	/** Adds records that the container passed to the listener. */
	void accept(ConsumerRecords<byte[], byte[]> polled) {
		this.results.accept(polled);
		this.admitter.run(this.time.nanoTime());
	}

	void assigned(Collection<TopicPartition> partitions) {
		this.membership.assigned();
		this.parts.rebalances().assigned(partitions);
		this.admitter.assigned();
	}

	/** Gives up all partitions, and closes the steps. */
	void leave(Runnable afterCalls) {
		boolean interrupted = Thread.interrupted();
		try {
			this.parts.rebalances().leave(this.results::positionOf, afterCalls);
		}
		finally {
			this.steps.close();
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	void closed() {
		this.parts.pauses().cutOff(Set.of());
		this.parts.pauses().forget(this.parts.pauses().byContainer());
		this.parts.queue().closed(this.parts.signal());
	}

}
