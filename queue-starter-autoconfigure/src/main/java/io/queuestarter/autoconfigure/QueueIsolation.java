package io.queuestarter.autoconfigure;

import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Chooses the {@code isolation.level} of queues: {@code read_committed}, unless the
 * application sets one. Spring Boot always gives the consumer factory a level, so its
 * presence there does not show that.
 */
final class QueueIsolation {

	private QueueIsolation() {
	}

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
	 * Spring Boot computes its default, so that is never the same object as a literal.
	 * Code that computes {@code read_uncommitted} as well gets the safer level.
	 */
	@SuppressWarnings("ReferenceEquality")
	private static boolean isSetInCode(Object level) {
		Object literal = "read_uncommitted";
		return level == literal || level == ConsumerConfig.DEFAULT_ISOLATION_LEVEL || !level.equals(literal);
	}

}
