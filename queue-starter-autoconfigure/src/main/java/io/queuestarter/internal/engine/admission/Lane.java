package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.TypedHeaders;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.settle.Settler;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * The parts of one lane that the rules look at and act on.
 *
 * @param dispatcher runs its records
 * @param circuits its circuit breakers
 * @param room parks its records
 * @param routes topics to which they can move
 * @param settler settles them
 * @param timeout maximum duration of an attempt
 * @param sharingHeader header by which its records share the slots, or {@code null}
 * @param tenants finds the surplus of its tenants, or {@code null} without
 * {@code tenant-header}
 */
public record Lane(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords room, Routes routes,
		Settler settler, Duration timeout, @Nullable String sharingHeader, @Nullable Tenants tenants) {

	/**
	 * Whether an operator or an outage keeps all its records from starting, so that
	 * reading ahead is of no use.
	 * @return {@code true} during such a pause
	 */
	public boolean isPaused() {
		return this.dispatcher.isPaused() || this.circuits.isPausedForAll();
	}

	/** Reads the tenant of a record that was just polled. */
	void label(Delivery delivery, ConsumerRecord<?, ?> record) {
		if (this.sharingHeader != null) {
			String tenant = TypedHeaders.text(record.headers(), this.sharingHeader);
			delivery.tenant(Objects.requireNonNullElse(tenant, ""), this.tenants != null);
		}
	}

}
