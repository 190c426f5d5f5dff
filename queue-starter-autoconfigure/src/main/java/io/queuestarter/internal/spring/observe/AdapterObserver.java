package io.queuestarter.internal.spring.observe;

import java.lang.reflect.Proxy;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.AttemptObserver;

/**
 * An observer of attempts that also gives Spring Kafka's listener adapter access to the
 * current Micrometer observation. The adapter needs it to record the failures that an
 * {@code errorHandler} swallows, and to send the reply of a future in the same trace.
 * <em>Thread-safe.</em>
 *
 * @param delegate starts and stops the observations
 */
record AdapterObserver(AttemptObserver delegate) implements AttemptObserver {

	@Override
	public void prepare(Object listener) {
		this.delegate.prepare(listener);
		Object target = PrivateField.targetOf(listener);
		while (target instanceof DelegatingMessageListener<?> outer) {
			target = PrivateField.targetOf(outer.getDelegate());
		}
		if (target instanceof MessagingMessageListenerAdapter<?, ?> adapter) {
			adapter.setObservationRegistry(new WithoutStop(ObservationRegistry.create()));
		}
	}

	@Override
	public @Nullable Observed begin(String queue, String group, Attempt attempt) {
		return this.delegate.begin(queue, group, attempt);
	}

	/**
	 * A registry whose current observation ignores {@code stop()}, because the adapter
	 * would stop it before the attempt's outcome is known.
	 *
	 * @param registry any registry, because all share the current observation of a thread
	 */
	private record WithoutStop(ObservationRegistry registry) implements ObservationRegistry {

		@Override
		public @Nullable Observation getCurrentObservation() {
			Observation current = this.registry.getCurrentObservation();
			return (current != null) ? (Observation) Proxy.newProxyInstance(Observation.class.getClassLoader(),
					new Class<?>[] { Observation.class }, (proxy, method, args) -> method.getName().equals("stop")
							? null : ReflectionUtils.invokeMethod(method, current, args))
					: null;
		}

		@Override
		public Observation.@Nullable Scope getCurrentObservationScope() {
			return this.registry.getCurrentObservationScope();
		}

		@Override
		public void setCurrentObservationScope(Observation.@Nullable Scope scope) {
			this.registry.setCurrentObservationScope(scope);
		}

		@Override
		public ObservationConfig observationConfig() {
			return this.registry.observationConfig();
		}

	}

}
