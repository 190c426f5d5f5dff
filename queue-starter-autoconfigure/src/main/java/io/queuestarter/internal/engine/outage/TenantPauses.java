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

	/**
	 * The pause of a tenant that has failed, or null if there is no room. It may replace
	 * the least recently used.
	 */
	synchronized @Nullable OutagePause findOrCreate(String tenant, long nowNanos) {
		if (this.pauses.size() >= Circuits.MAX_BREAKERS && !this.pauses.containsKey(tenant)) {
			this.pauses.entrySet()
				.stream()
				.filter((entry) -> isReplaceable(entry.getValue(), nowNanos))
				.max(Comparator.comparingLong((entry) -> entry.getValue().idleNanos(nowNanos)))
				.ifPresent((entry) -> this.pauses.remove(entry.getKey()));
		}
		return (this.pauses.size() < Circuits.MAX_BREAKERS) ? this.pauses.computeIfAbsent(tenant, this.ofAll::forTenant)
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
