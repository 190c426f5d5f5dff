package io.queuestarter.admission;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.context.TypedHeaders;
import io.queuestarter.delivery.Delivery;

/**
 * Counts unfinished records by tenant, so that no tenant takes all slots.
 * <em>Thread-safe.</em>
 */
public final class Tenants {

	private final String header;

	/** Volatile; operators change it. */
	private volatile int most;

	/** Contains only tenants with unfinished records. */
	private final Map<String, Integer> unfinished = new ConcurrentHashMap<>();

	/**
	 * Creates an empty count.
	 * @param header header that names the tenant
	 * @param slots number of slots that the tenants share
	 */
	public Tenants(String header, int slots) {
		this.header = header;
		resize(slots);
	}

	/**
	 * Follows the slots of the lane.
	 * @param slots their number
	 */
	public void resize(int slots) {
		// With some to spare, a single tenant can use all slots.
		this.most = slots + (slots + 3) / 4;
	}

	/** Counts a record until it is finished. Returns false if its tenant has too many. */
	boolean admit(Delivery delivery) {
		String tenant = delivery.tenant();
		if (this.unfinished.merge(tenant, 1, Integer::sum) > this.most) {
			leave(tenant);
			return false;
		}
		delivery.onEnd(() -> leave(tenant));
		return true;
	}

	private void leave(String tenant) {
		this.unfinished.computeIfPresent(tenant, (key, count) -> (count > 1) ? count - 1 : null);
	}

	/** Reads the tenant of a record that was just polled. */
	void label(Delivery delivery) {
		ConsumerRecord<?, ?> record = delivery.record();
		String tenant = (record != null) ? TypedHeaders.text(record.headers(), this.header) : null;
		if (tenant != null) {
			delivery.tenant(tenant);
		}
	}

}
