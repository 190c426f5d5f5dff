package io.queuestarter.internal.engine.settle;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.ErrorMessage;

/**
 * The last failure of each tenant of a lane, for operators. It outlasts the failed
 * record, which may be a dead letter a moment later. <em>Thread-safe.</em>
 */
public final class TenantFailures {

	private static final int MAX_TENANTS = 1_000;

	private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(10);

	/** By tenant, the oldest first. */
	@GuardedBy("this")
	private final Map<String, Last> failures = new LinkedHashMap<>();

	void add(Delivery delivery, Throwable error, long nowNanos) {
		String tenant = delivery.tenantOrNull();
		if (tenant == null) {
			return;
		}
		Last last = new Last(delivery.range().partition() + "@" + delivery.offset(), Errors.describe(error),
				ErrorMessage.of(error), nowNanos);
		synchronized (this) {
			this.failures.remove(tenant);
			this.failures.put(tenant, last);
			if (this.failures.size() > MAX_TENANTS) {
				this.failures.remove(this.failures.keySet().iterator().next());
			}
		}
	}

	/** The failures of the last ten minutes, by tenant. */
	public synchronized Map<String, Last> recent(long nowNanos) {
		this.failures.values().removeIf((last) -> nowNanos - last.nanos() > KEEP_NANOS);
		return new LinkedHashMap<>(this.failures);
	}

	/**
	 * A failed attempt.
	 *
	 * @param position its record, such as {@code trips-0@42}
	 * @param error class and location of its exception
	 * @param nanos when it has ended
	 */
	public record Last(String position, String error, ErrorMessage message, long nanos) {
	}

}
