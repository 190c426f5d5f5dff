package io.queuestarter.internal.view.report.status;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A tenant in one lane, on one instance or on all. Reports hold no header values, so the
 * tenant has an id instead of its name, and other instances read the name from a record.
 *
 * @param id hash of group, queue and name
 * @param backlog its records that are due and unfinished, as far as they were read
 * @param isEstimate whether some of them wait in the log, and are only roughly counted
 * @param perSecond attempts that it has started per second, lately; {@code null} if
 * unknown
 * @param rate its limit in records per second, or {@code null} if none is known
 * @param oldest timestamp of its oldest unfinished record, or {@code null} if none is in
 * memory
 * @param position where one of its unfinished records is, such as {@code trips-0@42}
 * @param error class and location of its last exception, or {@code null}
 * @param errorPosition the record that has failed with it
 * @param errorAge time since then
 * @param stops an ordered partition that is not read, because the tenant's held records
 * fill it; or {@code null}
 * @param sharesKeys whether the records of other tenants fill that partition instead, and
 * wait for its records of their keys
 */
public record TenantStatus(String id, String lane, TenantState state, long backlog, boolean isEstimate, int inFlight,
		@Nullable Double perSecond, @Nullable Double rate, @Nullable Instant oldest, @Nullable String position,
		@Nullable String error, @Nullable String errorPosition, @Nullable Duration errorAge, @Nullable String stops,
		boolean sharesKeys) {

	/** Tenants in trouble come first, and among equals the largest backlog. */
	public static final Comparator<TenantStatus> WORST_FIRST = Comparator
		.comparing((TenantStatus tenant) -> tenant.stops == null)
		.thenComparing((tenant) -> !tenant.isInTrouble())
		.thenComparingLong((tenant) -> -tenant.backlog)
		.thenComparing(TenantStatus::state)
		.thenComparingDouble((tenant) -> -Objects.requireNonNullElse(tenant.perSecond, 0.0))
		.thenComparing(TenantStatus::id);

	/** A backlog of this size is trouble, whatever its cause is. */
	private static final int LARGE_BACKLOG = 100;

	private static final int ID_BYTES = 8;

	/** A tenant without records, or of which nothing is known. */
	public static TenantStatus empty(String id, String lane, TenantState state, @Nullable Double rate) {
		return new TenantStatus(id, lane, state, 0, false, 0, (state != TenantState.UNKNOWN) ? 0.0 : null, rate, null,
				null, null, null, null, null, false);
	}

	/**
	 * The id of a tenant, which is the same on all instances.
	 * @param name its full name, or the name that records in memory have
	 */
	public static String idOf(Queue queue, String name) {
		String text = String.join("\n", queue.group(), queue.id(), Digests.ifLong(name));
		return HexFormat.of().formatHex(Digests.sha256().digest(text.getBytes(StandardCharsets.UTF_8)), 0, ID_BYTES);
	}

	boolean isInTrouble() {
		return this.state.compareTo(TenantState.LIMITED) <= 0 || this.error != null || this.backlog >= LARGE_BACKLOG;
	}

	/** Adds the tenant's part on another instance. */
	public TenantStatus plus(TenantStatus other) {
		TenantStatus older = (other.oldest != null && (this.oldest == null || other.oldest.isBefore(this.oldest)))
				? other : this;
		TenantStatus failed = (other.errorAge != null
				&& (this.errorAge == null || other.errorAge.compareTo(this.errorAge) < 0)) ? other : this;
		return new TenantStatus(this.id, this.lane, Collections.min(List.of(this.state, other.state)),
				this.backlog + other.backlog, this.isEstimate || other.isEstimate, this.inFlight + other.inFlight,
				(this.perSecond != null && other.perSecond != null) ? this.perSecond + other.perSecond : null,
				(this.rate != null) ? this.rate : other.rate, older.oldest, older.position, failed.error,
				failed.errorPosition, failed.errorAge, (this.stops != null) ? this.stops : other.stops,
				(this.stops != null) ? this.sharesKeys : other.sharesKeys);
	}

}
