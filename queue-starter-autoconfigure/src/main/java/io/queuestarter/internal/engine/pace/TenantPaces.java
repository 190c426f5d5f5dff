package io.queuestarter.internal.engine.pace;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.Digests;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.Obstacle;
import io.queuestarter.internal.engine.dispatch.TenantGate;

/**
 * Holds the tenants of one lane in its dispatcher: for the {@link TenantRates} of the
 * queue, and for the delays that their busy services have asked for. Held records stay
 * queued, so they take neither a slot nor an attempt. <em>Thread-safe.</em>
 */
public final class TenantPaces implements TenantGate<Delivery> {

	private final String header;

	private final TenantRates rates;

	private final Dispatcher<Delivery> dispatcher;

	private final ScheduledExecutorService timer;

	private final TimeSource time;

	/** When the delay of each busy tenant ends. */
	private final Map<String, Long> busyUntil = new ConcurrentHashMap<>();

	private TenantPaces(String header, TenantRates rates, Dispatcher<Delivery> dispatcher,
			ScheduledExecutorService timer, TimeSource time) {
		this.header = header;
		this.rates = rates;
		this.dispatcher = dispatcher;
		this.timer = timer;
		this.time = time;
	}

	/**
	 * Lets a dispatcher without tasks follow the paces of its tenants.
	 * @param header the header that names them
	 */
	public static TenantPaces of(Dispatcher<Delivery> dispatcher, String header, TenantRates rates,
			ScheduledExecutorService timer, TimeSource time) {
		TenantPaces paces = new TenantPaces(header, rates, dispatcher, timer, time);
		dispatcher.gateTenants(paces);
		rates.add(dispatcher);
		return paces;
	}

	/**
	 * The rate in force for a tenant, and why its records are held.
	 * @param name its full name, or the name that {@link Delivery#tenant()} gives
	 */
	public TenantPace of(String name) {
		if (areAllFree()) {
			return TenantPace.FREE;
		}
		String tenant = Digests.ifLong(name);
		TenantBudget budget = this.rates.find(tenant);
		return new TenantPace(this.rates.rateOf(tenant, budget),
				this.rates.holdOf(tenant, budget, this.busyUntil.containsKey(tenant), this.time.nanoTime()));
	}

	/** Whether no tenant has a rate, a pause or a delay. */
	public boolean areAllFree() {
		return this.rates.areAllFree() && this.busyUntil.isEmpty();
	}

	/** Holds a tenant whose service has asked for a delay. A longer hold stays. */
	public void holdFor(String tenant, Duration delay) {
		long until = this.time.nanoTime() + delay.toNanos();
		if (this.busyUntil.merge(tenant, until, (one, other) -> (other - one > 0) ? other : one) != until) {
			return;
		}
		try {
			Future<?> unused = this.timer.schedule(() -> release(tenant, until), delay.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is stopping, so the tenant stays held.
		}
		this.dispatcher.recheckTenant(tenant);
	}

	private void release(String tenant, long until) {
		if (this.busyUntil.remove(tenant, until)) {
			this.dispatcher.recheckTenant(tenant);
		}
	}

	@Override
	public @Nullable Obstacle obstacleOf(Delivery delivery) {
		if (areAllFree()) {
			return null;
		}
		long now = this.time.nanoTime();
		TenantHold hold = this.rates.holdOf(delivery.tenant(), budgetOf(delivery, now),
				this.busyUntil.containsKey(delivery.tenant()), now);
		if (hold == null) {
			return null;
		}
		return switch (hold) {
			case PAUSE, ZERO_RATE -> Obstacle.TENANT_PAUSE;
			// The answer comes within seconds, like a slot of the tenant.
			case UNKNOWN_RATE -> Obstacle.TENANT;
			case BUSY -> Obstacle.TENANT_DELAY;
			case RATE -> Obstacle.TENANT_RATE;
		};
	}

	private @Nullable TenantBudget budgetOf(Delivery delivery, long nowNanos) {
		TenantBudget budget = this.rates.activate(delivery.tenant(), nowNanos);
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (budget != null && record != null && this.rates.needsName(budget)) {
			budget.fullName = Objects.requireNonNullElse(LenientHeaders.text(record.headers(), this.header), "");
		}
		return budget;
	}

	@Override
	public void queued(Delivery delivery) {
		if (delivery.hasFailed()) {
			delivery.failedAttempts().queued(this.time.nanoTime());
		}
	}

	@Override
	public void started(Delivery delivery, boolean wasHeld) {
		if (wasHeld) {
			delivery.noteHold();
		}
		spend(delivery, 1);
	}

	@Override
	public void refund(Delivery delivery) {
		spend(delivery, -1);
	}

	private void spend(Delivery delivery, int starts) {
		if (this.rates.areAllFree()) {
			return;
		}
		long now = this.time.nanoTime();
		TenantBudget budget = budgetOf(delivery, now);
		if (budget != null && this.rates.rateOf(delivery.tenant(), budget) != null) {
			budget.spend(starts, now);
		}
	}

}
