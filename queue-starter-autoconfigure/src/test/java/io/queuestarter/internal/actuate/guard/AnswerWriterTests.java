package io.queuestarter.internal.actuate.guard;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.internal.engine.delivery.WaitReason;

import static org.assertj.core.api.Assertions.assertThat;

/** The writer for Jackson 2 runs these tests on Spring Boot 3. */
class AnswerWriterTests {

	private final AnswerWriter writer = writer();

	@Test
	void answerHasTheDocumentedForm() throws IOException {
		Answer answer = new Answer(0, null, Instant.parse("2027-01-02T03:04:05.678Z"), Duration.ofMillis(1500), false,
				Map.of(WaitReason.CONNECTION, List.of()),
				Arrays.asList(WaitReason.CONNECTION, Double.NaN, null, "Zoë"));

		assertThat(this.writer.write(answer)).asString(StandardCharsets.UTF_8).isEqualTo("""
				{"inFlight":0,"problem":null,"since":"2027-01-02T03:04:05.678Z","age":"PT1.5S","isPaused":false,\
				"waiting":{"CONNECTION":[]},"values":["CONNECTION","NaN",null,"Zoë"]}""");
	}

	@Test
	void eachCharacterIsReadBack() throws IOException {
		String text = new String(IntStream.rangeClosed(0, 0x10100).toArray(), 0, 0x10101);

		assertThat(JsonMapper.shared()
			.readValue(new String(this.writer.write(text), StandardCharsets.UTF_8), String.class)).isEqualTo(text);
	}

	private static AnswerWriter writer() {
		if (!SpringBootVersion.getVersion().startsWith("3.")) {
			return new StandardJson.Jackson3();
		}
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(
				ClassUtils.resolveClassName("io.queuestarter.boot3.QueueJsonAutoConfiguration", null))) {
			return context.getBean(AnswerWriter.class);
		}
	}

	record Answer(int inFlight, String problem, Instant since, Duration age, boolean isPaused,
			Map<WaitReason, List<String>> waiting, List<Object> values) {
	}

}
