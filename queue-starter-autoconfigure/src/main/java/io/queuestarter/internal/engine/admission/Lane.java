package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.settle.Settler;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * The components of one lane that the admission rules read and act on.
 *
 * @param dispatcher runs its records
 * @param circuits its circuit breakers
 * @param parkedRecords holds its records that wait in memory without a slot
 * @param routes topics to which its records can move
 * @param settler applies the outcomes of its attempts
 * @param timeout maximum duration of an attempt
 * @param sharingHeader header by which its records share the slots, or {@code null}
 * @param hasTenants whether that is the {@code tenant-header}
 * @param tenantSurplus finds the records that a tenant must move to the side topic, or
 * {@code null} without {@code tenant-header} or with ordering
 * @param maxAge ends records that are too old, or {@code null} without {@code max-age}
 * @param costs reads the costs of records, or {@code null} without {@code rate.cost}
 */
public record Lane(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords parkedRecords, Routes routes,
		Settler settler, Duration timeout, @Nullable String sharingHeader, boolean hasTenants,
		@Nullable TenantSurplus tenantSurplus, @Nullable MaxAgeRule maxAge, @Nullable RecordCosts costs) {

	/**
	 * Whether an operator or an outage keeps all its records from starting, so that
	 * reading ahead is of no use.
	 */
	public boolean isPaused() {
		return this.dispatcher.isPaused() || this.circuits.isPausedForAll();
	}

	/** Whether its tenants pause alone in an outage, and their records can move. */
	public boolean movesPausedTenants() {
		return this.tenantSurplus != null && this.circuits.hasNoKeys()
				&& !this.circuits.of(null).pauseOfAll().permitsFirstAttempts();
	}

	/** Whether a new record of a tenant would start, once it is read and has a slot. */
	public boolean letsStart(String tenant) {
		return !isPaused() && (this.tenantSurplus == null || !this.tenantSurplus.isStopped(tenant))
				&& (!movesPausedTenants() || this.circuits.of(null).letsStart(tenant));
	}

	/**
	 * Whether a record that an outage pause holds should leave its source partition. If
	 * nothing else succeeds, everything may be down, and the whole topic would be copied
	 * in vain. So the record then moves only for one that is known to wait behind it.
	 * Call it on the thread of its consumer, and only if {@link #movesPausedTenants}.
	 */
	public boolean isInTheWay(Delivery delivery) {
		return delivery.range().isInTheWay() || this.circuits.of(null).isPausedBesideSuccesses(delivery.tenant());
	}

	/** The value of the header by which a record shares the slots; empty without one. */
	public String tenantOf(ConsumerRecord<?, ?> record) {
		String tenant = (this.sharingHeader != null) ? LenientHeaders.text(record.headers(), this.sharingHeader) : null;
		return Objects.requireNonNullElse(tenant, "");
	}

	/** Sets cost and scope of a record that was just polled. */
	void readHeaders(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		if (this.costs != null && delivery.context().isServed()) {
			delivery.polled().setCost(this.costs.of(record));
		}
		if (this.sharingHeader != null) {
			delivery.polled().tenant(tenantOf(record), this.hasTenants);
		}
		if (delivery.context().isServed()) {
			delivery.polled().circuitKey(this.circuits.of(record).key());
		}
	}

}
