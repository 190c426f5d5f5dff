package io.queuestarter.actuate.guard;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.actuate.answer.Problem;
import io.queuestarter.internal.engine.delivery.WaitReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares the writer with Jackson.
 */
class JsonTextTests {

	private final JsonMapper mapper = JsonMapper.shared();

	@Test
	void valuesAreWrittenAsByADefaultMapper() {
		List<Object> values = Arrays.asList(null, true, 0, Long.MIN_VALUE, -0.0, 1e-9, 1e21, Double.NaN,
				Double.NEGATIVE_INFINITY, "", "\"ä\\\n", Duration.ZERO, Duration.ofMillis(-1500), Instant.EPOCH,
				Instant.MAX, List.of(WaitReason.values()), Map.of(WaitReason.CONNECTION, 1), Map.of(), Set.of(),
				Problem.of("type", "title", 400, "detail", null));

		assertThat(JsonText.write(values)).isEqualTo(this.mapper.writeValueAsBytes(values));
	}

	@Test
	void eachCharacterIsReadBack() {
		String text = new String(IntStream.rangeClosed(0, 0x10100).toArray(), 0, 0x10101);

		assertThat(this.mapper.readValue(JsonText.write(text), String.class)).isEqualTo(text);
	}

}
