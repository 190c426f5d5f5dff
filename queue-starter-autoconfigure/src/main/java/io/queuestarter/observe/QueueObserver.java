package io.queuestarter.observe;

import java.lang.reflect.Method;
import java.util.Objects;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.handler.AttemptObserver;

/**
 * Creates an {@link Observation} for each attempt if observation handlers are registered.
 * <em>Thread-safe.</em>
 */
public final class QueueObserver implements AttemptObserver {

	private static final QueueObservationConvention DEFAULT = new DefaultQueueObservationConvention();

	private final ObservationRegistry registry;

	private final @Nullable QueueObservationConvention convention;

	/**
	 * Creates an observer.
	 * @param registry registry of the observation handlers
	 * @param convention custom names and key values, or {@code null}
	 */
	public QueueObserver(ObservationRegistry registry, @Nullable QueueObservationConvention convention) {
		this.registry = registry;
		this.convention = convention;
	}

	/**
	 * Hides the current observation from Spring Kafka's adapter. The adapter would stop
	 * it when the method returns, which is before an asynchronous result arrives.
	 */
	@Override
	public void prepare(Object listener) {
		Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(listener), listener);
		if (target instanceof DelegatingMessageListener<?> delegating) {
			// In later versions of Spring Kafka, the filtering adapter also stops the
			// observation when it drops a record.
			Method setter = ReflectionUtils.findMethod(target.getClass(), "setObservationRegistry",
					ObservationRegistry.class);
			if (setter != null) {
				ReflectionUtils.invokeMethod(setter, target, new NoCurrentObservation());
			}
			prepare(delegating.getDelegate());
		}
		if (target instanceof MessagingMessageListenerAdapter<?, ?> adapter) {
			adapter.setObservationRegistry(new NoCurrentObservation());
		}
	}

	@Override
	public @Nullable Observed begin(String queue, String group, Attempt attempt) {
		if (this.registry.isNoop()) {
			return null;
		}
		QueueObservationContext context = new QueueObservationContext(queue, group, attempt, attempt.record());
		Observation observation = Observation.createNotStarted(this.convention, DEFAULT, () -> context, this.registry);
		if (observation.isNoop()) {
			return null;
		}
		observation.start();
		return new Running(this.registry, observation, context);
	}

	private static final class NoCurrentObservation implements ObservationRegistry {

		private final ObservationConfig config = new ObservationConfig();

		@Override
		public @Nullable Observation getCurrentObservation() {
			return null;
		}

		@Override
		public Observation.@Nullable Scope getCurrentObservationScope() {
			return null;
		}

		@Override
		public void setCurrentObservationScope(Observation.@Nullable Scope current) {
		}

		@Override
		public ObservationConfig observationConfig() {
			return this.config;
		}

		@Override
		public boolean isNoop() {
			return true;
		}

	}

	/**
	 * The started observation of one attempt. It closes the scope even if an observation
	 * handler throws. With a scope left open, the thread's next record would join this
	 * record's trace.
	 */
	private static final class Running implements Observed {

		private final ObservationRegistry registry;

		private final Observation observation;

		private final QueueObservationContext context;

		/** Scope that the worker thread had before. */
		private Observation.@Nullable Scope before;

		private Observation.@Nullable Scope scope;

		Running(ObservationRegistry registry, Observation observation, QueueObservationContext context) {
			this.registry = registry;
			this.observation = observation;
			this.context = context;
		}

		@Override
		public void enter() {
			this.before = this.registry.getCurrentObservationScope();
			try {
				this.scope = this.observation.openScope();
			}
			catch (Throwable ex) {
				Observation.Scope opened = this.registry.getCurrentObservationScope();
				this.scope = (opened != this.before) ? opened : null;
				throw ex;
			}
		}

		@Override
		public void leave() {
			if (this.scope == null) {
				return;
			}
			try {
				this.scope.close();
			}
			finally {
				this.registry.setCurrentObservationScope(this.before);
			}
		}

		@Override
		public void end(AttemptOutcome outcome, @Nullable Throwable error) {
			this.context.concluded(outcome);
			// For a KafkaListener that runs as a queue, Spring's adapter has already
			// added the error.
			if (error != null && !error.equals(this.context.getError())) {
				this.observation.error(error);
			}
			this.observation.stop();
		}

	}

}
