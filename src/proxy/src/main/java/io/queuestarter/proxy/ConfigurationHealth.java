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
 * Shows, as health details and as a gauge, whether the proxy has applied its current
 * configuration files or has refused them. The status stays up, because the queues keep
 * running with the last good configuration.
 */
@Component("configurationHealthIndicator")
class ConfigurationHealth implements HealthIndicator, MeterBinder {

	private final Supplier<ConfigurationWatch> watch;

	/**
	 * The watch is looked up only on use, because its queues need the meter registry,
	 * which needs this bean.
	 */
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
