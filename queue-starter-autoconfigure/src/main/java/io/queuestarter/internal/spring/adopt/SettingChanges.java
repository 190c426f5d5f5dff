package io.queuestarter.internal.spring.adopt;

import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;

import io.queuestarter.internal.engine.queue.Queue;

/**
 * Rereads the container settings of a {@code @KafkaListener} that runs as a queue, at
 * each start, because the application may have changed them. It is too late then to
 * return the listener to Spring Kafka. So an obstacle, a setting that would have
 * prevented the adoption, causes only a warning. Each text is logged once. <em>Not
 * thread-safe</em>: a container starts under its lock.
 */
final class SettingChanges {

	private static final Logger LOGGER = LoggerFactory.getLogger(ListenerAdoption.class);

	private final PlainListener plain;

	private final Queue queue;

	private final BeanFactory beans;

	private final Properties firstProperties;

	private final List<Object> firstDeserializers;

	/** The obstacles that apply only if the error handler has no recoverer. */
	private final List<String> obstaclesWithoutRecoverer;

	private final Set<String> logged = new HashSet<>();

	private AdoptedHandler handler;

	private @Nullable CommonErrorHandler errorHandler;

	private String report;

	SettingChanges(AdoptedHandler first, Queue queue, List<String> obstaclesWithoutRecoverer, BeanFactory beans) {
		this.obstaclesWithoutRecoverer = obstaclesWithoutRecoverer;
		this.plain = first.plain();
		this.queue = queue;
		this.beans = beans;
		this.firstProperties = this.plain.overrides();
		this.firstDeserializers = this.plain.deserializerSources();
		this.handler = first;
		this.errorHandler = this.plain.container().getCommonErrorHandler();
		this.report = new AdoptionReport(this.plain, queue, first.rule()).text();
	}

	/** Returns the handler for the current settings. */
	AdoptedHandler read(AdoptedContainer container) {
		try {
			undoUnusable();
			if (!this.plain.deserializerSources().equals(this.firstDeserializers)) {
				warn("Its consumer factory was refreshed or changed, but the queue keeps the former deserializers. If they differ, restart the application.");
			}
			AdoptionObstacles.ofSettings(this.plain, container)
				.forEach((text) -> warn(text
						+ " That was set after the adoption, so the listener stays a queue, and its results may differ. Take it out of kafka-queue.adopt."));
			this.handler = AdoptedHandler.of(this.plain, this.handler.decidesFailures(), this.beans);
			this.errorHandler = this.plain.container().getCommonErrorHandler();
			this.report = new AdoptionReport(this.plain, this.queue, this.handler.rule()).text();
		}
		catch (RuntimeException | LinkageError ex) {
			warn(AdoptionObstacles.ofFailure(ex) + " It keeps the settings that it had before.");
		}
		log();
		return this.handler;
	}

	/**
	 * Restores the previous message listener or error handler if the queue cannot use the
	 * new one.
	 */
	private void undoUnusable() {
		if (!this.plain.hasUsableAdapter()
				|| this.plain.takesBatch() != this.handler.adapter() instanceof BatchMessageListener) {
			warn("Its new messageListener is not called, because it is of another kind than the former one. Take the listener out of kafka-queue.adopt.");
			this.plain.container().setupMessageListener(this.handler.adapter());
		}
		String obstacle = this.handler.decidesFailures() ? ErrorHandlerSettings.obstacleOf(this.plain.errorHandler())
				: null;
		if (obstacle != null) {
			warn("setCommonErrorHandler has no effect, because " + obstacle
					+ ". The former error handler stays. To use the new one, take the listener out of kafka-queue.adopt.");
			this.plain.container().setCommonErrorHandler(this.errorHandler);
		}
	}

	/**
	 * Logs the adoption report, and warns of the settings that the queue does not apply.
	 */
	void log() {
		if (this.logged.add(this.report)) {
			LOGGER.info("{}", this.report);
		}
		new AdoptionReport(this.plain, this.queue, this.handler.rule()).orderWarning().ifPresent(this::warn);
		ContainerSettings.texts(ContainerSettings.Treatment.WARNING, this.plain).forEach(this::warn);
		this.plain.factoryProperties().warnings().forEach(this::warn);
		UnknownSettings.OF_TABLE.warnings().forEach(this::warn);
		if (this.handler.decidesFailures() && !this.handler.hasRecoverer()) {
			this.obstaclesWithoutRecoverer.forEach(this::warn);
		}
		if (!this.handler.decorators().isComplete()) {
			warn("Its calls do not run on its listenerTaskExecutor. If that executor sets a user or another context, do so in the TaskDecorator of a SimpleAsyncTaskExecutor, which the queue applies.");
		}
		if (!this.plain.group().equals(this.queue.group())) {
			warn(AdoptionReport.groupMismatch(this.plain.group(), this.queue.group()));
		}
		if (!this.plain.overrides().equals(this.firstProperties)) {
			warn("Its kafkaConsumerProperties were changed after the adoption. The consumers get them, but deserializers, interceptors, batch size, timeout and dead letters keep the former ones. Set them in a ContainerCustomizer.");
		}
	}

	private void warn(String text) {
		if (this.logged.add(text)) {
			LOGGER.warn("Adopted listener '{}' ({}) has a setting that its queue does not follow. {}", this.plain.id(),
					this.plain.registration().methodName(), text);
		}
	}

}
