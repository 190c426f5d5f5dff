package io.queuestarter.internal.spring.observe;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.GlobalObservationConvention;
import io.micrometer.observation.ObservationFilter;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.observe.QueueObservationConvention;
import io.queuestarter.observe.QueueObserver;

/**
 * Chooses the Micrometer observer for an adopted listener, a plain {@code @KafkaListener}
 * that runs as a queue. The listener has spans like any queue, unless the application has
 * switched them off. It then has just a timer.
 *
 * @param beans the beans of the application
 */
public record ListenerObservers(BeanFactory beans) {

	/**
	 * Whether a container can have its own observation registry, which Spring Kafka 3.3.0
	 * does not support.
	 */
	private static final boolean HAS_OWN_REGISTRY = ClassUtils.hasMethod(ContainerProperties.class,
			"getObservationRegistry");

	/** Returns null if nobody would see the observations. */
	public @Nullable AttemptObserver of(ContainerProperties properties) {
		AttemptObserver chosen = choose(properties);
		return (chosen != null && properties.isObservationEnabled()) ? new AdapterObserver(chosen) : chosen;
	}

	private @Nullable AttemptObserver choose(ContainerProperties properties) {
		if (properties.isObservationEnabled() && HAS_OWN_REGISTRY && !properties.getObservationRegistry().isNoop()) {
			return observerOf(properties.getObservationRegistry());
		}
		AttemptObserver common = this.beans.getBeanProvider(AttemptObserver.class).getIfUnique();
		if (properties.isObservationEnabled() || common == null || !isSwitchedOff()) {
			return common;
		}
		return KafkaUtils.MICROMETER_PRESENT ? observerOf(Timers.registry(this.beans)) : null;
	}

	/** Only the property can tell, because a container's flag is off by default. */
	private boolean isSwitchedOff() {
		Environment environment = this.beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME,
				Environment.class);
		return !Binder.get(environment)
			.bind("spring.kafka.listener.observation-enabled", Boolean.class)
			.orElseGet(() -> true);
	}

	private AttemptObserver observerOf(ObservationRegistry registry) {
		return new QueueObserver(registry, this.beans.getBeanProvider(QueueObservationConvention.class).getIfUnique());
	}

	/** Only loaded if the application has Micrometer's meters. */
	private static final class Timers {

		/**
		 * Creates a registry that records meters but no spans. It has the application's
		 * filters, because all timers of one name need the same tags.
		 */
		static ObservationRegistry registry(BeanFactory beans) {
			ObservationRegistry registry = ObservationRegistry.create();
			ObservationRegistry.ObservationConfig config = registry.observationConfig();
			beans.getBeanProvider(MeterRegistry.class)
				.ifUnique((meters) -> config
					.observationHandler(beans.getBeanProvider(DefaultMeterObservationHandler.class)
						.getIfUnique(() -> new DefaultMeterObservationHandler(meters))));
			beans.getBeanProvider(ObservationPredicate.class).orderedStream().forEach(config::observationPredicate);
			beans.getBeanProvider(GlobalObservationConvention.class)
				.orderedStream()
				.forEach(config::observationConvention);
			beans.getBeanProvider(ObservationFilter.class).orderedStream().forEach(config::observationFilter);
			return registry;
		}

	}

}
