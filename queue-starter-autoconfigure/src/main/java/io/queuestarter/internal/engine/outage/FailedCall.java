package io.queuestarter.internal.engine.outage;

import org.jspecify.annotations.Nullable;

/**
 * A failed attempt, as a {@link Circuit} sees it.
 *
 * @param isOutage whether the exception indicates an outage. Other failures count only
 * towards the 200 in a row.
 * @param isFirst whether it is the first failure of its record. A retry is not counted,
 * but can start a pause that has waited for running calls.
 * @param isFirstHere whether it is the first failure since the partition was assigned,
 * which counts for the tenant. After a deployment, all its records may have failed
 * before.
 * @param tenant tenant of its record, or {@code null} without tenants
 */
public record FailedCall(long startedNanos, long endedNanos, Throwable error, boolean isOutage, boolean isFirst,
		boolean isFirstHere, @Nullable String tenant) {

	/** The call as the pause of its tenant counts it. */
	FailedCall forTenant() {
		return new FailedCall(this.startedNanos, this.endedNanos, this.error, this.isOutage, this.isFirstHere,
				this.isFirstHere, this.tenant);
	}

}
