package io.queuestarter.internal.engine.settle;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Traffic;

/** Reads the traffic of a circuit from the dispatcher of its lane. */
record DispatchedTraffic(Dispatcher<Delivery> dispatcher, Circuit circuit) implements Traffic {

	@Override
	public int runningSince(long nanos, @Nullable String tenant) {
		AtomicInteger count = new AtomicInteger();
		this.dispatcher.forEachInFlight((delivery) -> {
			Attempt attempt = delivery.attempt();
			if (attempt != null && !attempt.isDecided() && !attempt.clock().isWaitingForPermit()
					&& attempt.circuit() == this.circuit && attempt.clock().startedNanos() - nanos <= 0
					&& !delivery.hasEverFailed() && (tenant == null || tenant.equals(delivery.tenantOrNull()))) {
				count.incrementAndGet();
			}
		});
		return count.get();
	}

	@Override
	public List<String> activeTenants() {
		return this.dispatcher.shares().stream().map(ShareLoad::name).toList();
	}

}
