package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Tracks stuck handlers: those that ignore the interrupt of their cancelled attempt, and
 * those that settled their record but do not return. The latter are cancelled at their
 * deadline, and their record stays settled. After a grace period the slot of a cancelled
 * handler is released, up to a maximum number of extra threads. <em>Thread-safe.</em>
 */
/*
 * A settled record no longer references its attempt, so running handlers are tracked by
 * slot, in 'handlers'. No running handler is lost when its entry there is overwritten: a
 * slot gets a new handler only after the previous handler has returned, or has been added
 * to 'cancelled'.
 */
public final class StuckHandlers {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailureLog.SETTLE_LOGGER);

	/** A handler that obeys its interrupt returns within this time. */
	private static final long REACTION_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final Dispatcher<?> dispatcher;

	private final long graceNanos;

	/**
	 * Maximum number of stuck handlers whose slots are released. Volatile; written by the
	 * thread that changes the limits.
	 */
	private volatile int maxLeaked;

	/**
	 * Running handlers by slot. Volatile; when slots are added, the new list reuses the
	 * existing elements.
	 */
	private volatile List<AtomicReference<@Nullable Attempt>> handlers = List.of();

	private final ConcurrentLinkedQueue<Cancelled> cancelled = new ConcurrentLinkedQueue<>();

	/**
	 * Number of <em>leaked</em> threads: stuck handlers that still run although their
	 * slots were released.
	 */
	private final AtomicInteger leaked = new AtomicInteger();

	/** Volatile; written by {@link #cancelAndRelease}. */
	private volatile @Nullable Blockage blockage;

	private final LogLimit overdueLogLimit;

	private final LogLimit leakLogLimit;

	private final TimeSource time;

	/**
	 * Creates an empty tracker.
	 * @param grace time for a cancelled handler to return
	 * @param maxLeaked maximum number of threads beyond the dispatcher's slots
	 */
	public StuckHandlers(Dispatcher<?> dispatcher, Duration grace, int maxLeaked, TimeSource time) {
		this.time = time;
		this.dispatcher = dispatcher;
		this.graceNanos = grace.toNanos();
		this.maxLeaked = maxLeaked;

		this.overdueLogLimit = new LogLimit(time::nanoTime);
		this.leakLogLimit = new LogLimit(time::nanoTime);
		grow(dispatcher.size());
	}

	/** Prepares for more slots. Call it before the dispatcher gets them. */
	public synchronized void grow(int slots) {
		List<AtomicReference<@Nullable Attempt>> more = new ArrayList<>(this.handlers);
		while (more.size() < slots) {
			more.add(new AtomicReference<>());
		}
		this.handlers = more;
	}

	/**
	 * Changes the maximum number of extra threads. Released slots are not taken back.
	 */
	public void maxLeaked(int threads) {
		this.maxLeaked = threads;
	}

	/** Called on the worker thread before the handler. */
	void entered(Attempt attempt) {
		this.handlers.get(attempt.slot()).lazySet(attempt);
	}

	/** Called on the worker thread after the handler. */
	void left(Attempt attempt) {
		this.handlers.get(attempt.slot()).compareAndSet(attempt, null);
	}

	/** An attempt was cancelled while its handler ran. May be called more than once. */
	void add(Attempt attempt, long nowNanos) {
		this.cancelled.add(new Cancelled(attempt, nowNanos));
	}

	/**
	 * Cancels settled handlers that passed their deadline, and releases slots. Must not
	 * be called concurrently.
	 * @param onStuck gets each attempt whose handler turns out to ignore its cancellation
	 */
	void cancelAndRelease(long nowNanos, Consumer<Attempt> onStuck) {
		for (AtomicReference<@Nullable Attempt> slot : this.handlers) {
			Attempt attempt = slot.get();
			if (attempt != null && attempt.isOverdueAfterResult(nowNanos)) {
				attempt.cancel();
				add(attempt, nowNanos);
				this.overdueLogLimit.warn(LOGGER,
						"Handler of {} was still running at its deadline, and was cancelled; the result that it had already reported still applies",
						attempt);
			}
		}
		this.cancelled.removeIf((handler) -> checkCancelled(handler, nowNanos));
		for (Cancelled handler : this.cancelled) {
			if (!handler.isStuck && nowNanos - handler.sinceNanos >= REACTION_NANOS) {
				handler.isStuck = true;
				onStuck.accept(handler.attempt);
			}
		}
		this.blockage = blockageAt(nowNanos);
	}

	private @Nullable Blockage blockageAt(long nowNanos) {
		if (this.cancelled.isEmpty()) {
			return null;
		}
		long stuck = this.cancelled.stream()
			.filter((handler) -> nowNanos - handler.sinceNanos >= this.graceNanos)
			.map((handler) -> handler.attempt)
			.distinct()
			.count();
		int released = this.leaked.get();
		if (released < this.maxLeaked || stuck <= released) {
			return null;
		}
		Blockage before = this.blockage;
		return new Blockage((int) stuck - released, (before != null) ? before.since : this.time.now());
	}

	/**
	 * Releases the slot of a handler whose grace period is over, if the maximum allows.
	 * @return whether the handler has returned, and can be forgotten
	 */
	private boolean checkCancelled(Cancelled handler, long nowNanos) {
		Attempt attempt = handler.attempt;
		if (attempt.hasLeft()) {
			if (handler.leaked) {
				this.leaked.decrementAndGet();
			}
			return true;
		}
		if (!handler.leaked && nowNanos - handler.sinceNanos >= this.graceNanos && this.leaked.get() < this.maxLeaked
				&& attempt.claimSlot()) {
			handler.leaked = true;
			int lost = this.leaked.incrementAndGet();
			this.dispatcher.release(attempt.slot());
			this.leakLogLimit.warn(LOGGER,
					"Handler of {} ignored cancellation; its slot was released ({} of {} allowed)", attempt, lost,
					this.maxLeaked);
		}
		return false;
	}

	/** One attempt of each stuck handler, the first to be cancelled first. */
	public List<Attempt> calls() {
		// The attempts of a batch share a thread.
		Set<Thread> workers = new HashSet<>();
		List<Attempt> calls = new ArrayList<>();
		for (Cancelled handler : this.cancelled) {
			Thread worker = handler.attempt.worker();
			if (handler.isStuck && worker != null && workers.add(worker)) {
				calls.add(handler.attempt);
			}
		}
		return calls;
	}

	/** Stuck handlers whose slots were released. */
	public int leaked() {
		return this.leaked.get();
	}

	/**
	 * Slots that stuck handlers keep, because no more may be released; {@code null} if
	 * there are none.
	 */
	public @Nullable Blockage blockage() {
		// The field is not updated while the queue is stopped, but its handlers may
		// still return.
		return this.cancelled.stream().allMatch((handler) -> handler.attempt.hasLeft()) ? null : this.blockage;
	}

	/**
	 * Slots that stuck handlers keep.
	 *
	 * @param slots their number
	 * @param since since when there are any
	 */
	public record Blockage(int slots, Instant since) {

	}

	/**
	 * A cancelled handler that may still run. Changed only by the thread that calls
	 * {@code cancelAndRelease}.
	 */
	private static final class Cancelled {

		private final Attempt attempt;

		private final long sinceNanos;

		/** Whether this entry released the slot. */
		private boolean leaked;

		/** Volatile; whether the handler has had time to return. */
		private volatile boolean isStuck;

		Cancelled(Attempt attempt, long sinceNanos) {
			this.attempt = attempt;
			this.sinceNanos = sinceNanos;
		}

	}

}
