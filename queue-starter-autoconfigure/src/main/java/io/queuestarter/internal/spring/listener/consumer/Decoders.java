package io.queuestarter.internal.spring.listener.consumer;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Creates, configures and closes the deserializers of one queue, as the application's
 * consumer factory would. The queue needs them because it fetches bytes and decodes them
 * on its worker threads.
 * <p>
 * If a deserializer is configured by its class, each lane gets its own pool of instances,
 * so that a hanging deserializer stops no other lane. If the application provides a
 * single instance, all lanes share it. <em>Thread-safe</em> once the queue has started.
 */
public final class Decoders implements AutoCloseable {

	private static final String KEY = "key";

	private final ConsumerFactory<?, ?> application;

	private final ConsumerSettings settings;

	/**
	 * As for a plain {@code @KafkaListener}, the factory's deserializer instance then
	 * takes precedence over the listener's property, and fields need their exact names.
	 */
	private final boolean isAdopted;

	private final boolean allowsTrailingText;

	private final Map<String, Parts> lanes = new ConcurrentHashMap<>();

	private final Set<Deserializer<?>> toClose = Collections
		.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

	/** Volatile; set before the queue starts. */
	private volatile boolean hasInstances;

	Decoders(ConsumerFactory<?, ?> application, ConsumerSettings settings, boolean isAdopted,
			boolean allowsTrailingText) {
		this.allowsTrailingText = allowsTrailingText;
		this.isAdopted = isAdopted;
		this.application = application;
		this.settings = settings;
	}

	/**
	 * The decoder of a lane.
	 * @param isBinary whether the handler takes binary payloads; a {@code
	 * StringDeserializer} would damage them, and is replaced
	 */
	public RecordDecoder of(String lane, boolean isBinary) {
		Parts parts = this.lanes.computeIfAbsent(lane,
				(same) -> new Parts(decoder(KEY, this.application.getKeyDeserializer()),
						decoder("value", this.application.getValueDeserializer())));
		return new RecordDecoder(parts.keys(),
				(isBinary && parts.values().uses(StringDeserializer.class))
						? PartDecoder.single("value", new ByteArrayDeserializer()) : parts.values(),
				this.allowsTrailingText, !this.isAdopted);
	}

	/**
	 * The decoder that shows records to operators. It is treated as one more lane, with a
	 * name that no real lane can have.
	 */
	public RecordDecoder ofOperators(boolean isBinary) {
		return of("", isBinary);
	}

	/** Whether the application's factory has deserializers that override properties. */
	boolean hasInstances() {
		return this.hasInstances;
	}

	/**
	 * Chooses the deserializer for keys or values. The factory's instance is used unless
	 * the listener's own property overrides it.
	 * @param part {@code key} or {@code value}
	 * @param instance the factory's deserializer instance, or {@code null}
	 */
	private PartDecoder decoder(String part, @Nullable Deserializer<?> instance) {
		String name = part + ".deserializer";
		Object configured = this.settings.get(name);
		if (instance != null) {
			this.hasInstances = true;
		}
		if (instance != null && (this.isAdopted || this.settings.listener().getProperty(name) == null)) {
			if (this.toClose.add(instance) && configuresInstances()) {
				instance.configure(this.settings.all(), part.equals(KEY));
			}
			return PartDecoder.single(part, instance);
		}
		if (configured instanceof Deserializer<?> deserializer) {
			return PartDecoder.single(part, deserializer);
		}
		if (configured == null) {
			throw new IllegalStateException("'" + name + "' must be set");
		}
		return PartDecoder.pooled(part, () -> {
			Deserializer<?> deserializer = newInstance(name, configured);
			this.toClose.add(deserializer);
			deserializer.configure(this.settings.all(), part.equals(KEY));
			return deserializer;
		});
	}

	private boolean configuresInstances() {
		return !(PrivateField.targetOf(this.application) instanceof DefaultKafkaConsumerFactory)
				|| !Boolean.FALSE.equals(PrivateField.CONFIGURES_DESERIALIZERS.of(this.application));
	}

	private static Deserializer<?> newInstance(String name, Object configured) {
		try {
			Object created = (configured instanceof Class<?> type) ? Utils.newInstance(type)
					: Utils.newInstance(configured.toString().strip(), Deserializer.class);
			return (Deserializer<?>) created;
		}
		catch (ClassNotFoundException | ClassCastException ex) {
			throw new IllegalStateException("'" + name + "' is not a deserializer: " + configured, ex);
		}
	}

	@Override
	public void close() {
		List.copyOf(this.toClose).forEach((deserializer) -> Utils.closeQuietly(deserializer, "deserializer"));
		this.toClose.clear();
	}

	private record Parts(PartDecoder keys, PartDecoder values) {
	}

}
