package io.queuestarter.internal.autoconfigure.settings;

import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreTopLevelConverterNotFoundBindHandler;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.setting.QueueProperties;

/**
 * Binds the {@code kafka-queue} properties of a new environment while the application
 * runs, with the same rules and checks as at startup. It is used to replace push queues,
 * which deliver to HTTP or gRPC endpoints, when the proxy's configuration files have
 * changed.
 */
public final class ConfigurationReload {

	/** The prefix under which the settings from code are bound. */
	private static final String OF_CODE = "kafka-queue.defaults";

	private final ConfigurableEnvironment environment;

	private final EnvironmentVariables variables;

	private final KafkaQueueProperties properties;

	public ConfigurationReload(ConfigurableEnvironment environment) {
		this.environment = environment;
		this.variables = new EnvironmentVariables(environment);
		BindHandler handler = new NoUnboundElementsBindHandler(new IgnoreTopLevelConverterNotFoundBindHandler(),
				new UnboundElementsSourceFilter());
		try {
			this.properties = Binder.get(environment)
				.bindOrCreate("kafka-queue", Bindable.of(KafkaQueueProperties.class),
						new LenientValueBinding().apply(this.variables.apply(handler)));
		}
		catch (BindException ex) {
			throw explain(ex);
		}
	}

	/**
	 * Binds the settings that code has given a queue, by the rules of the properties.
	 * @param id id of the queue
	 * @param settings values by their keys below the prefix of a queue
	 * @return the settings; those that are not set are null
	 */
	public static QueueProperties bindQueue(String id, Map<String, Object> settings) {
		Map<String, Object> properties = new LinkedHashMap<>();
		settings.forEach((key, value) -> properties.put(OF_CODE + "." + key, textOf(value)));
		try {
			QueueProperties bound = new Binder(Objects.requireNonNull(ConfigurationPropertySource
				.from(new MapPropertySource("QueueRegistry.put for queue " + id, properties)))).bindOrCreate(OF_CODE,
						Bindable.of(QueueProperties.class),
						new LenientValueBinding().apply(new NoUnboundElementsBindHandler(BindHandler.DEFAULT)));
			if (bound.push() != null || bound.batch() != null) {
				throw new QueueConfigurationException(
						"Queue '" + id + "' has settings for push or batch, but its handler takes single records.",
						"Remove them.");
			}
			return bound;
		}
		catch (BindException ex) {
			QueueConfigurationException explained = explain(ex);
			throw new QueueConfigurationException(
					"Queue '" + id + "': " + explained.getDescription().replace(OF_CODE + ".", ""),
					explained.getAction().replace(OF_CODE + ".", ""));
		}
	}

	/** The text that stands for a value in a properties file. */
	private static String textOf(Object value) {
		if (value instanceof Collection<?> values) {
			return values.stream().map(ConfigurationReload::textOf).collect(Collectors.joining(","));
		}
		return (value instanceof Class<?> type) ? type.getName() : SettingKey.text(value);
	}

	private static QueueConfigurationException explain(BindException error) {
		if (error.getCause() instanceof QueueConfigurationException explained) {
			return explained;
		}
		FailureAnalysis unknown = new UnknownQueuePropertyFailureAnalyzer().analyze(error);
		if (unknown != null) {
			return new QueueConfigurationException(unknown.getDescription(), Objects.toString(unknown.getAction(), ""));
		}
		ConfigurationProperty property = error.getProperty();
		Object[] choices = error.getTarget().getType().toClass().getEnumConstants();
		return new QueueConfigurationException(
				error.getName()
						+ ((property != null) ? " is '" + property.getValue() + "' (" + property.getOrigin() + ")"
								: " is wrong")
						+ ": " + NestedExceptionUtils.getMostSpecificCause(error).getMessage() + ".",
				(choices != null) ? "Use one of " + Arrays.toString(choices).toLowerCase(Locale.ROOT) + "."
						: "Correct the value.");
	}

	public PushConfiguration configuration() {
		return new PushConfiguration(this.properties, this.environment, this.variables);
	}

	/**
	 * Returns the source of the new queue settings, and rejects wrong keys and settings
	 * of queues that do not exist.
	 * @param ids ids of all queues after the change
	 * @param loader loads the exception classes that settings name
	 * @return the settings of each queue
	 */
	public QueueSettingsSource settings(Collection<String> ids, @Nullable ClassLoader loader) {
		new WrongKeys(this.environment, this.variables, () -> new ApplicationKeys(this.environment)).refuse(ids);
		new UnknownQueues(this.properties, this.variables, this.environment).refuse(ids);
		return new QueueSettingsResolver(this.properties, this.environment, UnaryOperator.identity(), loader,
				() -> Integer.MAX_VALUE, () -> ids);
	}

}
