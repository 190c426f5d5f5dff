package io.queuestarter.internal.autoconfigure.settings;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.util.unit.DataSize;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.names.Quotes;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.setting.QueueProperties;

/**
 * Hooks into Spring Boot's binding of the {@code kafka-queue} properties, to handle
 * values as people write them.
 * <ul>
 * <li>It checks all {@link WrittenNumbers}, and their units.</li>
 * <li>It accepts units such as {@code 5 min}, {@code 10mb} and {@code 1MB/s}.</li>
 * <li>It explains a value that stands in the place of a group of settings.</li>
 * <li>It refuses a list in the place of anything else.</li>
 * <li>It accepts {@code dlq: name} for {@code dlq.topic: name}.</li>
 * <li>It removes quotes around a list and its elements.</li>
 * <li>It takes an empty value, such as that of <code>${TIMEOUT:}</code>, for an unset
 * one.</li>
 * </ul>
 */
public final class LenientValueBinding implements ConfigurationPropertiesBindHandlerAdvisor {

	/** Environment variables have a check of their own. */
	private static final UnboundElementsSourceFilter FROM_FILES = new UnboundElementsSourceFilter();

	/** Parses a text that Spring Boot has refused. Returns null if that fails, too. */
	private static @Nullable Object parseLeniently(ConfigurationPropertyName name, String text, Class<?> type) {
		if (type == QueueProperties.Dlq.class) {
			// As in the annotation, a plain value for 'dlq' is the name of the topic.
			return text.isEmpty() ? null
					: new Binder(new MapConfigurationPropertySource(Map.of("dlq.topic", text))).bind("dlq", type)
						.orElse(null);
		}
		String amount = WrittenNumbers.isPerSecond(name) ? text.replaceFirst("(?i)(/|\\sper\\s)\\s*(s|sec|second)$", "")
				: text;
		return ValueParser.tryParse(amount, type).orElse(null);
	}

	/** Refuses a value for a key that only has other keys below it. */
	private static void refuseValueOfGroup(ConfigurationPropertyName name, Class<?> type, BindContext context) {
		List<String> keys = type.isRecord() ? SettingKey.allOf(type).stream().map(SettingKey::name).toList()
				: List.of("<name>");
		// A setting may stand in the place of a queue's id or a lane's name.
		boolean isNamed = type == QueueProperties.class || type == QueueProperties.Lane.class;
		for (ConfigurationPropertySource source : context.getSources()) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property != null) {
				throw new QueueConfigurationException(
						name + " (" + property.getOrigin() + ") is " + property.getValue()
								+ ", but it is a group of settings.",
						"Set a key below it, such as " + name + "." + keys.getFirst() + "."
								+ (isNamed ? KeySuggestion.forKey(name)
										: (keys.size() > 1) ? " It has: " + String.join(", ", keys) + "." : ""));
			}
		}
	}

	/**
	 * Refuses keys with an index below a setting that is no list, which Spring Boot would
	 * ignore. YAML makes one of a list, and of the 500 in <code>{records: 1,500}</code>.
	 * @param types the types of the settings that were bound
	 */
	private static void refuseStrayIndexes(Map<ConfigurationPropertyName, Class<?>> types, BindContext context) {
		for (ConfigurationPropertySource source : context.getSources()) {
			if (source instanceof IterableConfigurationPropertySource keys && FROM_FILES.apply(source)) {
				keys.stream()
					.filter(VariableNames.ROOT::isAncestorOf)
					.map(keys::getConfigurationProperty)
					.filter(Objects::nonNull)
					.forEach((property) -> refuseStrayIndex(property, types));
			}
		}
	}

	private static void refuseStrayIndex(ConfigurationProperty property,
			Map<ConfigurationPropertyName, Class<?>> types) {
		ConfigurationPropertyName name = property.getName();
		boolean isEmpty = property.getValue().toString().isEmpty();
		for (int index = 1; index < name.getNumberOfElements(); index++) {
			boolean isIndex = name.isNumericIndex(index) || (isEmpty && name.chop(index + 1).isLastElementIndexed()
					&& Character.isDigit(name.getElement(index, ConfigurationPropertyName.Form.ORIGINAL).charAt(0)));
			Class<?> type = isIndex ? types.get(name.chop(index)) : null;
			if (type != null && !Collection.class.isAssignableFrom(type) && (type != Map.class || isEmpty)) {
				throw new QueueConfigurationException(
						name + " is set to '" + property.getValue() + "' (" + property.getOrigin() + "), but "
								+ name.chop(index) + " is no list.",
						isEmpty ? "Within braces, a comma ends a value, so write a number such as 1500 without one."
								: "Write it without brackets or a leading dash.");
			}
		}
	}

	@Override
	public BindHandler apply(BindHandler handler) {
		WrittenNumbers numbers = new WrittenNumbers();
		Map<ConfigurationPropertyName, Class<?>> types = new HashMap<>();
		return new AbstractBindHandler(handler) {

			@Override
			public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target,
					BindContext context) {
				if (VariableNames.ROOT.isAncestorOf(name)) {
					types.put(name, target.getType().toClass());
				}
				return super.onStart(name, target, context);
			}

			@Override
			public @Nullable Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Object result) {
				ConfigurationProperty property = ourProperty(name, context);
				if (property != null) {
					numbers.check(property, target.getType().toClass());
					if (result instanceof Duration || result instanceof DataSize) {
						WrittenNumbers.checkUnit(name + " (" + property.getOrigin() + ")", text(name, context), result);
					}
					if (WrittenNumbers.isRate(property)) {
						String rate = numbers.rateText(property, result.toString());
						return (rate != null) ? super.onSuccess(name, target, context, rate) : null;
					}
				}
				if (VariableNames.ROOT.isAncestorOf(name) && result instanceof List<?> list
						&& list.stream().allMatch(String.class::isInstance)) {
					return super.onSuccess(name, target, context,
							Quotes.stripEach(list.stream().map(String.class::cast).toList()));
				}
				return super.onSuccess(name, target, context, result);
			}

			@Override
			public @Nullable Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					Exception error) throws Exception {
				if (error instanceof QueueConfigurationException) {
					throw error;
				}
				Class<?> type = target.getType().toClass();
				boolean hasLenientForm = type == Duration.class || type == DataSize.class
						|| type == QueueProperties.Dlq.class || WrittenNumbers.isPerSecond(name);
				Object value = (hasLenientForm && VariableNames.ROOT.isAncestorOf(name))
						? parseLeniently(name, text(name, context), type) : null;
				if (value != null) {
					return onSuccess(name, target, context, value);
				}
				if (error instanceof ConverterNotFoundException && VariableNames.ROOT.isAncestorOf(name)
						&& (type.isRecord() || type == Map.class)) {
					refuseValueOfGroup(name, type, context);
				}
				ConfigurationProperty property = ourProperty(name, context);
				if (property != null) {
					numbers.check(property, type);
					WrittenNumbers.explain(property, text(name, context), type);
				}
				return super.onFailure(name, target, context, error);
			}

			@Override
			public void onFinish(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
					@Nullable Object result) throws Exception {
				if (context.getDepth() == 0 && !types.isEmpty()) {
					refuseStrayIndexes(types, context);
				}
				if (result == null && ourProperty(name, context) != null) {
					// Mark a key with an empty value as bound, or Spring Boot would
					// report it as unknown.
					super.onSuccess(name, target, context, "");
				}
				super.onFinish(name, target, context, result);
			}

		};
	}

	/** The property that gives one of our keys its value; null for any other name. */
	private static @Nullable ConfigurationProperty ourProperty(ConfigurationPropertyName name, BindContext context) {
		ConfigurationProperty property = context.getConfigurationProperty();
		return (VariableNames.ROOT.isAncestorOf(name) && property != null && property.getName().equals(name)) ? property
				: null;
	}

	/**
	 * Returns the text of a key. It uses the binder, because that resolves placeholders.
	 */
	private static String text(ConfigurationPropertyName name, BindContext context) {
		return context.getBinder().bind(name, Bindable.of(String.class), BindHandler.DEFAULT).orElse("").strip();
	}

}
