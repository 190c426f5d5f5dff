package io.queuestarter.internal.engine.dispatch;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Chooses the next task for a {@link Dispatcher} with tenants. A free slot goes to the
 * waiting tenant that occupies the fewest: if A has 8 slots and B has 2, it goes to B.
 * <p>
 * Three things decide before the tenant does: the rank (priority) of a task queue,
 * whether it yields to new records as the backlog of {@code fresh-first}, and the quota
 * of secondary queues, such as that of the retries. Queues that are equal in all three
 * form a category, which has its own order of tenants. The dispatcher's lock guards all
 * state.
 */
/*
 * The tenant is chosen before the queue. Otherwise a queue that holds only a slow tenant,
 * such as a side partition, would get every second start.
 *
 * Tasks of a tenant at its limit are left out of the counts, because no free slot would
 * help them. A tenant that the gate holds counts as being at its limit. So does a silent
 * tenant that must wait, unless its first success may be a moment away.
 */
final class TenantsInTurn<T> extends WaitingTasks<T> {

	private static final int CALLS_FOR_IDLE_TENANTS = 2;

	private final Tenancy<T> tenancy;

	private final Slots<T> slots;

	private final TenantSlots tenantSlots;

	/** Limits of the tenants whose service is busy. */
	private final Map<String, Integer> ownLimits = new HashMap<>();

	/** The tenants with waiting tasks that the gate held when it was last asked. */
	private final Set<String> held = new HashSet<>();

	private final SilentTenants silent = new SilentTenants();

	/** The silent tenants that had to wait when they were last sorted. */
	private final Map<String, SilentTenants.Wait> silenced = new HashMap<>();

	/** Volatile; set before the first task. */
	private volatile @Nullable TenantGate<T> gate;

	/** Whether the task that was taken last may have waited for a hold. */
	private boolean wasTakenHeld;

	/** The waiting tasks by queue. A queue without tasks has no entry. */
	private final Map<TaskQueue<T>, Content<T>> contents = new LinkedHashMap<>();

	/** The order of the waiting tenants in each category. Paused queues are left out. */
	private final Map<QueueCategory, TenantOrder<T>> orders = new LinkedHashMap<>();

	/** Shared by all categories, so that their tenants take turns, too. */
	private final TenantTurns turns = new TenantTurns();

	/** Set from the choice of a queue until its task is taken. */
	private @Nullable TenantTasks<T> chosen;

	/**
	 * Whether the last start brought a tenant to its limit, so that its waiting tasks no
	 * longer count towards the record buffer.
	 */
	private boolean hasFreedBuffer;

	TenantsInTurn(int lowMark, BacklogShare share, Slots<T> slots, Tenancy<T> tenancy) {
		super(lowMark, share);
		this.tenancy = tenancy;
		this.slots = slots;
		this.tenantSlots = new TenantSlots(slots, tenancy.nanoTime());
	}

	/** A tenant without a call does not wait for the long computations of another. */
	@Override
	int extraCalls() {
		for (TenantOrder<T> order : this.orders.values()) {
			if (order.fewestSlots() == 0) {
				return CALLS_FOR_IDLE_TENANTS;
			}
		}
		return 0;
	}

	TenantSlots tenantSlots() {
		return this.tenantSlots;
	}

	List<TenantLoad> loads() {
		return this.tenantSlots
			.loads((tenant) -> this.orders.values().stream().mapToInt((order) -> order.waiting(tenant)).sum());
	}

	String tenantOf(T task) {
		return this.tenancy.tenantOf().apply(task);
	}

	boolean isAtLimit(String tenant) {
		int inFlight = this.tenantSlots.inFlight(tenant);
		Integer limit = this.ownLimits.get(tenant);
		return inFlight >= this.tenancy.maxInFlight() || (limit != null && inFlight >= limit)
				|| this.held.contains(tenant) || this.silenced.get(tenant) == SilentTenants.Wait.LONG;
	}

	/** Whether no free slot would go to a tenant. */
	boolean mustWait(String tenant) {
		return isAtLimit(tenant) || this.silenced.containsKey(tenant);
	}

	/**
	 * The slots that a tenant occupies. If it must wait, the result is the highest
	 * integer, so that the tenant sorts last and fails every comparison with a bound.
	 */
	private int slotsOf(String tenant) {
		return mustWait(tenant) ? Integer.MAX_VALUE : this.tenantSlots.inFlight(tenant);
	}

	void limit(String tenant, @Nullable Integer limit) {
		boolean wasAtLimit = isAtLimit(tenant);
		this.ownLimits.compute(tenant, (same, before) -> limit);
		reorder(tenant, wasAtLimit);
	}

	void gate(TenantGate<T> tenantGate) {
		this.gate = tenantGate;
	}

	/** Why the gate holds the tenant of a task, or null. */
	@Nullable Obstacle holdOf(T task) {
		return (this.gate != null) ? this.gate.obstacleOf(task) : null;
	}

	/** Asks the gate again about all tenants. */
	void recheck() {
		Set<String> waiting = new HashSet<>();
		for (Content<T> content : this.contents.values()) {
			for (TenantTasks<T> tenantTasks : content.byTenant.values()) {
				if (waiting.add(tenantTasks.tenant)) {
					hold(tenantTasks.tenant, holdOf(tenantTasks.tasks.element()) != null);
				}
			}
		}
	}

	void recheck(String tenant) {
		List<TenantTasks<T>> all = tasksOf(tenant);
		hold(tenant, !all.isEmpty() && holdOf(all.get(0).tasks.element()) != null);
	}

	private void hold(String tenant, boolean isHeld) {
		if (isHeld == this.held.contains(tenant)) {
			return;
		}
		boolean wasAtLimit = isAtLimit(tenant);
		if (isHeld) {
			this.held.add(tenant);
			tasksOf(tenant).forEach((tenantTasks) -> tenantTasks.wasHeld = true);
		}
		else {
			this.held.remove(tenant);
		}
		reorder(tenant, wasAtLimit);
	}

	private List<TenantTasks<T>> tasksOf(String tenant) {
		return this.contents.values()
			.stream()
			.map((content) -> content.byTenant.get(tenant))
			.filter(Objects::nonNull)
			.toList();
	}

	/** Lets the gate count a task that has just occupied a slot. */
	void started(T task) {
		if (this.gate != null) {
			this.gate.started(task, this.wasTakenHeld);
			this.wasTakenHeld = false;
			if (holdOf(task) != null) {
				recheck(tenantOf(task));
			}
		}
	}

	/** Takes a start back, because the task does not run after all. */
	void refund(T task) {
		String tenant = tenantOf(task);
		this.tenantSlots.change(tenant, 0, -1);
		if (this.turns.refund(tenant, this.slots.secondsOfRate(task))) {
			this.orders.values().forEach((order) -> order.renewTurn(tenant));
		}
		if (this.gate != null) {
			this.gate.refund(task);
			if (this.held.contains(tenant)) {
				recheck(tenant);
			}
		}
	}

	/**
	 * Whether the tenant's limit and the reserve for small tenants let a task have a free
	 * slot.
	 */
	boolean mayStart(T task) {
		return slotsOf(tenantOf(task)) < bound() && holdOf(task) == null;
	}

	/** A tenant may take a free slot if it has fewer slots than this number. */
	private int bound() {
		return Math.min(this.tenancy.maxInFlight(), this.tenantSlots.bound());
	}

	/**
	 * Counts a slot of a task's tenant.
	 * @param change 1 if the task has occupied the slot, -1 if it has released it
	 */
	void occupied(T task, int change) {
		String tenant = tenantOf(task);
		boolean wasAtLimit = isAtLimit(tenant);
		this.tenantSlots.change(tenant, change, Math.max(0, change));
		reorder(tenant, wasAtLimit);
		Predicate<? super T> hasSucceeded = this.tenancy.hasSucceeded();
		if (hasSucceeded == null) {
			return;
		}
		if (change > 0) {
			this.silent.started(tenant);
		}
		else {
			this.silent.ended(tenant, hasSucceeded.test(task), hasWaiting(tenant));
		}
		followLimit();
		sortIfSilenced(tenant);
	}

	/** See {@link SilentTenants#timedOut}. */
	boolean timedOut(String tenant) {
		boolean hasHung = this.tenancy.hasSucceeded() != null
				&& this.silent.timedOut(tenant, this.tenancy.nanoTime().getAsLong());
		followLimit();
		sortIfSilenced(tenant);
		return hasHung;
	}

	/** Call it several times a second. */
	void update() {
		this.tenantSlots.updateReserve();
		this.turns.forget(this.orders.isEmpty() && !this.slots.isRateScarcer());
		this.silent.update(this::hasWaiting, this.tenancy.nanoTime().getAsLong()).forEach(this::sortIfSilenced);
	}

	/** Lets silent tenants wait or go on after their slots or the limit have changed. */
	void followLimit() {
		if (this.silent.compareWith(this.slots.limit())) {
			this.silent.names().forEach(this::sortIfSilenced);
		}
	}

	/** Whether tasks wait although slots are free, because their tenants are silent. */
	boolean withholdsSlots() {
		return this.silenced.keySet().stream().anyMatch(this::hasWaiting);
	}

	/** Whether several tasks of a tenant wait in one queue that is not paused. */
	boolean hasLine(String tenant) {
		return tasksOf(tenant).stream()
			.anyMatch((tenantTasks) -> !tenantTasks.queue.paused && tenantTasks.tasks.size() > 1);
	}

	private boolean hasWaiting(String tenant) {
		for (TenantOrder<T> order : this.orders.values()) {
			if (order.waiting(tenant) > 0) {
				return true;
			}
		}
		return false;
	}

	private void sortIfSilenced(String tenant) {
		SilentTenants.Wait wait = this.silent.waitOf(tenant);
		if (wait != this.silenced.get(tenant)) {
			boolean wasAtLimit = isAtLimit(tenant);
			boolean hadFreedBuffer = this.hasFreedBuffer;
			this.silenced.compute(tenant, (same, before) -> wait);
			reorder(tenant, wasAtLimit);
			// One start can sort many tenants, and any of them may free the buffer.
			this.hasFreedBuffer |= hadFreedBuffer;
		}
	}

	/**
	 * Sorts a tenant anew after its slots or its limit have changed. If it has reached
	 * its limit, its waiting tasks leave the counts; if it has fallen below, they return.
	 */
	private void reorder(String tenant, boolean wasAtLimit) {
		int inFlight = slotsOf(tenant);
		boolean crossesLimit = isAtLimit(tenant) != wasAtLimit;
		int change = wasAtLimit ? -1 : 1;
		int before = buffered() + backlog();
		for (TenantOrder<T> order : this.orders.values()) {
			order.reorder(tenant, inFlight);
			if (crossesLimit) {
				order.tasksOf(tenant)
					.forEach((tenantTasks) -> countAtLimit(tenantTasks.queue, change * tenantTasks.tasks.size()));
			}
		}
		this.hasFreedBuffer = buffered() + backlog() < before;
	}

	private void countAtLimit(TaskQueue<T> queue, int change) {
		contentOf(queue).atLimit += change;
		count(queue, -change);
	}

	@Override
	boolean isAtLowMark(TaskQueue<T> queue, int taken) {
		return this.hasFreedBuffer || super.isAtLowMark(queue, taken);
	}

	@Override
	void add(TaskQueue<T> queue, T task) {
		if (this.gate != null) {
			this.gate.queued(task);
			// Only a recheck ends a hold, or a lane with many new tasks would get all of
			// a rate that lanes share.
			if (holdOf(task) != null) {
				hold(tenantOf(task), true);
			}
		}
		Content<T> content = this.contents.computeIfAbsent(queue, (same) -> new Content<>());
		TenantTasks<T> tenantTasks = content.byTenant.computeIfAbsent(tenantOf(task),
				(name) -> new TenantTasks<>(name, queue));
		int before = tenantTasks.tasks.size();
		tenantTasks.tasks.add(task);
		tenantTasks.wasHeld |= this.held.contains(tenantTasks.tenant);
		if (tenantTasks.tasks.size() > before) {
			content.size++;
			updateOrder(tenantTasks, 1, false);
		}
	}

	@Override
	void remove(TaskQueue<T> queue, T task) {
		Content<T> content = this.contents.get(queue);
		TenantTasks<T> tenantTasks = (content != null) ? content.byTenant.get(tenantOf(task)) : null;
		if (tenantTasks != null && tenantTasks.tasks.remove(task)) {
			removed(tenantTasks, 1);
		}
	}

	@Override
	void drop(TaskQueue<T> queue, Predicate<? super T> shouldDrop) {
		for (TenantTasks<T> tenantTasks : List.copyOf(tasksOf(queue))) {
			int before = tenantTasks.tasks.size();
			if (tenantTasks.tasks.removeIf(shouldDrop)) {
				removed(tenantTasks, before - tenantTasks.tasks.size());
			}
		}
	}

	private void removed(TenantTasks<T> tenantTasks, int count) {
		updateOrder(tenantTasks, -count, tenantTasks.tasks.isEmpty());
		Content<T> content = contentOf(tenantTasks.queue);
		content.size -= count;
		if (tenantTasks.tasks.isEmpty()) {
			content.byTenant.remove(tenantTasks.tenant);
			if (this.held.contains(tenantTasks.tenant) && tasksOf(tenantTasks.tenant).isEmpty()) {
				this.held.remove(tenantTasks.tenant);
			}
		}
		if (content.size == 0) {
			this.contents.remove(tenantTasks.queue);
		}
	}

	@Override
	void include(TaskQueue<T> queue, boolean isIncluded) {
		tasksOf(queue).forEach((tenantTasks) -> updateOrder(tenantTasks,
				isIncluded ? tenantTasks.tasks.size() : -tenantTasks.tasks.size(), !isIncluded));
	}

	/**
	 * Adds tasks to the order of their category and to the counts. A negative change
	 * removes them.
	 */
	private void updateOrder(TenantTasks<T> tenantTasks, int change, boolean removesAll) {
		if (tenantTasks.queue.paused) {
			return;
		}
		QueueCategory category = QueueCategory.of(tenantTasks.queue);
		TenantOrder<T> order = this.orders.computeIfAbsent(category, (same) -> new TenantOrder<>(this.turns));
		if (change > 0) {
			order.add(tenantTasks, change, slotsOf(tenantTasks.tenant));
		}
		else {
			order.remove(tenantTasks, -change, removesAll);
		}
		if (order.isEmpty()) {
			this.orders.remove(category);
		}
		if (isAtLimit(tenantTasks.tenant)) {
			contentOf(tenantTasks.queue).atLimit += change;
		}
		else {
			count(tenantTasks.queue, change);
		}
	}

	private Content<T> contentOf(TaskQueue<T> queue) {
		return Objects.requireNonNull(this.contents.get(queue));
	}

	private Collection<TenantTasks<T>> tasksOf(TaskQueue<T> queue) {
		return this.contents.containsKey(queue) ? contentOf(queue).byTenant.values() : List.of();
	}

	@Override
	int size(TaskQueue<T> queue) {
		return this.contents.containsKey(queue) ? contentOf(queue).size : 0;
	}

	@Override
	int sizeBelowLimit(TaskQueue<T> queue) {
		Content<T> content = this.contents.get(queue);
		return (content != null) ? content.size - content.atLimit : 0;
	}

	@Override
	@Nullable T first(TaskQueue<T> queue) {
		return tasksOf(queue).stream()
			.filter((tenantTasks) -> !mustWait(tenantTasks.tenant))
			.findFirst()
			.map((tenantTasks) -> tenantTasks.tasks.element())
			.orElse(null);
	}

	@Override
	void forEachNext(ObjIntConsumer<? super T> visitor) {
		for (TaskQueue<T> queue : this.contents.keySet()) {
			T first = queue.paused ? null : first(queue);
			if (first != null) {
				visitor.accept(first, queue.rank);
			}
		}
	}

	@Override
	int startable(boolean ofRegular) {
		if (super.startable(ofRegular) == 0) {
			return 0;
		}
		int bound = bound();
		int lowestRank = lowestRank(bound);
		int sum = 0;
		for (Map.Entry<QueueCategory, TenantOrder<T>> order : this.orders.entrySet()) {
			if (order.getKey().isRegular() == ofRegular && order.getKey().rank >= lowestRank) {
				sum += order.getValue().startable(bound);
			}
		}
		return sum;
	}

	/**
	 * The lowest rank that may get a slot. If tenants wait only because they must leave
	 * the reserve free, those slots must not go to a lower rank.
	 */
	private int lowestRank(int bound) {
		int lowest = Integer.MIN_VALUE;
		for (Map.Entry<QueueCategory, TenantOrder<T>> order : this.orders.entrySet()) {
			int fewest = order.getValue().fewestSlots();
			if (isRanked() && order.getKey().isRegular() && fewest >= bound && fewest < this.tenancy.maxInFlight()) {
				lowest = Math.max(lowest, order.getKey().rank);
			}
		}
		return lowest;
	}

	@Override
	@Nullable TaskQueue<T> next() {
		return choose(this::hasQuotaLeft);
	}

	@Override
	@Nullable TaskQueue<T> next(boolean ofRegular) {
		return choose((queue) -> queue.regular == ofRegular);
	}

	@Override
	boolean repeatTurn(TaskQueue<T> queue) {
		return hasQuotaLeft(queue) && choose(queue::equals) != null;
	}

	/**
	 * Chooses the next tenant, and returns its queue. While the rate limit is the
	 * bottleneck, tenants share that rate, because a quick tenant would always have the
	 * fewest slots and use it up.
	 */
	private @Nullable TaskQueue<T> choose(Predicate<TaskQueue<T>> isEligible) {
		boolean isByTurn = this.slots.isRateScarcer();
		int bound = bound();
		int lowestRank = lowestRank(bound);
		TenantTasks<T> best = null;
		for (TenantOrder<T> order : this.orders.values()) {
			if (order.fewestSlots() < bound) {
				TenantTasks<T> next = isByTurn ? order.nextByTurn(bound) : order.nextBySlots();
				if (next.queue.rank >= lowestRank && (best == null || isBetter(next, best, isByTurn))
						&& isEligible.test(next.queue)) {
					best = next;
				}
			}
		}
		this.chosen = best;
		return (best != null) ? best.queue : null;
	}

	/**
	 * Whether the next tenant of one category goes before that of another. Rank and
	 * yielding decide first, then the fewer slots unless {@code isByTurn}, and then the
	 * turn.
	 */
	private boolean isBetter(TenantTasks<T> one, TenantTasks<T> other, boolean isByTurn) {
		if (goesBefore(one.queue, other.queue) || goesBefore(other.queue, one.queue)) {
			return goesBefore(one.queue, other.queue);
		}
		int more = isByTurn ? 0 : this.tenantSlots.inFlight(one.tenant) - this.tenantSlots.inFlight(other.tenant);
		return (more != 0) ? more < 0
				: orderOf(one).turnOf(one.tenant).compareTo(orderOf(other).turnOf(other.tenant)) < 0;
	}

	private TenantOrder<T> orderOf(TenantTasks<T> tenantTasks) {
		return Objects.requireNonNull(this.orders.get(QueueCategory.of(tenantTasks.queue)));
	}

	@Override
	T take(TaskQueue<T> queue) {
		TenantTasks<T> tenantTasks = Objects.requireNonNull(this.chosen);
		this.chosen = null;
		takeTurn(tenantTasks);
		Map<String, TenantTasks<T>> ofQueue = contentOf(queue).byTenant;
		ofQueue.remove(tenantTasks.tenant);
		ofQueue.put(tenantTasks.tenant, tenantTasks);
		T task = tenantTasks.tasks.remove();
		this.wasTakenHeld = tenantTasks.wasHeld;
		removed(tenantTasks, 1);
		return task;
	}

	private void takeTurn(TenantTasks<T> tenantTasks) {
		double seconds = this.slots.isRateScarcer() ? this.slots.secondsOfRate(tenantTasks.tasks.element()) : 0;
		TenantOrder<T> order = orderOf(tenantTasks);
		this.turns.take(tenantTasks.tenant, order.turnOf(tenantTasks.tenant), seconds,
				(seconds > 0) ? this.orders.values().stream().mapToInt(TenantOrder::size).sum() : 1);
		order.moveToEnd(tenantTasks);
	}

	/**
	 * The properties of a task queue that decide before the tenant does.
	 *
	 * @param kind null for regular queues; otherwise their quota, or the queue itself if
	 * it forms batches of its own
	 * @param rank priority of the queues
	 * @param yields whether they let new records go first
	 */
	private record QueueCategory(@Nullable Object kind, int rank, boolean yields) {

		static QueueCategory of(TaskQueue<?> queue) {
			return new QueueCategory(queue.regular ? null : queue.batched ? queue : queue.quota, queue.rank,
					queue.yields);
		}

		boolean isRegular() {
			return this.kind == null;
		}

	}

	/** The tasks of one queue. */
	private static final class Content<T> {

		/** The tenant that has waited longest for a start comes first. */
		private final Map<String, TenantTasks<T>> byTenant = new LinkedHashMap<>();

		private int size;

		/** Tasks of tenants at their limit; 0 while the queue is paused. */
		private int atLimit;

	}

}
