package io.queuestarter.internal.spring.send;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.transaction.event.TransactionalApplicationListener;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.LateSends;

/**
 * Tells the handler call of its thread when a {@code @TransactionalEventListener} runs,
 * and with which exception it ends. After a commit, Spring only logs that. So nobody
 * would deal with a failed send of the listener. <em>Thread-safe.</em>
 */
public record EventListenerFailures(ApplicationContext context)
		implements
			SmartInitializingSingleton,
			TransactionalApplicationListener.SynchronizationCallback {

	/** Spring's own processor has turned the annotated methods into listeners by now. */
	@Override
	public void afterSingletonsInstantiated() {
		if (this.context instanceof AbstractApplicationContext application) {
			for (ApplicationListener<?> listener : application.getApplicationListeners()) {
				if (listener instanceof TransactionalApplicationListener<?> transactional) {
					transactional.addCallback(this);
				}
			}
		}
	}

	@Override
	public void preProcessEvent(ApplicationEvent event) {
		LateSends.listenerStarts();
	}

	@Override
	public void postProcessEvent(ApplicationEvent event, @Nullable Throwable failure) {
		List<Throwable> causes = (failure != null) ? Failures.chain(failure) : List.of();
		CallSends.current().ifPresent((sends) -> sends.callbackThrew(causes));
		LateSends.listenerEnded(causes);
	}

}
