package io.queuestarter.internal.engine.pace;

import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The limit that holds the tenants of one lane: for the {@link TenantRates} of the queue,
 * and for their {@link TenantDelays}. Held records stay queued, so they take neither a
 * slot nor an attempt. <em>Thread-safe.</em>
 */
public final class TenantPaces implements Limit.Counting<Delivery> {

	private final String header;

	private final TenantRates rates;

	private final TenantDelays delays;

	private final TimeSource time;

	private TenantPaces(String header, TenantRates rates, TenantDelays delays, TimeSource time) {
		this.header = header;
		this.rates = rates;
		this.delays = delays;
		this.time = time;
	}

	/**
	 * Creates the limit of a lane, which the caller must add to its gate.
	 * @param header the header that names them
	 */
	public static TenantPaces of(Dispatcher<Delivery> dispatcher, String header, TenantRates rates,
			ScheduledExecutorService timer, TimeSource time) {
		TenantPaces paces = new TenantPaces(header, rates, new TenantDelays(dispatcher, timer, time), time);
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
		return new TenantPace(this.rates.rateOf(tenant, budget), this.rates.holdOf(tenant, budget,
				this.delays.holds(tenant), (known) -> known.hasToken(this.time.nanoTime())));
	}

	/** Whether no tenant has a rate, a pause or a delay. */
	public boolean areAllFree() {
		return this.rates.areAllFree() && this.delays.isEmpty();
	}

	public TenantDelays delays() {
		return this.delays;
	}

	@Override
	public @Nullable Grant grant(Line line) {
		if (areAllFree()) {
			return null;
		}
		String tenant = line.scope().name();
		TenantBudget budget = this.rates.activate(tenant, this.time.nanoTime());
		TenantHold hold = this.rates.holdOf(tenant, budget, this.delays.holds(tenant),
				(known) -> known.promiseTokenTo(this));
		return switch (hold) {
			case null -> (this.rates.rateOf(tenant, budget) != null) ? new Grant(1, Obstacle.SCOPE_RATE) : null;
			case PAUSE, ZERO_RATE -> new Grant(0, Obstacle.SCOPE_PAUSE);
			// The answer comes within seconds, like a slot of the tenant.
			case UNKNOWN_RATE -> new Grant(0, Obstacle.SCOPE_SLOTS);
			case BUSY -> new Grant(0, Obstacle.SCOPE_DELAY);
			case RATE -> new Grant(0, Obstacle.SCOPE_RATE);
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
		if (!this.rates.areAllFree()) {
			budgetOf(delivery, this.time.nanoTime());
		}
	}

	@Override
	public void started(Line line, Delivery delivery, boolean wasHeld) {
		if (wasHeld) {
			delivery.waits().noteHold();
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
			budget.spend(starts, this, now);
		}
	}

}
