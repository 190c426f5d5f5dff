package io.queuestarter.internal.engine.limit;

import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;

/**
 * The limit {@code tenant-max-in-flight}.
 */
public record TenantSlots<T>(Usage usage, int maxInFlight) implements Limit<T> {

	@Override
	public Grant grant(Line line) {
		Scope tenant = line.scope().share();
		return new Grant(this.maxInFlight - this.usage.slotsOf(tenant), Obstacle.SCOPE_SLOTS, tenant);
	}

}
