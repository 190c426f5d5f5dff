package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.beans.BeanUtils;

import io.queuestarter.internal.spring.listener.consumer.CustomConsumerFactory;

/**
 * The consumer properties that a custom consumer factory sets in its code, and so does
 * not report. They are found with a test consumer, before a {@code @KafkaListener} with
 * that factory runs as a queue.
 *
 * @param added the properties that the queue must know, such as credentials or {@code
 * auto.offset.reset}
 * @param warnings what the queue cannot apply
 * @param obstacles why a queue cannot use the factory
 */
record FactoryProperties(Map<String, String> added, List<String> warnings, List<String> obstacles) {

	static final FactoryProperties NONE = new FactoryProperties(Map.of(), List.of(), List.of());

	private static final Set<String> PER_CONSUMER_PROPERTIES = Set.of(ConsumerConfig.CLIENT_ID_CONFIG,
			ConsumerConfig.GROUP_ID_CONFIG, ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
			ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG);

	static FactoryProperties of(PlainListener plain) {
		if (!CustomConsumerFactory.isCustom(plain.consumers())) {
			return NONE;
		}
		CustomConsumerFactory factory = new CustomConsumerFactory(plain.consumers());
		Optional<Map<String, Object>> actual;
		try {
			actual = factory.probe(plain.group(), plain.overrides());
		}
		catch (RuntimeException ex) {
			return new FactoryProperties(Map.of(), List.of("The consumer factory " + factory.name()
					+ " could not create a consumer yet (" + ex
					+ "). If its code sets credentials or auto.offset.reset, add them to the factory's properties."),
					List.of());
		}
		return actual.map((all) -> compare(all, plain)).orElseGet(() -> ofFixedDeserializers(factory, plain));
	}

	/**
	 * For a factory that ignores the deserializers in the properties. That is no obstacle
	 * if it reads bytes anyway. Nor is it if the factory reports its deserializer
	 * instances, because the queue then uses a copy of the factory, and warns of that
	 * itself.
	 */
	private static FactoryProperties ofFixedDeserializers(CustomConsumerFactory factory, PlainListener plain) {
		boolean areOfBytes = Stream
			.of(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG)
			.map(plain::property)
			.allMatch(ByteArrayDeserializer.class.getName()::equals);
		return (areOfBytes || factory.hasDeserializerInstances()) ? NONE
				: new FactoryProperties(Map.of(), List.of(), List.of("Its consumer factory " + factory.name()
						+ " insists on its own deserializers, but a queue fetches bytes."));
	}

	private static FactoryProperties compare(Map<String, Object> actual, PlainListener plain) {
		Map<String, String> added = new HashMap<>();
		actual.forEach((name, value) -> {
			boolean hasText = value instanceof Collection
					|| (value != null && BeanUtils.isSimpleValueType(value.getClass()));
			if (hasText && !PER_CONSUMER_PROPERTIES.contains(name)
					&& !PlainListener.text(value).strip().equals(plain.property(name))) {
				added.put(name, PlainListener.text(value));
			}
		});
		List<String> warnings = new ArrayList<>();
		if (added.remove(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG) != null) {
			warnings.add(
					"The interceptors that the code of its consumer factory adds get bytes. Put interceptor.classes into the factory's properties instead.");
		}
		Object group = actual.get(ConsumerConfig.GROUP_ID_CONFIG);
		if (!plain.group().equals(group)) {
			warnings.add(AdoptionReport.groupMismatch(String.valueOf(group), plain.group()));
		}
		return new FactoryProperties(added, warnings, List.of());
	}

}
