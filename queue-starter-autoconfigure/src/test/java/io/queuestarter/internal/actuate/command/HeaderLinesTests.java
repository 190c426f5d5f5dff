package io.queuestarter.internal.actuate.command;

import java.util.Collections;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The headers of a replay, as people type and paste them.
 */
class HeaderLinesTests {

	@ParameterizedTest
	@ValueSource(strings = { "tenant=blue", "tenant: blue", "tenant:blue", "tenant : blue ", "tenant = blue",
			"tenant:\tblue", "tenant:\u00a0blue", "tenant=blue\r\n", "tenant=blue\r", "\uFEFFtenant=blue",
			"\uFEFF\r\n \r\n\ttenant: blue\r\n\r\n", "tenant\ntenant=blue", "tenant=blue\ntenant: blue" })
	void eachSpellingSetsTheSameHeader(String text) {
		assertThat(HeaderLines.parse(text)).isEqualTo(Map.of("tenant", "blue"));
	}

	@Test
	void valueKeepsItsSeparatorsAndAfterAnEqualsSignItsSpaces() {
		assertThat(HeaderLines.parse("""
				url=http://shop:80/?a=b: c
				token: abc==
				at:08:15
				note= as typed\s
				empty=
				ce:type=paid
				ce:id: 7
				my name=Zoë""")).isEqualTo(Map.of("url", "http://shop:80/?a=b: c", "token", "abc==", "at", "08:15",
				"note", " as typed ", "empty", "", "ce:type", "paid", "ce:id", "7", "my name", "Zoë"));
	}

	@Test
	void nameAloneRemovesItsHeaderAlsoIfItHasAColon() {
		ConsumerRecord<byte[], byte[]> letter = new ConsumerRecord<>("trips-dlq", 0, 0, null, null);
		letter.headers().add("trace", null).add("ce:id", null).add("kept", null);

		assertThat(HeaderLines.parse("trace \r\n")).isEqualTo(Collections.singletonMap("trace", null));
		assertThat(new Edit(null, HeaderLines.parse("trace\nce:id")).apply(letter).headers()).extracting(Header::key)
			.containsExactly("kept", Edit.EDITED_FROM);
	}

	@ParameterizedTest
	@ValueSource(strings = { "tenant blue", "tenant\tblue", "=blue", ": blue", ":", "---", "{\"tenant\":\"blue\"}",
			"\"tenant=blue\"", "- tenant: blue", "tenant,zone", "tenant\u200b=blue", "token:abc==",
			"url:http://shop/?a=b", "kafka_x: y", "tenant=blue\ntenant=red", "tenant=blue\ntenant",
			"zone=eu\ntenant blue" })
	void lineThatMeansNothingIsRefused(String text) {
		assertThatExceptionOfType(InvalidParameterException.class).isThrownBy(() -> HeaderLines.parse(text))
			.satisfies((refusal) -> assertThat(text).endsWith(refusal.getValue()));
	}

	@Test
	void namesMustFitIntoAReport() {
		String many = IntStream.range(0, 101).mapToObj((index) -> "h" + index).collect(Collectors.joining("\n"));

		assertThatExceptionOfType(InvalidParameterException.class).isThrownBy(() -> HeaderLines.parse(many));
		assertThatExceptionOfType(InvalidParameterException.class)
			.isThrownBy(() -> HeaderLines.parse("h".repeat(256) + "=1"));
		assertThat(HeaderLines.parse("h=" + "1".repeat(100_000)).get("h")).hasSize(100_000);
	}

	@Test
	void anyTextGivesPlainNamesOrIsRefused() {
		Fuzz.check("header lines",
				(fuzz) -> Fuzz
					.unless(InvalidParameterException.class, () -> HeaderLines.parse(fuzz.damage("a=1\r\nb: 2\r\nc")))
					.ifPresent((changes) -> changes.forEach((name, value) -> {
						assertThat(name).isNotBlank().isEqualTo(name.strip()).doesNotContainPattern("[\\p{Cc}=]");
						assertThat(String.valueOf(value)).doesNotContain("\r", "\n");
					})));
	}

}
