package io.queuestarter.internal.engine.pace;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.pace.TenantBudget.Answer;

/**
 * Asks the application's {@link QueueTenantRate} for the rates of the active tenants, on
 * threads that do nothing else. <em>Thread-safe; never blocks.</em>
 */
final class RateQuestions {

	private static final Logger LOGGER = LoggerFactory.getLogger(RateQuestions.class);

	private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** A call that takes longer counts as hanging. */
	private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Fewer than a usual connection pool has, because the bean may query a database. */
	private static final int MAX_CALLS = 8;

	/** The limit for all calls, including those that hang. */
	private static final int MAX_THREADS = 64;

	private final String queue;

	private final QueueTenantRate bean;

	private final Executor threads;

	private final TimeSource time;

	private final Runnable onAnswers;

	private final LogLimit failures;

	@GuardedBy("this")
	private final SequencedSet<TenantBudget> firstQuestions = new LinkedHashSet<>();

	@GuardedBy("this")
	private final SequencedSet<TenantBudget> repeats = new LinkedHashSet<>();

	/** When each tenant's last call began, by the tenant. */
	@GuardedBy("this")
	private final Map<String, Long> asked = new HashMap<>();

	/** When each running call began, by its tenant. */
	@GuardedBy("this")
	private final Map<String, Long> running = new HashMap<>();

	@GuardedBy("this")
	private int workers;

	/** When a call last returned. */
	@GuardedBy("this")
	private long returnedNanos;

	/** Whether no further call could be expected to return at the last look. */
	@GuardedBy("this")
	private boolean isStuck;

	@GuardedBy("this")
	private boolean isTurnOfRepeats;

	/**
	 * Creates the questions of a queue.
	 * @param onAnswers called when no further question waits
	 */
	RateQuestions(String queue, QueueTenantRate bean, Executor threads, TimeSource time, Runnable onAnswers) {
		this.queue = queue;
		this.bean = bean;
		this.threads = threads;
		this.time = time;
		this.onAnswers = onAnswers;
		this.returnedNanos = time.nanoTime();
		this.failures = new LogLimit(time::nanoTime);
	}

	/**
	 * Notes an active tenant, and ends its wait for a first answer if that is overdue.
	 */
	synchronized void askIfDue(TenantBudget budget, long nowNanos) {
		if (budget.fullName == null) {
			return;
		}
		Long last = this.asked.get(budget.tenant);
		if ((last == null || nowNanos - last >= REPEAT_NANOS) && !this.running.containsKey(budget.tenant)) {
			((last != null) ? this.repeats : this.firstQuestions).add(budget);
		}
		// A tenant that has not been asked yet may be held, so it waits for its turn.
		Long since = this.running.get(budget.tenant);
		if (budget.answer == null && (this.isStuck || (since != null && nowNanos - since >= PATIENCE_NANOS))) {
			failed(budget, "it has not answered in time");
		}
	}

	synchronized void forget(TenantBudget budget) {
		this.firstQuestions.remove(budget);
		this.repeats.remove(budget);
		this.asked.remove(budget.tenant);
	}

	/**
	 * Starts one more worker if questions wait. So a quick bean gets one call at a time.
	 * Call it regularly, without a lock.
	 */
	void startWorker(long nowNanos) {
		synchronized (this) {
			List<Long> hanging = this.running.values()
				.stream()
				.filter((since) -> nowNanos - since >= PATIENCE_NANOS)
				.toList();
			long returned = this.returnedNanos;
			this.isStuck = hanging.size() >= MAX_THREADS
					|| hanging.stream().filter((since) -> since - returned >= 0).count() >= MAX_CALLS;
			if ((this.firstQuestions.isEmpty() && this.repeats.isEmpty())
					|| this.workers >= Math.min(MAX_THREADS, MAX_CALLS + hanging.size())) {
				return;
			}
			this.workers++;
		}
		try {
			this.threads.execute(this::work);
		}
		catch (Throwable ex) {
			workerEnded();
			throw ex;
		}
	}

	private void work() {
		try {
			for (TenantBudget budget = next(); budget != null; budget = next()) {
				ask(budget);
			}
		}
		finally {
			workerEnded();
		}
		this.onAnswers.run();
	}

	private synchronized void workerEnded() {
		this.workers--;
	}

	/** New tenants take turns with known ones, so that neither waits for all others. */
	private synchronized @Nullable TenantBudget next() {
		this.isTurnOfRepeats = this.firstQuestions.isEmpty() || (!this.isTurnOfRepeats && !this.repeats.isEmpty());
		SequencedSet<TenantBudget> questions = this.isTurnOfRepeats ? this.repeats : this.firstQuestions;
		if (questions.isEmpty()) {
			return null;
		}
		TenantBudget budget = questions.removeFirst();
		this.asked.put(budget.tenant, this.time.nanoTime());
		this.running.put(budget.tenant, this.time.nanoTime());
		return budget;
	}

	private void ask(TenantBudget budget) {
		try {
			Number number = this.bean.rateOf(this.queue, Objects.requireNonNull(budget.fullName));
			Double rate = (number != null) ? Double.valueOf(number.doubleValue()) : null;
			if (rate == null || rate >= 0) {
				answered(budget, rate);
			}
			else {
				failed(budget, "it has returned " + rate + ", but must return zero or more, or null");
			}
		}
		catch (Throwable ex) {
			failed(budget, Errors.describe(ex));
		}
		finally {
			synchronized (this) {
				this.running.remove(budget.tenant);
				this.returnedNanos = this.time.nanoTime();
			}
		}
	}

	private synchronized void answered(TenantBudget budget, @Nullable Double rate) {
		budget.answer = new Answer(false, rate);
	}

	private synchronized void failed(TenantBudget budget, String why) {
		Answer last = Objects.requireNonNullElse(budget.answer, Answer.MISSING);
		budget.answer = last;
		this.failures.warn(LOGGER, "QueueTenantRate gave queue '{}' no rate for tenant '{}': {}; until it does, {}",
				this.queue, Text.printable(budget.tenant), why,
				last.isMissing() ? "the tenant gets dispatch.tenant-rate, or else one record per second"
						: "its last answer applies");
	}

}
