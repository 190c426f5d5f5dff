package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

class TrailingTextTests {

	@Test
	void findsExactlyWhatFollowsAValue() {
		JsonMapper mapper = new JsonMapper();
		Fuzz.check("trailing text", (fuzz) -> {
			String json = fuzz.oneOf(List.of("", " \r\n", "\uFEFF")) + mapper.writeValueAsString(valueOf(fuzz, 3));

			assertThat(isIn(json + fuzz.oneOf(List.of("", "\n", " \t\r\n")))).as(json).isFalse();
			assertThat(isIn(json + " " + mapper.writeValueAsString(valueOf(fuzz, 1)))).as(json).isTrue();
			assertThat(isIn(json + fuzz.oneOf(List.of("}", ",", "\n//")))).as(json).isTrue();
			// Whatever is left of a value, it has nothing after it.
			assertThat(isIn(json.substring(0, fuzz.random().nextInt(json.length())))).as(json).isFalse();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "{ /* } */ \"a\": 1 }", "{'a': '}'}", "{\0}\0", "1\0", "---\na: 1", "name: 1", "" })
	void otherFormatsAreLeftToTheMapper(String text) {
		assertThat(isIn(text)).isFalse();
	}

	private static Object valueOf(Fuzz fuzz, int depth) {
		return switch (fuzz.random().nextInt((depth > 0) ? 6 : 4)) {
			case 0 -> null;
			case 1 -> fuzz.number() * fuzz.oneOf(List.of(1.0, -1e-20));
			case 2 -> fuzz.random().nextBoolean();
			case 3 -> fuzz.text() + fuzz.oneOf(List.of("", "}", "[", "'"));
			case 4 -> Arrays.asList(valueOf(fuzz, depth - 1), valueOf(fuzz, depth - 1));
			default -> Map.of(fuzz.text(), Arrays.asList(valueOf(fuzz, depth - 1)));
		};
	}

	private static boolean isIn(String text) {
		return TrailingText.isIn(text.getBytes(StandardCharsets.UTF_8));
	}

}
