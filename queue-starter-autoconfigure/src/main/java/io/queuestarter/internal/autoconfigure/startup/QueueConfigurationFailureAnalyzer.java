package io.queuestarter.internal.autoconfigure.startup;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

import io.queuestarter.QueueConfigurationException;

/**
 * Reports an invalid queue configuration and how to fix it.
 */
final class QueueConfigurationFailureAnalyzer extends AbstractFailureAnalyzer<QueueConfigurationException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, QueueConfigurationException cause) {
		return new FailureAnalysis(cause.getDescription(), cause.getAction(), cause);
	}

}
