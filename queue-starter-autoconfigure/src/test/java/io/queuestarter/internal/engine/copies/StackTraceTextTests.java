package io.queuestarter.internal.engine.copies;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class StackTraceTextTests {

	@ParameterizedTest
	@CsvSource({ "0, 10, 10", "0, 50000, 0", "1, 50000, 1000", "3, 10, 1000", "200, 500, 50" })
	void rootCauseSurvivesAnyDepthAndLength(int wrappers, int message, int frames) {
		Throwable error = withFrames(new ArithmeticException("No amount\nin line 2" + "x".repeat(message)), frames);
		error.addSuppressed(new IOException(new IllegalArgumentException("Not the root")));
		for (int count = 0; count < wrappers; count++) {
			error = withFrames(new IllegalStateException("y".repeat(message), error), frames);
		}
		StringWriter trace = new StringWriter();
		error.printStackTrace(new PrintWriter(trace));

		String stored = StackTraceText.shortened(trace.toString(), DeadLetterHeaders.MAX_STACK_TRACE);

		assertThat(stored).hasSizeLessThanOrEqualTo(DeadLetterHeaders.MAX_STACK_TRACE)
			.startsWith(error.getClass().getName());
		assertThat(StackTraceText.rootOf(stored).type()).isEqualTo(ArithmeticException.class.getName());
		assertThat(StackTraceText.rootOf(stored).message()).startsWith("No amount\nin line 2x");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "card 4111 is declined", "a.B: x\nCaused by: Jane Doe",
			"java.io.IOException: cut by a release\n\tat com.acme.Bil..." })
	void otherTextsHaveNoRootCause(String text) {
		assertThat(StackTraceText.rootOf(text)).isNull();
	}

	@Test
	void traceThatFitsIsUnchanged() {
		String trace = "a.Outer" + "\nCaused by: a.Inner".repeat(10);

		assertThat(StackTraceText.shortened(trace, trace.length())).isEqualTo(trace);
	}

	@Test
	void longChainKeepsTheOutermostAndTheSevenInnermostExceptions() {
		String innermost = "\nCaused by: a.Inner".repeat(7);

		assertThat(StackTraceText.shortened("a.Outer" + "\nCaused by: a.Middle".repeat(50) + innermost, 500))
			.isEqualTo("a.Outer" + innermost);
	}

	@Test
	void longMessageLeavesHalfOfTheLengthToWholeFrames() {
		String frame = "\n\tat a.B.run()";

		assertThat(StackTraceText.shortened("a.B: " + "x".repeat(100) + frame.repeat(10), 100))
			.isEqualTo("a.B: " + "x".repeat(45) + "..." + frame.repeat(2) + "\n\t... (shortened)");
	}

	private static Throwable withFrames(Throwable error, int count) {
		error.setStackTrace(IntStream.range(0, count)
			.mapToObj((line) -> new StackTraceElement(error.getClass().getName(), "run", "Shop.java", line))
			.toArray(StackTraceElement[]::new));
		return error;
	}

}
