package io.queuestarter.internal.engine.failure;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;

import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.SerializationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.messaging.converter.MessageConversionException;

import io.queuestarter.internal.engine.copies.DeadLetterReason;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Whether a record that cannot be read is at fault.
 */
class ReadFailuresTests {

	private static final FailureRule RULE = new FailureRule(3, Duration.ofHours(1),
			new ExceptionTypes(List.of(), List.of()), Holding.OFF);

	@Test
	void truncatedValueIsNoOutage() {
		assertThat(reasonOf(RULE, truncated())).isEqualTo(DeadLetterReason.UNPROCESSABLE);
		assertThat(
				reasonOf(RULE, thrownBy("org.apache.avro.io.BinaryDecoder", new IOException("Invalid int encoding"))))
			.isEqualTo(DeadLetterReason.UNPROCESSABLE);
	}

	@Test
	void connectionThatEndsIsAnOutage() {
		assertThat(reasonOf(RULE, thrownBy("okhttp3.internal.http1.Http1ExchangeCodec", new EOFException())))
			.isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(RULE.classifier().reasonOf(truncated(), true)).as("in a handler").isEqualTo(DeadLetterReason.OUTAGE);
	}

	@Test
	void truncatedValueThatAHandlerDecodesGetsItsAttempts() {
		assertThat(RULE.classifier().reasonOf(thrownBy("org.apache.avro.io.BinaryDecoder", new EOFException()), true))
			.isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
	}

	@Test
	void applicationHasTheLastWord() {
		FailureRule rule = new FailureRule(3, Duration.ofHours(1),
				new ExceptionTypes(List.of(EOFException.class.getName()), List.of()), Holding.OFF);

		assertThat(reasonOf(rule, truncated())).isEqualTo(DeadLetterReason.OUTAGE);
	}

	@ParameterizedTest
	@CsvSource({ "500, OUTAGE", "503, OUTAGE", "429, OUTAGE", "401, OUTAGE", "403, OUTAGE", "404, UNPROCESSABLE",
			"422, UNPROCESSABLE" })
	void statusOfTheSchemaRegistryDecides(int status, DeadLetterReason reason) {
		assertThat(reasonOf(RULE, new RestClientException(status))).isEqualTo(reason);
	}

	@Test
	void registryThatRefusesTheLoginIsAnOutage() {
		assertThat(reasonOf(RULE, new AuthenticationException("Unauthorized"))).isEqualTo(DeadLetterReason.OUTAGE);
	}

	@Test
	void converterWhoseServiceIsDownIsAnOutage() {
		assertThat(RULE.classifier().reasonOf(new MessageConversionException("No rate", new ConnectException()), false))
			.isEqualTo(DeadLetterReason.OUTAGE);
	}

	private static Throwable truncated() {
		return catchThrowable(() -> new DataInputStream(new ByteArrayInputStream(new byte[3])).readLong());
	}

	private static Throwable thrownBy(String type, Throwable error) {
		error.setStackTrace(new StackTraceElement[] { new StackTraceElement(type, "read", null, 1) });
		return error;
	}

	private static DeadLetterReason reasonOf(FailureRule rule, Throwable cause) {
		return rule.classifier()
			.reasonOf(new MessageConversionException("Not read", new SerializationException("No value", cause)), false);
	}

	/** Has the name and the getter of the exception in Confluent's client. */
	public static class RestClientException extends Exception {

		private static final long serialVersionUID = 1L;

		private final int status;

		RestClientException(int status) {
			this.status = status;
		}

		public int getStatus() {
			return this.status;
		}

	}

}
