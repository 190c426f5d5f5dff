package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/**
 * The clock of this host, together with its difference from the clock of a cluster.
 * <em>Thread-safe.</em>
 *
 * @param local the clock of this host
 * @param brokers provides the clock of the cluster
 */
public record TimeWithSkew(TimeSource local, Supplier<BrokerClock> brokers) implements TimeSource {

	@Override
	public long nanoTime() {
		return this.local.nanoTime();
	}

	@Override
	public Instant now() {
		return this.local.now();
	}

	@Override
	public Duration skew() {
		return this.brokers.get().skew();
	}

	@Override
	public void sleep(Duration duration) {
		this.local.sleep(duration);
	}

}
