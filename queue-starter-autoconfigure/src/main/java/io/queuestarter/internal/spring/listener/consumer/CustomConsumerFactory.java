package io.queuestarter.internal.spring.listener.consumer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Inspects a consumer factory whose class the application has written. Its code may set
 * properties that {@code getConfigurationProperties()} does not report. To learn them, a
 * test consumer is created with a deserializer that records its configuration.
 * <em>Thread-safe.</em>
 *
 * @param factory the factory, or its proxy
 */
public record CustomConsumerFactory(ConsumerFactory<?, ?> factory) {

	/** The properties that the key's and the value's deserializer got on this thread. */
	private static final ThreadLocal<List<Map<String, Object>>> PROBED = ThreadLocal.withInitial(ArrayList::new);

	public static boolean isCustom(ConsumerFactory<?, ?> factory) {
		return PrivateField.targetOf(factory).getClass() != DefaultKafkaConsumerFactory.class;
	}

	public String name() {
		return PrivateField.targetOf(this.factory).getClass().getName();
	}

	public boolean hasDeserializerInstances() {
		return this.factory.getKeyDeserializer() != null || this.factory.getValueDeserializer() != null;
	}

	/**
	 * Creates and closes a consumer that never polls, to learn its properties.
	 * @return the properties without the deserializers; empty if the factory insists on
	 * its own deserializers
	 */
	public Optional<Map<String, Object>> probe(String group, Properties listener) {
		// Only the deserializer instances of a DefaultKafkaConsumerFactory can be
		// hidden.
		if (!(PrivateField.targetOf(this.factory) instanceof DefaultKafkaConsumerFactory)
				&& hasDeserializerInstances()) {
			return Optional.empty();
		}
		Properties properties = new Properties();
		properties.putAll(listener);
		properties.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ProbingDeserializer.class.getName());
		properties.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ProbingDeserializer.class.getName());
		properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
		try {
			Consumer<?, ?> consumer = withPropertiesFirst(properties,
					() -> this.factory.createConsumer(group, "", "-probe", properties));
			// A test's factory may return the same MockConsumer each time, so it must
			// stay open.
			if (!(consumer instanceof MockConsumer)) {
				consumer.close();
			}
			return (PROBED.get().size() >= 2) ? Optional.of(PROBED.get().get(0)) : Optional.empty();
		}
		finally {
			PROBED.remove();
		}
	}

	/**
	 * Creates a consumer while the factory's deserializer instances and supplier of
	 * bootstrap servers are hidden, so that the properties apply. Only the calling thread
	 * sees that change, and the factory is restored afterwards.
	 */
	@SuppressWarnings({ "unchecked", "rawtypes" })
	<T> T withPropertiesFirst(Properties properties, Supplier<T> creation) {
		if (!(PrivateField.targetOf(this.factory) instanceof DefaultKafkaConsumerFactory target)) {
			return creation.get();
		}
		synchronized (target) {
			Deque<Runnable> undo = new ArrayDeque<>();
			try {
				hide(PrivateField.KEY_DESERIALIZERS.of(target), target::setKeyDeserializerSupplier, undo);
				hide(PrivateField.VALUE_DESERIALIZERS.of(target), target::setValueDeserializerSupplier, undo);
				if (properties.containsKey(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG)) {
					hide(PrivateField.SERVERS_SUPPLIER.of(target), target::setBootstrapServersSupplier, undo);
				}
				return creation.get();
			}
			finally {
				undo.forEach(Runnable::run);
			}
		}
	}

	@SuppressWarnings("rawtypes")
	private static void hide(@Nullable Object value, java.util.function.Consumer<Supplier> setter,
			Deque<Runnable> undo) {
		if (value instanceof Supplier<?> original) {
			Thread caller = Thread.currentThread();
			Supplier<@Nullable Object> hidden = () -> Thread.currentThread().equals(caller) ? null : original.get();
			setter.accept(hidden);
			undo.push(() -> setter.accept(original));
		}
	}

	/**
	 * Records the properties of the consumer, which creates this class by name and
	 * configures it.
	 */
	public static final class ProbingDeserializer extends ByteArrayDeserializer {

		@Override
		public void configure(Map<String, ?> properties, boolean isKey) {
			Map<String, Object> seen = new HashMap<>(properties);
			seen.remove(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG);
			seen.remove(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG);
			PROBED.get().add(seen);
		}

	}

}
