package io.queuestarter.proxy;

import java.util.function.Supplier;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.stereotype.Component;

/**
 * Shows whether the files are in force. The status stays up, because the queues keep
 * running.
 */
@Component("configurationHealthIndicator")
class ConfigurationHealth implements HealthIndicator, MeterBinder {

	private final Supplier<ConfigurationWatch> watch;

	/** Asks for the watch later, because its queues need the meter registry first. */
	ConfigurationHealth(ObjectProvider<ConfigurationWatch> watch) {
		this.watch = watch::getObject;
	}

	@Override
	public Health health() {
		ConfigurationWatch.State state = this.watch.get().state();
		Health.Builder health = Health.up()
			.withDetail("inForce", state.problem() == null)
			.withDetail("needsRestart", state.needsRestart());
		return ((state.problem() != null) ? health.withDetail("problem", state.problem()) : health).build();
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		Gauge
			.builder("kafka.queue.proxy.configuration.refused",
					() -> (this.watch.get().state().problem() != null) ? 1 : 0)
			.description("1 while the proxy runs another configuration than its files have")
			.register(registry);
	}

}
