package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.PropertyAccessor;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Finds container settings that a newer Spring Kafka has added, by comparing its setters
 * with a list of known names. A {@code @KafkaListener} that has changed such a setting
 * must not run as a queue, because the queue might silently ignore it.
 * <em>Thread-safe.</em>
 */
final class UnknownSettings {

	static final UnknownSettings OF_TABLE = new UnknownSettings(
			ContainerSettings.names(ContainerSettings.Treatment.values()));

	private static final Pattern SETTER = Pattern.compile("set[A-Z].*");

	/** The names that {@link ContainerSettings} has. */
	private final Collection<String> known;

	/** Each listener asks for the same three classes. */
	private final Map<Class<?>, List<String>> byType = new ConcurrentHashMap<>();

	UnknownSettings(Collection<String> known) {
		this.known = known;
	}

	/** The unknown settings for which a class has a setter. */
	List<String> of(Class<?> type) {
		return this.byType.computeIfAbsent(type, this::find);
	}

	private List<String> find(Class<?> type) {
		return Stream.of(type.getMethods())
			.map(Method::getName)
			.filter(SETTER.asMatchPredicate())
			.map((setter) -> StringUtils.uncapitalize(setter.substring("set".length())))
			.filter((name) -> !this.known.contains(name))
			.distinct()
			.sorted()
			.toList();
	}

	/**
	 * Warnings for the unknown settings that have neither a getter nor a field, so that a
	 * change cannot be detected.
	 */
	List<String> warnings() {
		return Stream
			.of(new ConcurrentKafkaListenerContainerFactory<>(), newContainer(), new ContainerProperties("unused"))
			.flatMap((owner) -> of(owner.getClass()).stream()
				.filter((name) -> !accessorOf(name, owner).isReadableProperty(name)))
			.map((name) -> "If it uses Spring Kafka's setting '" + name
					+ "', upgrade Queue Starter, because this version can neither read nor follow it.")
			.toList();
	}

	List<String> obstacles(PlainListener plain, ConcurrentMessageListenerContainer<?, ?> container) {
		return Stream
			.of(changed(PrivateField.targetOf(plain.registration().ownFactory()),
					ConcurrentKafkaListenerContainerFactory::new), changed(container, UnknownSettings::newContainer),
					changed(plain.properties(), () -> newContainer().getContainerProperties()))
			.flatMap(Function.identity())
			.distinct()
			.map((name) -> "Spring Kafka's setting '" + name
					+ "' is set, and this version of Queue Starter does not know it; upgrade Queue Starter.")
			.toList();
	}

	private static ConcurrentMessageListenerContainer<?, ?> newContainer() {
		return new ConcurrentMessageListenerContainer<>(new DefaultKafkaConsumerFactory<>(Map.of()),
				new ContainerProperties("unused"));
	}

	private Stream<String> changed(Object actual, Supplier<Object> defaults) {
		return of(defaults.get().getClass()).stream().filter((name) -> isChanged(name, actual, defaults));
	}

	private static boolean isChanged(String name, Object actual, Supplier<Object> defaults) {
		if (!accessorOf(name, defaults.get()).isReadableProperty(name)) {
			return false;
		}
		Object value = accessorOf(name, actual).getPropertyValue(name);
		Object standard = accessorOf(name, defaults.get()).getPropertyValue(name);
		if (value == null || standard == null
				|| Objects.deepEquals(standard, accessorOf(name, defaults.get()).getPropertyValue(name))) {
			return !Objects.deepEquals(value, standard);
		}
		// The default is a new object each time, so only the classes can be compared.
		return value.getClass() != standard.getClass();
	}

	private static PropertyAccessor accessorOf(String name, Object owner) {
		PropertyAccessor getters = new BeanWrapperImpl(owner);
		return getters.isReadableProperty(name) ? getters : new DirectFieldAccessor(owner);
	}

}
