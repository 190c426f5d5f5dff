package io.queuestarter.internal.engine.outage;

import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Detects a <em>partial outage</em>: a high share of the records of one circuit breaker
 * time out, while others succeed and so keep the breaker closed. Such timeouts are not
 * treated as the fault of their records.
 * <p>
 * The share is measured for all records, and also for each tenant. A tenant whose calls
 * hang starts few records, so its timeouts would hardly show among all records.
 * <em>Thread-safe.</em>
 */
public final class PartialOutage {

	/**
	 * Limits memory. So many tenants are measured on their own, and further tenants are
	 * hashed into as many buckets.
	 */
	private static final int MAX_TENANTS = 251;

	private final TimeoutShare all;

	private final Map<Object, TimeoutShare> tenants = new ConcurrentHashMap<>();

	/** Its clock, which stops during pauses, is that of the shares. */
	private final OutagePause pause;

	private final TimeSource time;

	PartialOutage(OutagePause pause, TimeSource time) {
		this.time = time;
		this.all = new TimeoutShare(time);
		this.pause = pause;
	}

	/** The share of timeouts among all records. */
	public TimeoutShare ofAll() {
		return this.all;
	}

	/**
	 * The share of timeouts among the records of a tenant. It numbers their starts
	 * separately.
	 */
	public TimeoutShare of(String tenant) {
		boolean hasOwn = this.tenants.size() < MAX_TENANTS || this.tenants.containsKey(tenant);
		return this.tenants.computeIfAbsent(hasOwn ? tenant : Math.floorMod(tenant.hashCode(), MAX_TENANTS),
				(same) -> new TimeoutShare(this.time));
	}

	private Stream<TimeoutShare> sharesOf(@Nullable String tenant) {
		return (tenant != null) ? Stream.of(this.all, of(tenant)) : Stream.of(this.all);
	}

	/**
	 * Reports that a slow attempt was moved or cancelled, or timed out in a batch. It is
	 * not counted as a timeout, but must not count as a sign of recovery either.
	 * @param tenant tenant of its record, or {@code null} without tenants
	 */
	public void mayHang(@Nullable String tenant) {
		sharesOf(tenant).forEach((share) -> share.restartRun(this.pause.workingNanos(this.time.nanoTime())));
	}

	/** Reports that a record has started, but has reached no service that could hang. */
	public void notCalled(@Nullable String tenant) {
		sharesOf(tenant).forEach(TimeoutShare::notCalled);
	}

	/**
	 * The start of the oldest current partial outage; {@code null} if there is none, and
	 * during an outage pause.
	 */
	public @Nullable Instant since() {
		return highSince(Stream.concat(Stream.of(this.all), this.tenants.values().stream()));
	}

	/**
	 * Whether there is a partial outage of all records or of a tenant; {@code false}
	 * during an outage pause.
	 * @param tenant the tenant, or {@code null} without tenants
	 */
	public boolean affects(@Nullable String tenant) {
		return highSince(sharesOf(tenant)) != null;
	}

	private @Nullable Instant highSince(Stream<TimeoutShare> shares) {
		if (this.pause.isPaused()) {
			return null;
		}
		long now = this.pause.workingNanos(this.time.nanoTime());
		return shares.flatMap((share) -> Stream.ofNullable(share.highSince(now)))
			.min(Comparator.naturalOrder())
			.orElse(null);
	}

}
