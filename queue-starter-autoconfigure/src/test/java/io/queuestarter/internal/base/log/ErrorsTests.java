package io.queuestarter.internal.base.log;

import java.io.IOException;
import java.util.Objects;

import org.junit.jupiter.api.Test;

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
