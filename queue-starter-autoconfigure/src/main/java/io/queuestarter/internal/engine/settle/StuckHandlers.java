package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Tracks stuck handlers: those that go on although their attempt is cancelled, and those
 * that settled their record but do not return. The latter are cancelled at their
 * deadline, and their record stays settled. After a grace period the slot of a cancelled
 * handler is released, up to a maximum number of extra threads. That maximum does not
 * apply to a handler whose interrupt is postponed. Such a handler is interrupted after
 * five minutes.
 * <p>
 * In an ordered queue, a cancelled handler <em>holds its key</em> until it returns, or
 * until an operator frees that key. The key's next attempt is parked meanwhile. So does
 * the asynchronous work of a handler that has returned, but it occupies no worker, and
 * therefore loses its slot at once. <em>Thread-safe.</em>
 */
/*
 * A settled record no longer references its attempt, so running handlers are tracked by
 * slot, in 'handlers'. No running handler is lost when its entry there is overwritten: a
 * slot gets a new handler only after the previous handler has returned, or has been added
 * to 'cancelled'.
 *
 * A key is held first by the handler's slot, in the dispatcher, and then by its entry in
 * 'cancelled'. The dispatcher releases the key only after that entry exists, so there is
 * no gap. The key's next record then gets its turn like any other: commands and max-age
 * can end it, and an outage pause does not wait for it as its trial.
 */
public final class StuckHandlers implements RecordHolder {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailureLog.SETTLE_LOGGER);

	/** A handler that obeys its interrupt returns within this time. */
	private static final long REACTION_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final long POSTPONED_NANOS = TimeUnit.MINUTES.toNanos(5);

	private final Dispatcher<Delivery> dispatcher;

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

	/** The records that wait for a held key, and what dispatches each. */
	@GuardedBy("this")
	private final Map<Delivery, Consumer<Delivery>> parked = new LinkedHashMap<>();

	/**
	 * Number of <em>leaked</em> threads: stuck handlers that still run although their
	 * slots were released.
	 */
	private final AtomicInteger leaked = new AtomicInteger();

	/**
	 * The leaked threads that have had their interrupt, and so count towards the maximum.
	 * Used only by {@link #cancelAndRelease}.
	 */
	private long ignoring;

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
	public StuckHandlers(Dispatcher<Delivery> dispatcher, Duration grace, int maxLeaked, TimeSource time) {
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
		this.handlers.get(attempt.hold().slot()).lazySet(attempt);
	}

	/** Called on the worker thread after the handler. */
	void left(Attempt attempt) {
		this.handlers.get(attempt.hold().slot()).compareAndSet(attempt, null);
	}

	/** An attempt was cancelled while its handler ran. May be called more than once. */
	void add(Attempt attempt, long nowNanos) {
		this.cancelled.add(new Cancelled(attempt, this.dispatcher.keyOf(attempt.delivery()), nowNanos));
	}

	/** Parks a record whose key is held. */
	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		if (!holdsKeyOf(delivery)) {
			return true;
		}
		synchronized (this) {
			if (delivery.park(DeliveryState.QUEUED, WaitReason.CALL, Delivery.NOT_KNOWN)) {
				this.parked.put(delivery, request.dispatch());
			}
		}
		return false;
	}

	/** Whether a cancelled handler holds the key of a record. */
	public boolean holdsKeyOf(Delivery delivery) {
		return !this.cancelled.isEmpty() && holders(delivery).anyMatch(Cancelled::holdsKey);
	}

	/** The cancelled handlers with the key of a record. */
	private Stream<Cancelled> holders(Delivery delivery) {
		Object key = this.dispatcher.keyOf(delivery);
		return (key != null) ? this.cancelled.stream().filter((handler) -> key.equals(handler.key)) : Stream.empty();
	}

	/**
	 * Frees the key of a record for an operator, and interrupts its handlers. Those that
	 * were cancelled just now still get their grace period.
	 */
	public void freeKeyOf(Delivery delivery) {
		holders(delivery).forEach((handler) -> {
			handler.isSkipped = true;
			handler.interruptIfPostponed();
		});
	}

	/**
	 * Interrupts the cancelled handlers of a record for an operator.
	 * @return whether any had not been interrupted yet
	 */
	public boolean interruptCallsOf(Delivery delivery) {
		boolean isAnyInterrupted = false;
		for (Cancelled handler : this.cancelled) {
			isAnyInterrupted |= handler.attempt.delivery() == delivery && handler.interruptIfPostponed();
		}
		return isAnyInterrupted;
	}

	/** Interrupts all cancelled handlers, because no further check will do so. */
	public void close() {
		this.cancelled.forEach(Cancelled::interruptIfPostponed);
	}

	/**
	 * Finds a record that has ended, although its handler still holds its key.
	 * @param offset its offset in that partition, which is the one that it was read from
	 * or its source
	 */
	public Optional<Delivery> endedRecordAt(TopicPartition partition, long offset) {
		return this.cancelled.stream()
			.filter(Cancelled::holdsKey)
			.map((handler) -> handler.attempt.delivery())
			.filter((delivery) -> delivery.isEnded()
					&& ((delivery.range().partition().equals(partition) && delivery.offset() == offset)
							|| (delivery.source().equals(partition) && delivery.polled().sourceOffset() == offset)))
			.findAny();
	}

	/** Returns the wake-ups of the parked records whose key is free. */
	private synchronized List<Runnable> takeFreed() {
		if (this.parked.isEmpty()) {
			return List.of();
		}
		Set<Object> held = this.cancelled.stream()
			.filter(Cancelled::holdsKey)
			.map((handler) -> handler.key)
			.collect(Collectors.toSet());
		this.parked.keySet().removeIf((delivery) -> !delivery.waits().isParkedFor(WaitReason.CALL));
		List<Runnable> freed = new ArrayList<>();
		for (Delivery delivery : List.copyOf(this.parked.keySet())) {
			if (!held.contains(this.dispatcher.keyOf(delivery))) {
				Consumer<Delivery> dispatch = Objects.requireNonNull(this.parked.remove(delivery));
				freed.add(() -> dispatch.accept(delivery));
			}
		}
		return freed;
	}

	/**
	 * Cancels settled handlers that passed their deadline, releases slots, and dispatches
	 * the records whose key is free. Must not be called concurrently.
	 * @param onStuck gets each attempt whose handler turns out to ignore its cancellation
	 */
	void cancelAndRelease(long nowNanos, Consumer<Attempt> onStuck) {
		for (AtomicReference<@Nullable Attempt> slot : this.handlers) {
			Attempt attempt = slot.get();
			if (attempt != null && attempt.isOverdueAfterResult(nowNanos)) {
				attempt.cancellation().cancel();
				add(attempt, nowNanos);
				this.overdueLogLimit.warn(LOGGER,
						"Handler of {} was still running at its deadline, and was cancelled; the result that it had already reported still applies",
						attempt);
			}
		}
		this.ignoring = this.cancelled.stream().filter(Cancelled::countsTowardsMaximum).count();
		this.cancelled.removeIf((handler) -> checkCancelled(handler, nowNanos));
		for (Cancelled handler : this.cancelled) {
			if (!handler.isStuck && nowNanos - handler.sinceNanos >= REACTION_NANOS) {
				handler.isStuck = true;
				onStuck.accept(handler.attempt);
			}
		}
		takeFreed().forEach(Runnable::run);
		this.blockage = blockageAt(nowNanos);
	}

	private @Nullable Blockage blockageAt(long nowNanos) {
		if (this.cancelled.isEmpty()) {
			return null;
		}
		long stuck = this.cancelled.stream()
			.filter((handler) -> nowNanos - handler.sinceNanos >= this.graceNanos
					&& !handler.attempt.cancellation().hasLeft())
			.map((handler) -> handler.attempt)
			.distinct()
			.count();
		int released = this.leaked.get();
		if (this.ignoring < this.maxLeaked || stuck <= released) {
			return null;
		}
		Blockage before = this.blockage;
		return new Blockage((int) stuck - released, (before != null) ? before.since : this.time.now());
	}

	/**
	 * Releases the slot of a handler whose grace period is over, if the maximum allows.
	 * @return whether the call has ended, and can be forgotten
	 */
	private boolean checkCancelled(Cancelled handler, long nowNanos) {
		Attempt attempt = handler.attempt;
		if (attempt.cancellation().hasLeft()) {
			if (handler.leaked) {
				handler.leaked = false;
				this.leaked.decrementAndGet();
			}
			return checkLaterWork(handler, nowNanos);
		}
		if (handler.key != null && !handler.hasKeyOfSlot) {
			handler.hasKeyOfSlot = true;
			this.dispatcher.releaseKey(attempt.hold().slot(), () -> !attempt.hold().isSlotClaimed());
		}
		if (handler.graceEnd == null && nowNanos - handler.sinceNanos >= this.graceNanos) {
			handler.graceEnd = this.time.now();
		}
		if (nowNanos - handler.sinceNanos >= POSTPONED_NANOS) {
			handler.interruptIfPostponed();
		}
		boolean isPostponed = attempt.cancellation().isInterruptPostponed();
		if (!handler.leaked && handler.graceEnd != null && (isPostponed || this.ignoring < this.maxLeaked)
				&& attempt.hold().claimSlot()) {
			handler.leaked = true;
			this.leaked.incrementAndGet();
			this.ignoring += isPostponed ? 0 : 1;
			this.dispatcher.release(attempt.hold().slot());
			this.leakLogLimit.warn(LOGGER, "Handler of {} ignored cancellation; its slot was released ({}){}", attempt,
					isPostponed ? "it is interrupted after five minutes, because its server would work on"
							: this.ignoring + " of " + this.maxLeaked + " allowed",
					handler.holdsKey() ? ". Its key waits until it returns, or until the action skip" : "");
		}
		return false;
	}

	/** Returns whether the work of a handler that has returned has ended, too. */
	private boolean checkLaterWork(Cancelled handler, long nowNanos) {
		Attempt attempt = handler.attempt;
		attempt.hold().giveUpIfOverMaximum(nowNanos);
		if (attempt.hold().hasEnded()) {
			return true;
		}
		if (attempt.hold().claimSlot()) {
			this.dispatcher.release(attempt.hold().slot());
		}
		if (handler.graceEnd == null && nowNanos - handler.sinceNanos >= this.graceNanos) {
			handler.graceEnd = this.time.now();
			if (handler.holdsKey()) {
				this.leakLogLimit.warn(LOGGER,
						"Handler of {} was cancelled, but its asynchronous result or acknowledgment is outstanding. Its key waits for that, or for the action skip",
						attempt);
			}
		}
		return false;
	}

	/** One attempt of each stuck handler, the first to be cancelled first. */
	public List<Attempt> calls() {
		// The attempts of a batch share a thread.
		Set<Thread> workers = new HashSet<>();
		List<Attempt> calls = new ArrayList<>();
		for (Cancelled handler : this.cancelled) {
			Thread worker = handler.attempt.cancellation().worker();
			if (handler.isStuck && worker != null && workers.add(worker)) {
				calls.add(handler.attempt);
			}
		}
		return calls;
	}

	/**
	 * The attempts whose handler runs and holds a key, whether or not they are cancelled.
	 */
	public List<Attempt> callsWithKeys() {
		if (!this.dispatcher.isOrdered()) {
			return List.of();
		}
		// The slots first, because a handler moves from there to the cancelled ones.
		Set<Attempt> calls = new LinkedHashSet<>();
		this.handlers.forEach((slot) -> Stream.ofNullable(slot.get()).forEach(calls::add));
		for (Cancelled handler : this.cancelled) {
			if (handler.holdsKey()) {
				calls.add(handler.attempt);
			}
			else {
				calls.remove(handler.attempt);
			}
		}
		return List.copyOf(calls);
	}

	/** The keys that handlers hold beyond their grace period, the oldest first. */
	public List<HeldKey> heldKeys() {
		Map<Object, HeldKey> keys = new LinkedHashMap<>();
		for (Cancelled handler : this.cancelled) {
			Instant since = handler.graceEnd;
			if (since != null && handler.holdsKey()) {
				keys.putIfAbsent(handler.key, new HeldKey(handler.attempt, since));
			}
		}
		return List.copyOf(keys.values());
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
		return this.cancelled.stream().allMatch((handler) -> handler.attempt.cancellation().hasLeft()) ? null
				: this.blockage;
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
	 * A key that waits for a stuck handler.
	 *
	 * @param call the attempt of that handler
	 * @param since the end of its grace period
	 */
	public record HeldKey(Attempt call, Instant since) {

	}

	/**
	 * A cancelled handler that may still run. Changed only by the thread that calls
	 * {@code cancelAndRelease}, unless a field says otherwise.
	 */
	private static final class Cancelled {

		private final Attempt attempt;

		/** Null in an unordered queue. */
		private final @Nullable Object key;

		private final long sinceNanos;

		/** Whether this entry has taken the key over from the slot. */
		private boolean hasKeyOfSlot;

		/** Volatile; null during the grace period. */
		private volatile @Nullable Instant graceEnd;

		/** Volatile; set by the thread that carries out an operator's command. */
		private volatile boolean isSkipped;

		/** Whether this entry released the slot. */
		private boolean leaked;

		/** Volatile; whether the handler has had time to return. */
		private volatile boolean isStuck;

		Cancelled(Attempt attempt, @Nullable Object key, long sinceNanos) {
			this.attempt = attempt;
			this.key = key;
			this.sinceNanos = sinceNanos;
		}

		/** Any thread may call it. Returns whether it had an effect. */
		boolean interruptIfPostponed() {
			boolean isPostponed = this.attempt.cancellation().isInterruptPostponed()
					&& !this.attempt.cancellation().hasLeft();
			if (isPostponed) {
				this.attempt.cancellation().interrupt();
			}
			return isPostponed;
		}

		boolean countsTowardsMaximum() {
			return this.leaked && !this.attempt.cancellation().isInterruptPostponed()
					&& !this.attempt.cancellation().hasLeft();
		}

		boolean holdsKey() {
			return this.key != null && !this.attempt.hold().hasEnded() && !(this.isSkipped && this.graceEnd != null);
		}

	}

}
