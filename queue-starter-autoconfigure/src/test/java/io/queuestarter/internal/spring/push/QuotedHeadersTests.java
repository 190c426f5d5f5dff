package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.MimeType;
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
	void onlyQuotesThatSpringHasAddedAreTakenForItsOwn() {
		Headers headers = new MessagingMessageConverter()
			.fromMessage(MessageBuilder.withPayload("trip")
				.setHeader("If-Match", "\"v1\"")
				.setHeader("Accept", MimeType.valueOf("text/plain;charset=UTF-8"))
				.setHeader("day", DayOfWeek.MONDAY)
				.build(), "trips")
			.headers()
			.add("ETag", bytes("\"v1\""));

		assertThat(headers).filteredOn((header) -> QuotedHeaders.isQuotedBySpring(header, headers))
			.extracting(Header::key)
			.containsExactlyInAnyOrder("Accept", "day");
	}

	@Test
	void longValueIsRead() {
		assertThat(QuotedHeaders.unquoted(bytes("\"" + "a\\\"".repeat(100_000) + "\""))).hasSize(200_000);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
