package io.queuestarter.internal.engine.limit;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Gate;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.pace.TenantPaces;

/**
 * The limits that a lane adds to its {@link Gate}, beside the dispatcher's own: its
 * slots, its rate and its pause. <em>Thread-safe.</em>
 */
public final class LaneLimits {

	/** So often, records that were moved or released leave the closed lines. */
	private static final long TIDY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final Dispatcher<Delivery> dispatcher;

	private final TimeSource time;

	/** Used only by {@link #update()}. */
	private long tidiedNanos;

	private final PartitionPauses partitions;

	private final Outages outages;

	private final HangingRetries hanging;

	private final BusyScopes busy;

	private final @Nullable SilentTenants<Delivery> silent;

	/** Adds the limits of a lane without tenants. */
	public LaneLimits(Dispatcher<Delivery> dispatcher, Circuits circuits, TimeSource time) {
		this(dispatcher, circuits, null, time);
	}

	/**
	 * Adds the limits to the gate of a dispatcher that has no task yet.
	 * @param tenants the limits of the lane's tenants, or {@code null} if it has none
	 */
	public LaneLimits(Dispatcher<Delivery> dispatcher, Circuits circuits, @Nullable OfTenants tenants,
			TimeSource time) {
		this.dispatcher = dispatcher;
		this.time = time;
		this.tidiedNanos = time.nanoTime() - TIDY_NANOS;
		Gate<Delivery> gate = dispatcher.gate();
		this.partitions = gate.add(new PartitionPauses(dispatcher));
		this.outages = gate.add(new Outages(dispatcher, circuits));
		this.hanging = gate.add(new HangingRetries(dispatcher, time));
		this.busy = gate.add(new BusyScopes(dispatcher, circuits));
		if (tenants != null && tenants.paces() != null) {
			gate.add(tenants.paces());
		}
		if (tenants != null && tenants.maxInFlight() != Limit.ANY) {
			gate.add(new TenantSlots<>(dispatcher.usage(), tenants.maxInFlight()));
		}
		this.silent = (tenants != null && tenants.areJudged())
				? gate.add(new SilentTenants<>(dispatcher, Delivery::isSettled, time::nanoTime)) : null;
	}

	public PartitionPauses partitions() {
		return this.partitions;
	}

	public Outages outages() {
		return this.outages;
	}

	public HangingRetries hanging() {
		return this.hanging;
	}

	public BusyScopes busy() {
		return this.busy;
	}

	/**
	 * Notes that a call has timed out. Call it before its slot is released.
	 * @return whether the last call of its tenant has timed out, too
	 */
	public boolean timedOut(Delivery delivery) {
		return this.silent != null && this.silent.timedOut(delivery.tenant());
	}

	/**
	 * Lets the limits follow the time, and asks them again about all lines. Call it
	 * several times a second, but not concurrently.
	 */
	public void update() {
		this.hanging.update();
		if (this.silent != null) {
			this.silent.update();
		}
		this.dispatcher.recheck(Scope.LANE);
		long now = this.time.nanoTime();
		if (now - this.tidiedNanos >= TIDY_NANOS) {
			this.tidiedNanos = now;
			this.dispatcher.dropFromClosedLines((delivery) -> delivery.state() != DeliveryState.QUEUED);
		}
		this.outages.update();
	}

	/**
	 * What limits each tenant.
	 *
	 * @param paces its rate, pause and delay, or {@code null} without
	 * {@code tenant-header}
	 * @param maxInFlight its slots, or {@link Limit#ANY}
	 * @param areJudged whether the result of a call says something about its tenant
	 */
	public record OfTenants(@Nullable TenantPaces paces, int maxInFlight, boolean areJudged) {
	}

}
