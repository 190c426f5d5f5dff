package io.queuestarter.internal.spring.listener.consumer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Makes the application's consumer factory create the {@code byte[]} consumers of a
 * queue. Passing properties is not always enough, because a factory's deserializer
 * instances and its supplier of bootstrap servers override them, and so may the code of a
 * subclass.
 * <p>
 * If a standard factory would override the properties, a copy of the factory is used. A
 * custom factory is probed instead: it creates one test consumer, which reveals the
 * properties that its code sets. The custom factory of an adopted {@code @KafkaListener}
 * is always probed. <em>Thread-safe.</em>
 */
final class ByteConsumers {

	private static final Logger LOGGER = LoggerFactory.getLogger(ByteConsumers.class);

	private final ConsumerFactory<byte[], byte[]> factory;

	private final Queue queue;

	private final boolean suppliesServers;

	private final BooleanSupplier hasDeserializerInstances;

	/** How a custom factory creates consumers; null until it has been probed. */
	@GuardedBy("this")
	private @Nullable ConsumerCreator chosen;

	/** The factory's properties at that time. New credentials need another probe. */
	@GuardedBy("this")
	private Map<String, Object> probedProperties = Map.of();

	@SuppressWarnings("unchecked")
	ByteConsumers(ConsumerFactory<?, ?> factory, Queue queue, BooleanSupplier hasDeserializerInstances) {
		this.factory = (ConsumerFactory<byte[], byte[]>) factory;
		this.queue = queue;
		this.hasDeserializerInstances = hasDeserializerInstances;
		this.suppliesServers = PrivateField.targetOf(factory) instanceof DefaultKafkaConsumerFactory
				&& PrivateField.SERVERS_SUPPLIER.of(factory) != null;
	}

	Consumer<byte[], byte[]> create(@Nullable String group, @Nullable String prefix, @Nullable String suffix,
			Properties properties) {
		boolean isProbed = CustomConsumerFactory.isCustom(this.factory)
				&& (isAdopted() || factoryOverrides(properties));
		return (isProbed ? ofCustom(properties) : ofStandard(properties)).create(group, prefix, suffix, properties);
	}

	/**
	 * Adds the properties that the code of a custom factory sets, as far as a probe
	 * reveals them.
	 */
	ConsumerSettings withPropertiesOfCode(ConsumerSettings declared) {
		if (!CustomConsumerFactory.isCustom(this.factory)) {
			return declared;
		}
		try {
			return new CustomConsumerFactory(this.factory).probe(this.queue.group(), declared.listener())
				.map((actual) -> new ConsumerSettings(actual, new Properties()))
				.orElse(declared);
		}
		catch (RuntimeException ex) {
			LOGGER.debug("The probe for queue '{}' failed; its consumer reports that, if it fails too", this.queue.id(),
					ex);
			return declared;
		}
	}

	private boolean isAdopted() {
		return this.queue.settings().adopted() != null;
	}

	/**
	 * Whether the factory would ignore some of these properties, because it has
	 * deserializer instances, or supplies the servers although the queue names its own.
	 */
	private boolean factoryOverrides(Properties properties) {
		return this.hasDeserializerInstances.getAsBoolean()
				|| (this.suppliesServers && properties.containsKey(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG));
	}

	/**
	 * Uses the factory, or a copy without its overrides. Each consumer gets a new copy,
	 * because the application may change the properties of its factory.
	 */
	private ConsumerCreator ofStandard(Properties properties) {
		return factoryOverrides(properties) ? (group, prefix, suffix,
				own) -> copy(this.factory.getConfigurationProperties()).createConsumer(group, prefix, suffix, own)
				: this.factory::createConsumer;
	}

	private synchronized ConsumerCreator ofCustom(Properties properties) {
		Map<String, Object> current = new HashMap<>(this.factory.getConfigurationProperties());
		if (this.chosen == null || !current.equals(this.probedProperties)) {
			CustomConsumerFactory custom = new CustomConsumerFactory(this.factory);
			try {
				this.chosen = custom.probe(this.queue.group(), properties)
					.map((actual) -> ofProbed(custom, properties, actual))
					.orElseGet(() -> withoutProbe(custom, properties, "insists on its own deserializers"));
				this.probedProperties = current;
			}
			catch (RuntimeException ex) {
				// The next consumer probes again, because the failure may be temporary.
				if (this.chosen == null) {
					return withoutProbe(custom, properties, "failed to create a consumer of bytes: " + ex);
				}
				LOGGER.warn(
						"The consumer factory of queue '{}' has new properties, but failed to create a consumer; the queue uses the earlier properties: {}",
						this.queue.id(), ex.toString());
			}
		}
		return this.chosen;
	}

	private ConsumerCreator withoutProbe(CustomConsumerFactory custom, Properties properties, String why) {
		if (factoryOverrides(properties)) {
			LOGGER.warn(
					"Queue '{}' does not run the code of the consumer factory {}, which {}. If that code sets isolation.level or another property, add it to the factory's properties",
					this.queue.id(), custom.name(), why);
		}
		return ofStandard(properties);
	}

	/**
	 * Uses the custom factory, unless its code overrides auto-commit, the offset reset or
	 * the group, which the queue must set itself. In that case, a standard factory gets
	 * the probed properties, without the test consumer's ids. An adopted listener always
	 * stays in the group that the factory's code sets.
	 * @param asked the properties that the test consumer was given
	 * @param actual the properties that it really had
	 */
	private ConsumerCreator ofProbed(CustomConsumerFactory custom, Properties asked, Map<String, Object> actual) {
		List<String> overridden = Stream
			.of(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, ConsumerConfig.AUTO_OFFSET_RESET_CONFIG)
			.filter((name) -> asked.containsKey(name)
					&& !asked.getProperty(name).equals(String.valueOf(actual.get(name))))
			.collect(Collectors.toCollection(ArrayList::new));
		String actualGroup = String.valueOf(actual.get(ConsumerConfig.GROUP_ID_CONFIG));
		if (!isAdopted() && !actualGroup.equals(this.queue.group())) {
			overridden.add(ConsumerConfig.GROUP_ID_CONFIG);
		}
		if (overridden.isEmpty()) {
			return (group, prefix, suffix, own) -> custom.withPropertiesFirst(own,
					() -> this.factory.createConsumer(group, prefix, suffix, own));
		}
		LOGGER.warn(
				"The code of the consumer factory {} overrides {}, which queue '{}' must set itself. So the queue takes the other properties from it once, and creates its consumers without it",
				custom.name(), overridden, this.queue.id());
		Map<String, Object> others = new HashMap<>(actual);
		Stream.of(ConsumerConfig.CLIENT_ID_CONFIG, ConsumerConfig.GROUP_INSTANCE_ID_CONFIG)
			.forEach((name) -> others.compute(name,
					(same, ofProbe) -> this.factory.getConfigurationProperties().get(name)));
		return (group, prefix, suffix, own) -> copy(others).createConsumer(isAdopted() ? actualGroup : group, prefix,
				suffix, own);
	}

	private ConsumerFactory<byte[], byte[]> copy(Map<String, Object> properties) {
		DefaultKafkaConsumerFactory<byte[], byte[]> copy = new DefaultKafkaConsumerFactory<>(properties);
		this.factory.getListeners().forEach(copy::addListener);
		this.factory.getPostProcessors().forEach(copy::addPostProcessor);
		return copy;
	}

	private interface ConsumerCreator {

		Consumer<byte[], byte[]> create(@Nullable String group, @Nullable String prefix, @Nullable String suffix,
				Properties properties);

	}

}
