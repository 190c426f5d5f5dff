package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Counts the slots of each scope that was recently active. From that usage it derives the
 * {@link SlotReserve}, the slots that large scopes must leave free for small scopes. The
 * {@link Dispatcher}'s lock guards all state.
 */
final class ShareUsage {

	/** A scope without a task in flight for this time is forgotten. */
	private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(30);

	/**
	 * A scope counts as new for this time. Its first calls may be slow, because they open
	 * connections.
	 */
	private static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Calls of this duration count as slow. With quicker calls the reserve need not grow,
	 * because a slot is soon free anyway.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final Slots<?> slots;

	private final LongSupplier nanoTime;

	private final Map<String, Share> scopes = new HashMap<>();

	/** Since when scopes have no task in flight, the longest first. */
	private final Map<String, Long> idle = new LinkedHashMap<>();

	/** The summed usage of the idle scopes that are no longer remembered by name. */
	private final SlotUsage forgotten;

	/**
	 * Call time of the scope with the most slots, at the last update of the reserve.
	 */
	private double largestNanos;

	private SlotReserve reserve = SlotReserve.NONE;

	ShareUsage(Slots<?> slots, LongSupplier nanoTime) {
		this.slots = slots;
		this.nanoTime = nanoTime;
		this.forgotten = new SlotUsage(nanoTime.getAsLong());
	}

	/** Changes the slots and starts of a scope. */
	void change(String name, int slotsAdded, int startsAdded, long now) {
		boolean wasAlone = this.scopes.size() == 1;
		SlotUsage usage = this.scopes.computeIfAbsent(name, (same) -> new Share(new SlotUsage(now), now)).usage;
		usage.update(usage.inFlight() + slotsAdded, startsAdded, now);
		if (usage.inFlight() > 0) {
			this.idle.remove(name);
		}
		else {
			this.idle.put(name, now);
			forgetIdle(now);
		}
		if (wasAlone && this.scopes.size() > 1) {
			// Reserve slots at once, or a slow scope could take them all before the
			// next update.
			this.reserve = new SlotReserve(1, true, 0, false);
		}
	}

	/** Whether a start of these scopes could make them two, so that a reserve begins. */
	boolean mayBeginReserve(Stream<String> waiting) {
		return this.scopes.size() < 2
				&& Stream.concat(this.scopes.keySet().stream(), waiting).distinct().limit(2).count() == 2;
	}

	private void forgetIdle(long nowNanos) {
		Iterator<Map.Entry<String, Long>> longest = this.idle.entrySet().iterator();
		while (longest.hasNext()) {
			Map.Entry<String, Long> next = longest.next();
			if (this.idle.size() <= ShareLoad.MAX_IDLE && nowNanos - next.getValue() < RECENT_NANOS) {
				return;
			}
			SlotUsage usage = Objects.requireNonNull(this.scopes.remove(next.getKey())).usage;
			this.forgotten.at(nowNanos).addSlots(slotsNeeded(usage.at(nowNanos)));
			longest.remove();
		}
	}

	/** Recalculates the reserve from the usage. Call it several times a second. */
	void updateReserve() {
		long now = this.nanoTime.getAsLong();
		forgetIdle(now);
		List<SlotUsage> all = this.scopes.values().stream().map((scope) -> scope.usage.at(now)).toList();
		this.largestNanos = all.stream()
			.max(Comparator.comparingDouble(SlotUsage::slots))
			.map((usage) -> usage.callNanos())
			.orElse(0.0);
		this.reserve = SlotReserve.of(all.stream().mapToDouble(this::slotsNeeded).sorted().toArray(),
				this.forgotten.at(now).slots(), this.slots.limit(), this.largestNanos >= SLOW_NANOS);
	}

	/**
	 * The slots that a scope needs. If the largest scope's calls are slow and take over
	 * twice as long as this scope's, this scope needs its average slots, even between two
	 * bursts. Otherwise it needs the larger of its current and average slots, or none if
	 * it is idle.
	 */
	private double slotsNeeded(SlotUsage usage) {
		boolean isKept = this.largestNanos >= SLOW_NANOS && 2 * usage.callNanos() < this.largestNanos;
		if (isKept) {
			return usage.slots();
		}
		// Slow calls often end together. The average keeps their scope from seeming
		// small at that moment.
		return (usage.inFlight() > 0) ? Math.max(usage.inFlight(), usage.slots()) : 0;
	}

	/** A scope may take a free slot if it has fewer slots than this number. */
	int bound() {
		return this.reserve.bound(this.slots.limit(), this.slots.unused());
	}

	/** The {@link #bound()} once only slots of the reserve are free. */
	int boundInReserve() {
		return this.reserve.bound(this.slots.limit(), 0);
	}

	/** Number of slots for the small scopes, used or not. */
	int reserveSize() {
		return this.reserve.slots(this.slots.limit());
	}

	/** Number of free slots that large scopes may have to leave free. */
	int reserved() {
		return Math.min(this.slots.unused(), reserveSize());
	}

	List<ShareLoad> loads(ToIntFunction<String> waiting) {
		long now = this.nanoTime.getAsLong();
		List<ShareLoad> loads = new ArrayList<>(this.scopes.size());
		this.scopes.forEach((name, scope) -> loads
			.add(scope.usage.at(now).toLoad(name, waiting.applyAsInt(name), now - scope.firstNanos < NEW_NANOS)));
		return loads;
	}

	private record Share(SlotUsage usage, long firstNanos) {

	}

}
