package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

class QuotedHeadersTests {

	@Test
	void jsonStringIsReadAsJacksonWroteIt() {
		JsonMapper json = JsonMapper.shared();
		Fuzz.check("quoted headers", (fuzz) -> {
			String text = fuzz.text().replaceAll("[\\p{Cs}\\x{FFFD}]", "");

			assertThat(QuotedHeaders.unquoted(json.writeValueAsBytes(text))).isEqualTo(bytes(text));
			assertThat(QuotedHeaders.unquoted(bytes("\"" + fuzz.damage(text) + "\""))).isNotNull();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "'text/plain'", " \"text/plain\" ", "\"text\\/pl\\u0061in\"" })
	void quotesOfOtherWritersAreRemoved(String value) {
		assertThat(QuotedHeaders.unquoted(bytes(value))).asString().isEqualTo("text/plain");
	}

	@ParameterizedTest
	@ValueSource(strings = { "text/plain; charset=\"utf-8\"", "\"a\", \"b\"", "\"", "W/\"abc\"", "" })
	void quotesThatDoNotEncloseTheValueStay(String value) {
		assertThat(QuotedHeaders.unquoted(bytes(value))).isEqualTo(bytes(value));
	}

	@Test
	void longValueIsRead() {
		assertThat(QuotedHeaders.unquoted(bytes("\"" + "a\\\"".repeat(100_000) + "\""))).hasSize(200_000);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
