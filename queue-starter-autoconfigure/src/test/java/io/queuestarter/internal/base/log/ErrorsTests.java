package io.queuestarter.internal.base.log;

import java.io.IOException;
import java.util.Objects;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class ErrorsTests {

	@Test
	void exceptionIsToldByClassPlaceAndRootCauseWithoutItsMessage() {
		IllegalStateException error = new IllegalStateException("card 4711", new IOException("card 4711"));

		assertThat(Errors.describe(error))
			.matches("java\\.lang\\.IllegalStateException at io\\.queuestarter\\.internal\\.base\\.log\\."
					+ "ErrorsTests\\..*\\(ErrorsTests\\.java:\\d+\\), caused by java\\.io\\.IOException");
	}

	@Test
	void placeIsThatOfTheApplicationAndNotOfTheLibraryThatItCalled() {
		try {
			Objects.requireNonNull(null);
		}
		catch (NullPointerException ex) {
			assertThat(Errors.describe(ex))
				.contains("NullPointerException at io.queuestarter.internal.base.log.ErrorsTests.");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "inbox.Inbox", "letters.LetterHandler", "outbox.Outbox", "send.ProducerCopies" })
	void placeIsThatOfTheApplicationAndNotOfTheStarter(String thrower) {
		IllegalStateException error = new IllegalStateException();
		error.setStackTrace(new StackTraceElement[] {
				new StackTraceElement("io.queuestarter.internal.spring." + thrower, "run", null, -1),
				new StackTraceElement("com.shop.Orders", "place", "Orders.java", 7) });

		assertThat(Errors.describe(error)).endsWith(" at com.shop.Orders.place(Orders.java:7)");
	}

	@ParameterizedTest
	@CsvSource({ "com.shop.Orders, false", "org.springframework.util.Assert, false",
			"io.queuestarter.internal.spring.push.Answer, true" })
	void messageThatLooksSafeIsToldOnlyIfTheStarterWroteIt(String writer, boolean isTold) {
		IllegalStateException error = new IllegalStateException("Charge on 4711 failed");
		error.setStackTrace(new StackTraceElement[] { new StackTraceElement(writer, "run", null, -1) });

		assertThat(Errors.describe(error).contains("4711")).isEqualTo(isTold);
	}

	@Test
	void exceptionThatCannotBeAskedIsToldByItsClass() {
		assertThat(Errors.describe(new Hostile())).isEqualTo(Hostile.class.getName());
	}

	static final class Hostile extends RuntimeException {

		private static final long serialVersionUID = 1L;

		@Override
		public StackTraceElement[] getStackTrace() {
			throw new UnsupportedOperationException("no stack trace");
		}

	}

}
