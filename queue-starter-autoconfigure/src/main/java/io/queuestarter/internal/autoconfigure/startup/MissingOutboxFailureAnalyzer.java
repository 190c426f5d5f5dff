package io.queuestarter.internal.autoconfigure.startup;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.annotation.Order;

import io.queuestarter.QueueOutbox;

/**
 * Explains that a missing {@link QueueOutbox} bean needs {@code
 * kafka-queue.outbox.enabled}. Spring Boot's own analyzer would advise defining the bean.
 */
@Order(0)
final class MissingOutboxFailureAnalyzer extends AbstractFailureAnalyzer<NoSuchBeanDefinitionException> {

	@Override
	protected @Nullable FailureAnalysis analyze(Throwable rootFailure, NoSuchBeanDefinitionException cause) {
		return (cause.getBeanType() == QueueOutbox.class && cause.getNumberOfBeansFound() == 0)
				? new FailureAnalysis("A bean needs a QueueOutbox, but the outbox is off.",
						"Set kafka-queue.outbox.enabled to true.", cause)
				: null;
	}

}
