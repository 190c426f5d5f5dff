package io.queuestarter.internal.engine.outage;

import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.outage.CircuitState;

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
	 * the least recently used. A tenant that was paused stays, because its clock knows
	 * for how long.
	 */
	synchronized @Nullable OutagePause findOrCreate(String tenant, long nowNanos) {
		if (this.pauses.size() >= Circuits.MAX_BREAKERS && !this.pauses.containsKey(tenant)) {
			this.pauses.entrySet()
				.stream()
				.filter((entry) -> !entry.getValue().hasEverPaused())
				.max(Comparator.comparingLong((entry) -> entry.getValue().idleNanos(nowNanos)))
				.ifPresent((entry) -> this.pauses.remove(entry.getKey()));
		}
		return (this.pauses.size() < Circuits.MAX_BREAKERS) ? this.pauses.computeIfAbsent(tenant, this.ofAll::forTenant)
				: find(tenant);
	}

	/**
	 * Forgets the tenants without recent attempts. If such a tenant is paused, its
	 * records have gone to another instance or were dead-lettered, so no success would
	 * end its pause.
	 */
	synchronized void forgetIdle(long nowNanos) {
		this.pauses.forEach((tenant, pause) -> {
			if (pause.idleNanos(nowNanos) >= Circuits.IDLE_NANOS) {
				this.pauses.remove(tenant);
				if (pause.isPaused()) {
					pause.end();
				}
			}
		});
	}

	/** The pauses that are in effect. */
	Stream<CircuitState> states() {
		return this.pauses.values().stream().map(OutagePause::state).filter(CircuitState::paused);
	}

}
