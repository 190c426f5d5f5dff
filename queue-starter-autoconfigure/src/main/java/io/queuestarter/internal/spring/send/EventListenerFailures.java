package io.queuestarter.internal.spring.send;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.transaction.event.TransactionalApplicationListener;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Passes the exception of a {@code @TransactionalEventListener} on to the handler call of
 * its thread. After a commit, Spring only logs it. So if the listener has joined a failed
 * send, nobody would deal with that failure. <em>Thread-safe.</em>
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
	public void postProcessEvent(ApplicationEvent event, @Nullable Throwable failure) {
		if (failure != null) {
			CallSends.current().ifPresent((sends) -> sends.callbackThrew(Failures.chain(failure)));
		}
	}

}
