package io.queuestarter.internal.engine.handler.pool;

import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.dispatch.limit.Limiter;
import io.queuestarter.internal.engine.dispatch.limit.SlotLimit;

/**
 * Reports the permits as the limit of a lane, if over a quarter of its calls wait for
 * one. <em>Thread-safe.</em>
 *
 * @param attempts returns the lane's attempts in flight
 */
public record PermitLimiter(Supplier<List<Attempt>> attempts) implements Limiter {

	@Override
	public @Nullable SlotLimit limit() {
		List<Attempt> all = this.attempts.get();
		int waiting = (int) all.stream().filter((each) -> each.clock().isWaitingForPermit()).count();
		return (4 * waiting > all.size()) ? new SlotLimit(all.size() - waiting, LimitReason.CONNECTION_POOL) : null;
	}

}
