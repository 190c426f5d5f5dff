package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionException;

import io.queuestarter.QueueException;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.thread.RecurringTask;

/**
 * Sends the due rows of the outbox: after each local commit, and once a second.
 * <em>Thread-safe.</em>
 */
/*
 * An instance that finds the lease taken need not try again. Its row was committed
 * before, and the holder looks for more rows after it has freed the lease.
 */
public final class OutboxRelay implements SmartLifecycle {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxRelay.class);

	private static final Duration INTERVAL = Duration.ofSeconds(1);

	/** Shortest round, so that many commits share the cost of one. */
	private static final Duration SHORTEST = Duration.ofMillis(5);

	private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(5);

	private static final long STOP_SECONDS = 3;

	private static final long DRAIN_SECONDS = 3;

	private final OutboxClaims claims;

	private final OutboxProducer producer;

	private final TimeSource time;

	private final RecurringTask task = new RecurringTask(this::relay, () -> this.isClosed);

	/** Held during each run of the task. */
	private final Semaphore turn = new Semaphore(1);

	private final LogLimit refusals;

	private volatile boolean isRunning;

	private volatile boolean isClosed;

	/** Opens when a run ends that has begun after it was set. */
	private volatile CountDownLatch nextRun = new CountDownLatch(0);

	/** Confined to the task. */
	private long releasedNanos;

	/** Confined to the task. */
	private boolean isFailing;

	public OutboxRelay(OutboxTable table, OutboxProducer producer, TimeSource time) {
		this.claims = new OutboxClaims(table);
		this.producer = producer;
		this.time = time;
		this.refusals = new LogLimit(time::nanoTime);
		this.releasedNanos = time.nanoTime();
	}

	public RecurringTask task() {
		return this.task;
	}

	private Duration relay() {
		this.turn.acquireUninterruptibly();
		CountDownLatch finished = this.nextRun;
		try {
			OutboxSends sends = new OutboxSends(this.claims, this.producer, this.time);
			boolean goesOn = this.isRunning;
			while (goesOn) {
				goesOn = round(sends);
			}
		}
		catch (DataAccessException | TransactionException | QueueException ex) {
			if (!this.isFailing && this.isRunning) {
				LOGGER.warn("The outbox cannot use its table; its rows stay, and it tries again every second: {}",
						OutboxClaims.textOf(ex));
			}
			this.isFailing = true;
			// Commits must not repeat it sooner: the rows may have been sent.
			this.time.sleep(INTERVAL);
			return Duration.ZERO;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			finished.countDown();
			this.turn.release();
		}
		return INTERVAL;
	}

	/** Returns whether more rows may be due, or sends are open. */
	private boolean round(OutboxSends sends) throws InterruptedException {
		long start = this.time.nanoTime();
		boolean releases = start - this.releasedNanos >= RELEASE_NANOS;
		this.releasedNanos = releases ? start : this.releasedNanos;
		boolean wereOpen = sends.areOpen();
		OutboxClaims.Claim claim = (this.isRunning && sends.haveRoom()) ? this.claims.claim(releases, wereOpen)
				: OutboxClaims.Claim.NONE;
		if (!claim.rows().isEmpty() || wereOpen) {
			log(sends.round(claim.rows()));
		}
		if (this.isFailing) {
			this.isFailing = false;
			LOGGER.info("The outbox can use its table again");
		}
		this.time.sleep(SHORTEST.minusNanos(this.time.nanoTime() - start));
		return claim.mayHaveMore() || wereOpen;
	}

	/** Once for each row, and within a limit; the table has the later errors. */
	private void log(Map<OutboxRow, Exception> refused) {
		refused.entrySet()
			.stream()
			.filter((each) -> each.getKey().attempts() == 0)
			.findFirst()
			.ifPresent((first) -> this.refusals.warn(LOGGER,
					"The outbox could not send {} of its rows, such as {} to '{}': {}. They are retried, and later rows of their keys wait",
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
		drain();
		this.isRunning = false;
		if (!awaitRound()) {
			// The open sends then fail, which ends the round.
			this.producer.close();
			if (!awaitRound()) {
				LOGGER.warn("The outbox stops within a round; its rows are sent again after {} s",
						OutboxLease.LIFE.toSeconds());
			}
		}
	}

	private void drain() {
		this.nextRun = new CountDownLatch(1);
		this.task.wake();
		try {
			if (!this.nextRun.await(DRAIN_SECONDS, TimeUnit.SECONDS)) {
				LOGGER.info("The outbox stops while rows are due; another instance or the next start sends them");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private boolean awaitRound() {
		try {
			boolean hasEnded = this.turn.tryAcquire(STOP_SECONDS, TimeUnit.SECONDS);
			this.turn.release(hasEnded ? 1 : 0);
			return hasEnded;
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
