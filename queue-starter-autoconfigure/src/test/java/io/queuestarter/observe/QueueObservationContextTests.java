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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
			assertThat(own.getHighCardinalityKeyValues()).isEqualTo(expected.getHighCardinalityKeyValues());
			assertThat(own.getHighCardinalityKeyValue(key)).isEqualTo(expected.getHighCardinalityKeyValue(key));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "LowCardinality", "HighCardinality" })
	void micrometerHasNoOtherWayToTheTags(String kind) {
		assertThat(Observation.Context.class.getMethods()).extracting(Method::getName)
			.filteredOn((name) -> name.contains(kind))
			.map((name) -> name.replace(kind, ""))
			.containsExactlyInAnyOrder("addKeyValue", "addKeyValues", "removeKeyValue", "removeKeyValues",
					"getKeyValue", "getKeyValues");
	}

	private Consumer<Observation.Context> change() {
		KeyValue first = tag();
		KeyValue second = tag();
		return switch (this.random.nextInt(10)) {
			case 0 -> (context) -> context.addLowCardinalityKeyValue(first);
			case 1 -> (context) -> context.removeLowCardinalityKeyValue(first.getKey());
			case 2 -> (context) -> context.removeLowCardinalityKeyValues(first.getKey(), second.getKey());
			case 3 -> (context) -> context.addHighCardinalityKeyValue(first);
			case 4 -> (context) -> context.removeHighCardinalityKeyValue(first.getKey());
			case 5 -> (context) -> context.removeHighCardinalityKeyValues(first.getKey(), second.getKey());
			case 6, 7 -> (context) -> context.addHighCardinalityKeyValues(KeyValues.of(first, second));
			default -> (context) -> context.addLowCardinalityKeyValues(KeyValues.of(first, second));
		};
	}

	private KeyValue tag() {
		return KeyValue.of("key" + this.random.nextInt(8), "value" + this.random.nextInt(100));
	}

}
