package io.queuestarter.internal.autoconfigure.beans;

import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Chooses the {@code isolation.level} of queues: {@code read_committed}, unless the
 * application sets a level. Spring Boot always gives the consumer factory a level, by
 * default {@code read_uncommitted}. So this class must find out whether the factory's
 * level is that default or the application's choice.
 */
final class QueueIsolation {

	private QueueIsolation() {
	}

	/**
	 * Returns the factory's level if the application has chosen it for consumers. A level
	 * in {@code spring.kafka.properties} is read separately, because in the factory
	 * Spring Boot's default has overwritten it.
	 */
	static String of(Map<String, Object> consumer, Environment environment) {
		Binder binder = Binder.get(environment);
		Object level = consumer.get(ConsumerConfig.ISOLATION_LEVEL_CONFIG);
		if (level != null
				&& (isSetInCode(level) || binder.bind("spring.kafka.consumer.isolation-level", String.class).isBound()
						|| levelIn("spring.kafka.consumer.properties", binder).isPresent())) {
			return level.toString();
		}
		return levelIn("spring.kafka.properties", binder).orElseGet(IsolationLevel.READ_COMMITTED::toString);
	}

	private static Optional<String> levelIn(String map, Binder binder) {
		return Optional.ofNullable(binder.bind(map, Bindable.mapOf(String.class, String.class))
			.orElseGet(Map::of)
			.get(ConsumerConfig.ISOLATION_LEVEL_CONFIG));
	}

	/**
	 * Whether a level is something other than Spring Boot's default. The strings are
	 * compared by reference on purpose: Spring Boot computes its "read_uncommitted", so
	 * that is never the same object as a literal or Kafka's constant. If the application
	 * computes that text as well, it gets the safer {@code read_committed}.
	 */
	@SuppressWarnings("ReferenceEquality")
	private static boolean isSetInCode(Object level) {
		Object literal = "read_uncommitted";
		return level == literal || level == ConsumerConfig.DEFAULT_ISOLATION_LEVEL || !level.equals(literal);
	}

}
