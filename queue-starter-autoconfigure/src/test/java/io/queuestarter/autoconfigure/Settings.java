package io.queuestarter.autoconfigure;

import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.autoconfigure.settings.QueueSettingsResolver;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Resolves the settings of a queue as an application does, without starting one.
 */
public final class Settings {

	/** Id of the queue. */
	public static final String ID = "billing";

	private Settings() {
	}

	/** Resolves keys such as {@code dispatch.max-in-flight}. */
	public static QueueSettings of(Map<String, ?> keys, boolean takesBatch) {
		Map<String, Object> values = new LinkedHashMap<>();
		keys.forEach((key, value) -> values.put("kafka-queue.listeners." + ID + "." + key, value.toString()));
		KafkaQueueProperties properties = new Binder(new MapConfigurationPropertySource(values))
			.bindOrCreate("kafka-queue", KafkaQueueProperties.class);
		Method method = ReflectionUtils.findMethod(Handlers.class, "handle", takesBatch ? List.class : String.class);
		StandardEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().addFirst(new MapPropertySource("test", values));
		return new QueueSettingsResolver(properties, environment, UnaryOperator.identity(), null,
				() -> Integer.MAX_VALUE, List::of)
			.settingsOf(new QueueDefinition(ID, method.getAnnotation(QueueListener.class), method));
	}

	interface Handlers {

		@QueueListener(topics = "trips")
		void handle(String trip);

		@QueueListener(topics = "trips")
		void handle(List<String> trips);

	}

}
