package io.queuestarter.admission;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Delivery;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.outage.Circuits;
import io.queuestarter.settle.Settler;
import io.queuestarter.waiting.Routes;
import io.queuestarter.waiting.WaitingRoom;

/**
 * The parts of one lane that the rules look at and act on.
 *
 * @param dispatcher runs its records
 * @param circuits its circuit breakers
 * @param room parks its records
 * @param routes topics to which they can move
 * @param settler settles them
 * @param timeout maximum duration of an attempt
 * @param tenants counts its records by tenant, or {@code null} without tenants
 */
public record Lane(Dispatcher<Delivery> dispatcher, Circuits circuits, WaitingRoom room, Routes routes, Settler settler,
		Duration timeout, @Nullable Tenants tenants) {

	/**
	 * Whether an operator or an outage keeps all its records from starting, so that
	 * reading ahead is of no use.
	 * @return {@code true} during such a pause
	 */
	public boolean isPaused() {
		return this.dispatcher.isPaused() || this.circuits.isPausedForAll();
	}

}
