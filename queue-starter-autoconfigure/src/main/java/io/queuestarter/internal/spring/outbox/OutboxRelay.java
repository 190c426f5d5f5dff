package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionException;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.thread.RecurringTask;

/**
 * The background task that sends the due rows of the outbox to Kafka: after each local
 * commit, and at least once a second. It works in rounds. A round claims rows, sends
 * them, and deletes those that the broker has acknowledged. Only the instance with the
 * lease, a row in the same table, may claim rows. <em>Thread-safe.</em>
 */
/*
 * An instance keeps the lease while it finds rows and the broker acknowledges them. It
 * frees the lease after a round whose sends all failed or were slow, and while a
 * partition is silent (acknowledges nothing), because another instance may be able to
 * reach Kafka.
 */
public final class OutboxRelay implements SmartLifecycle {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxRelay.class);

	private static final Duration INTERVAL = Duration.ofSeconds(1);

	/**
	 * The holder of the lease polls this often, because it also sends the rows that other
	 * instances commit.
	 */
	private static final Duration ACTIVE_INTERVAL = Duration.ofMillis(20);

	/** An idle holder frees the lease after this time, and others ask for it as often. */
	private static final Duration LEASE_CHANGE_INTERVAL = Duration.ofMillis(100);

	/** Shortest round, so that many commits share the cost of one. */
	private static final Duration SHORTEST_ROUND = Duration.ofMillis(5);

	/** Longest wait for each of the three steps of {@link #stop()}. */
	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

	private final RelayConnection connection;

	private final OutboxClaims claims;

	private final UnansweredSends unanswered;

	private final OutboxSends sends;

	private final OutboxProducer producer;

	private final TimeSource time;

	private final RecurringTask task = new RecurringTask(this::relay, () -> this.isClosed);

	private final LogLimit refusalWarnings;

	private volatile boolean isRunning;

	private volatile boolean isClosed;

	/**
	 * Lets {@link #stop()} wait for a whole run of the task. A run counts down the latch
	 * that it found at its start.
	 */
	private volatile CountDownLatch nextRun = new CountDownLatch(0);

	/** Confined to the task; end of the last round that had rows. */
	private long activeNanos;

	/** Confined to the task. */
	private boolean isFailing;

	public OutboxRelay(OutboxTable table, OutboxProducer producer, TimeSource time) {
		this.connection = new RelayConnection(table, time);
		this.claims = new OutboxClaims(table, this.connection, time);
		this.unanswered = new UnansweredSends(time);
		this.sends = new OutboxSends(this.claims, producer, this.unanswered, this::isRunning, this.task::wake, time);
		this.producer = producer;
		this.time = time;
		this.refusalWarnings = new LogLimit(time::nanoTime);
		this.activeNanos = time.nanoTime();
	}

	public RecurringTask task() {
		return this.task;
	}

	/** Call it after this instance has committed a row that is due. */
	public void rowCommitted() {
		this.connection.rowCommitted();
		this.task.wake();
	}

	/**
	 * One run of the task: repeats rounds while there is work, and returns the time until
	 * the next run.
	 */
	private Duration relay() {
		CountDownLatch finished = this.nextRun;
		try {
			Duration pause = round();
			while (pause.isZero() && !this.isClosed) {
				pause = round();
			}
			return pause;
		}
		catch (DataAccessException | TransactionException | QueueException ex) {
			if (!this.isFailing && this.isRunning) {
				LOGGER.warn("The outbox cannot use its table; its rows stay, and it tries again every second: {}",
						OutboxClaims.textOf(ex));
			}
			this.isFailing = true;
			// Sleep here, because each commit would otherwise wake the task and repeat
			// the failure.
			this.time.sleep(INTERVAL);
			return this.isRunning ? Duration.ZERO : INTERVAL;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return INTERVAL;
		}
		finally {
			if (!this.isRunning) {
				this.connection.release();
			}
			finished.countDown();
		}
	}

	/** Returns the time until the next round. */
	private Duration round() throws InterruptedException {
		long start = this.time.nanoTime();
		OutboxClaims.Claim claim = (this.isRunning && this.sends.mayClaim())
				? this.claims.claim(this.unanswered.failingTopics()) : OutboxClaims.Claim.NOTHING_DUE;
		OutboxClaims.Results results = this.sends.round(claim.rows());
		log(results.refused());
		boolean isActive = claim.mayHaveMore() || !results.isEmpty();
		this.activeNanos = isActive ? this.time.nanoTime() : this.activeNanos;
		boolean yieldsLease = this.unanswered.isAnySilent() || (isActive && results.sent().isEmpty());
		if (yieldsLease || !this.isRunning
				|| this.time.nanoTime() - this.activeNanos > LEASE_CHANGE_INTERVAL.toNanos()) {
			this.claims.freeLease();
		}
		if (claim.kind() == OutboxClaims.Claim.Kind.LEASE_TAKEN) {
			this.connection.release();
		}
		this.connection.releaseUnlessScarce(claim.kind() == OutboxClaims.Claim.Kind.BACKLOG);
		if (this.isFailing && this.isRunning) {
			this.isFailing = false;
			LOGGER.info("The outbox can use its table again");
		}
		// The longer pause lets another instance take the lease.
		this.time.sleep(yieldsLease ? ACTIVE_INTERVAL : SHORTEST_ROUND.minusNanos(this.time.nanoTime() - start));
		return isActive ? Duration.ZERO : idlePause(claim);
	}

	/**
	 * The pause after a round without work. It is shortest while this instance has the
	 * lease or a connection, because only a round gives them back. It is also short while
	 * another instance has the lease or sends are unanswered.
	 */
	private Duration idlePause(OutboxClaims.Claim claim) {
		// A relay that is stopping ends its run only when it has all answers.
		if (this.nextRun.getCount() > 0 && !this.unanswered.isEmpty()) {
			return Duration.ZERO;
		}
		if (this.claims.hasLease() || this.connection.isBorrowed()) {
			return ACTIVE_INTERVAL;
		}
		return (claim.kind() == OutboxClaims.Claim.Kind.LEASE_TAKEN || !this.unanswered.isEmpty())
				? LEASE_CHANGE_INTERVAL : INTERVAL;
	}

	/**
	 * Warns only of a row's first failure, and at a limited rate. Later errors are in the
	 * column {@code last_error}.
	 */
	private void log(Map<OutboxRow, Exception> refused) {
		refused.entrySet()
			.stream()
			.filter((each) -> each.getKey().attempts() == 0)
			.findFirst()
			.ifPresent((first) -> this.refusalWarnings.warn(LOGGER,
					"The outbox could not send {} of its rows, such as {} to '{}'. Unless another instance has sent them, they are retried, and later rows of their keys wait. Cause: {}",
					refused.size(), first.getKey().id(), first.getKey().topic(),
					OutboxClaims.textOf(first.getValue())));
	}

	@Override
	public void start() {
		this.isRunning = true;
		this.task.wake();
	}

	/**
	 * Sends what is due for a short time. Then lets the round end, so that it frees the
	 * lease and nothing is sent twice.
	 */
	@Override
	public void stop() {
		stopWithStepTimeout(STOP_TIMEOUT);
	}

	void stopWithStepTimeout(Duration timeout) {
		if (!awaitRun(timeout)) {
			LOGGER.info("The outbox stops while rows are due; another instance or the next start sends them");
		}
		this.isRunning = false;
		if (!awaitRun(timeout)) {
			// The open sends then fail, which ends the run.
			this.producer.close();
			if (!awaitRun(timeout)) {
				LOGGER.warn("The outbox stops while it is sending; those rows are sent again after {} s",
						OutboxLease.DURATION.toSeconds());
			}
		}
	}

	private boolean awaitRun(Duration timeout) {
		this.nextRun = new CountDownLatch(1);
		this.task.wake();
		try {
			return this.nextRun.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	@Override
	public boolean isRunning() {
		return this.isRunning;
	}

	/** Stops after the listeners and the web server, whose last rows it sends. */
	@Override
	public int getPhase() {
		return 0;
	}

	public void close() {
		this.isClosed = true;
	}

}
