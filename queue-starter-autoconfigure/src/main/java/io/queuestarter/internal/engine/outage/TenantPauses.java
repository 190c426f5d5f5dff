package io.queuestarter.internal.engine.outage;

import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * The outage pauses of single tenants. A tenant gets a circuit breaker when it first
 * meets an outage, so healthy tenants cost nothing, however many they are.
 * <em>Thread-safe.</em>
 */
final class TenantPauses {

	/**
	 * So many tenants can pause alone. If more have failed without a success in between,
	 * no further tenant is expected to succeed.
	 */
	static final int MAX_TENANTS = 100;

	private final OutagePause ofAll;

	/** Changed under this object's lock, but can be read without it. */
	private final Map<String, OutagePause> pauses = new ConcurrentHashMap<>();

	TenantPauses(OutagePause ofAll) {
		this.ofAll = ofAll;
	}

	@Nullable OutagePause find(@Nullable String tenant) {
		return (tenant != null) ? this.pauses.get(tenant) : null;
	}

	boolean isPaused(String tenant) {
		OutagePause pause = find(tenant);
		return pause != null && pause.isPaused();
	}

	/** Whether a tenant keeps failing, although another has succeeded meanwhile. */
	boolean failsAlone(String tenant) {
		OutagePause pause = find(tenant);
		return pause != null && pause.failsAlone(this.ofAll);
	}

	/** Whether a tenant is paused, and no call has begun and succeeded since. */
	boolean isAnyPausedWithoutSuccess() {
		return this.pauses.values()
			.stream()
			.anyMatch((pause) -> pause.isPaused() && !pause.isPausedBesideSuccesses(this.ofAll));
	}

	/**
	 * The pause of a tenant that has failed, or null if there is no room. It may replace
	 * the least recently used.
	 */
	synchronized @Nullable OutagePause findOrCreate(String tenant, long nowNanos) {
		if (this.pauses.size() >= MAX_TENANTS && !this.pauses.containsKey(tenant)) {
			this.pauses.entrySet()
				.stream()
				.filter((entry) -> isReplaceable(entry.getValue(), nowNanos))
				.max(Comparator.comparingLong((entry) -> entry.getValue().idleNanos(nowNanos)))
				.ifPresent((entry) -> this.pauses.remove(entry.getKey()));
		}
		return (this.pauses.size() < MAX_TENANTS) ? this.pauses.computeIfAbsent(tenant, this.ofAll::forTenant)
				: find(tenant);
	}

	/**
	 * A tenant that was paused stays while it has records, because its clock knows for
	 * how long.
	 */
	private static boolean isReplaceable(OutagePause pause, long nowNanos) {
		return !pause.hasEverPaused() || (!pause.isPaused() && pause.idleNanos(nowNanos) >= Circuits.IDLE_NANOS);
	}

	/**
	 * Ends the pauses without recent trials. Their records have gone to another instance
	 * or were dead-lettered, so no success would end them.
	 */
	void endIdle(long nowNanos) {
		for (OutagePause pause : this.pauses.values()) {
			if (pause.idleNanos(nowNanos) >= Circuits.IDLE_NANOS && pause.isPaused()) {
				pause.end();
			}
		}
	}

	/** The pauses that are in effect. */
	Stream<CircuitState> states() {
		return this.pauses.values().stream().map(OutagePause::state).filter(CircuitState::paused);
	}

}
