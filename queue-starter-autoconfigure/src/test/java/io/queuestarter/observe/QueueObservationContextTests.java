package io.queuestarter.observe;

import java.lang.reflect.Method;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link QueueObservationContext}.
 */
class QueueObservationContextTests {

	private final Random random = new Random(1);

	@Test
	void tagsBehaveAsInMicrometersOwnContext() {
		Observation.Context own = new QueueObservationContext("billing", "group", mock(QueueContext.class),
				new ConsumerRecord<>("trips", 0, 0, new byte[0], new byte[0]));
		Observation.Context expected = new Observation.Context();

		for (int step = 0; step < 500; step++) {
			Stream.of(own, expected).forEach(change());

			String key = tag().getKey();
			assertThat(own.getAllKeyValues()).containsExactlyElementsOf(expected.getAllKeyValues());
			assertThat(own.getLowCardinalityKeyValue(key)).isEqualTo(expected.getLowCardinalityKeyValue(key));
		}
	}

	@Test
	void micrometerHasNoOtherWayToTheTags() {
		assertThat(Observation.Context.class.getMethods()).extracting(Method::getName)
			.filteredOn((name) -> name.contains("LowCardinality"))
			.containsExactlyInAnyOrder("addLowCardinalityKeyValue", "addLowCardinalityKeyValues",
					"removeLowCardinalityKeyValue", "removeLowCardinalityKeyValues", "getLowCardinalityKeyValue",
					"getLowCardinalityKeyValues");
	}

	private Consumer<Observation.Context> change() {
		KeyValue first = tag();
		KeyValue second = tag();
		return switch (this.random.nextInt(5)) {
			case 0 -> (context) -> context.addLowCardinalityKeyValue(first);
			case 1 -> (context) -> context.removeLowCardinalityKeyValue(first.getKey());
			case 2 -> (context) -> context.removeLowCardinalityKeyValues(first.getKey(), second.getKey());
			default -> (context) -> context.addLowCardinalityKeyValues(KeyValues.of(first, second));
		};
	}

	private KeyValue tag() {
		return KeyValue.of("key" + this.random.nextInt(8), "value" + this.random.nextInt(100));
	}

}
