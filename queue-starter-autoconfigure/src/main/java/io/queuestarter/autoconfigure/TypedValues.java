package io.queuestarter.autoconfigure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.unit.DataSize;

/**
 * Warns of durations and sizes without a unit. Spring Boot reads them as milliseconds and
 * bytes, which is rarely what was meant. Takes an empty value, such as that of
 * <code>${TIMEOUT:}</code>, for an unset one.
 */
final class TypedValues implements ConfigurationPropertiesBindHandlerAdvisor {

	private static final Logger LOGGER = LoggerFactory.getLogger(TypedValues.class);

	private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("kafka-queue");

	static void checkUnit(String place, String text, Object value) {
		if (!text.matches("\\+?0*[1-9]\\d*")) {
			return;
		}
		if (value instanceof Duration duration) {
			LOGGER.warn("{} is {} without a unit, and is read as {} milliseconds; add a unit, such as {}ms, {}s or {}d",
					place, text, duration.toMillis(), text, text, text);
		}
		else if (value instanceof DataSize size) {
			LOGGER.warn("{} is {} without a unit, and is read as {} bytes; add a unit, such as {}B, {}KB or {}MB",
					place, text, size.toBytes(), text, text, text);
		}
	}

	@Override
	public BindHandler apply(BindHandler handler) {
		return new AbstractBindHandler(handler) {

			@Override
			public @Nullable Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Object result) {
				ConfigurationProperty property = context.getConfigurationProperty();
				if (PREFIX.isAncestorOf(name) && property != null
						&& (result instanceof Duration || result instanceof DataSize)) {
					checkUnit(name + " (" + property.getOrigin() + ")", text(property, context), result);
				}
				return super.onSuccess(name, target, context, result);
			}

			@Override
			public void onFinish(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					@Nullable Object result) throws Exception {
				ConfigurationProperty property = context.getConfigurationProperty();
				if (result == null && PREFIX.isAncestorOf(name) && property != null
						&& property.getName().equals(name)) {
					// Otherwise Spring Boot reports the key as unknown.
					super.onSuccess(name, target, context, "");
				}
				super.onFinish(name, target, context, result);
			}

		};
	}

	/** Binding the key as text resolves its placeholders. */
	private static String text(ConfigurationProperty property, BindContext context) {
		return context.getBinder()
			.bind(property.getName(), Bindable.of(String.class), BindHandler.DEFAULT)
			.orElse("")
			.strip();
	}

}
