package io.queuestarter.test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;

/**
 * A record that a test sent. Each {@code await} method fails with an
 * {@link AssertionError} if something else happens to the record, or if it still waits
 * after 30 seconds; in a {@link QueueSimulator}, after a simulated day. The message then
 * says what it waits for.
 *
 * @since 0.1.0
 */
public final class TestRecord {

	/** A day of retries can have thousands of attempts. */
	private static final int LISTED_ATTEMPTS = 10;

	private final TestBed testBed;

	private final TopicPartition partition;

	private final long offset;

	private @Nullable Headers letter;

	TestRecord(TestBed testBed, TopicPartition partition, long offset) {
		this.testBed = testBed;
		this.partition = partition;
		this.offset = offset;
	}

	/**
	 * Waits until the handler has processed the record.
	 * @return this record
	 */
	public TestRecord awaitProcessed() {
		await("processed", () -> outcomes().contains(AttemptOutcome.ACKED));
		return this;
	}

	/**
	 * Waits until an attempt has failed and another one will follow. After a timeout, it
	 * waits for the end of that next attempt, too.
	 * @return this record
	 */
	public TestRecord awaitRetried() {
		await("retried", () -> {
			List<AttemptOutcome> all = outcomes();
			return all.contains(AttemptOutcome.RETRIED)
					|| (all.size() > 1 && all.subList(0, all.size() - 1).contains(AttemptOutcome.TIMED_OUT));
		});
		return this;
	}

	/**
	 * Waits until the record is in the dead-letter topic. After that, {@link #reason()},
	 * {@link #exception()} and {@link #exceptionMessage()} say why.
	 * @return this record
	 */
	public TestRecord awaitDeadLettered() {
		await("dead-lettered", this::isDeadLettered);
		return this;
	}

	/**
	 * Waits until a newer record of its key has superseded the record, in a queue with
	 * {@code ordering = "latest"}.
	 * @return this record
	 */
	public TestRecord awaitSuperseded() {
		await("superseded", this::isSuperseded);
		return this;
	}

	private void await(String what, BooleanSupplier condition) {
		this.testBed.waiter().accept(() -> condition.getAsBoolean() || hasEnded());
		if (condition.getAsBoolean()) {
			return;
		}
		String failure = this + " was not " + what;
		if (isSuperseded()) {
			failure += ", but superseded by a newer record of its key";
		}
		else if (!hasEnded()) {
			failure += " within " + this.testBed.limit() + ": "
					+ RecordWaits.describe(this.testBed.queues(), this.partition, this.offset);
		}
		throw new AssertionError(failure + "; attempts: " + describeAttempts() + (isDeadLettered()
				? "; dead-lettered: " + reason() + ", " + exception() + ": " + exceptionMessage() : ""));
	}

	private boolean hasEnded() {
		return outcomes().contains(AttemptOutcome.ACKED) || isSuperseded() || isDeadLettered();
	}

	private boolean isSuperseded() {
		return this.testBed.journal().isSuperseded(this.partition, this.offset);
	}

	private String describeAttempts() {
		List<AttemptOutcome> all = outcomes();
		return (all.size() <= LISTED_ATTEMPTS) ? all.toString()
				: all.size() + ", the last " + all.subList(all.size() - LISTED_ATTEMPTS, all.size());
	}

	private boolean isDeadLettered() {
		if (this.letter == null && !outcomes().contains(AttemptOutcome.ACKED)) {
			this.letter = this.testBed.deadLetters()
				.get()
				.stream()
				.filter((headers) -> this.partition.topic().equals(text(headers, KafkaHeaders.DLT_ORIGINAL_TOPIC))
						&& number(headers, KafkaHeaders.DLT_ORIGINAL_PARTITION) == this.partition.partition()
						&& number(headers, KafkaHeaders.DLT_ORIGINAL_OFFSET) == this.offset)
				.findFirst()
				.orElse(null);
		}
		return this.letter != null;
	}

	private List<AttemptOutcome> outcomes() {
		return this.testBed.journal().of(this.partition, this.offset);
	}

	/**
	 * Number of attempts that have ended.
	 * @return the number
	 */
	public int attempts() {
		return outcomes().size();
	}

	/**
	 * Why the record was dead-lettered.
	 * @return for instance {@code retries_exhausted}, {@code null} unless
	 * {@link #awaitDeadLettered()} was called
	 */
	public @Nullable String reason() {
		return text(this.letter, DeadLetterHeaders.REASON);
	}

	/**
	 * Exception of the last attempt.
	 * @return name of its class, {@code null} unless {@link #awaitDeadLettered()} was
	 * called
	 */
	public @Nullable String exception() {
		return text(this.letter, KafkaHeaders.DLT_EXCEPTION_FQCN);
	}

	/**
	 * Message of the exception of the last attempt.
	 * @return the message; {@code null} if there is none, or unless
	 * {@link #awaitDeadLettered()} was called
	 */
	public @Nullable String exceptionMessage() {
		return text(this.letter, KafkaHeaders.DLT_EXCEPTION_MESSAGE);
	}

	private static @Nullable String text(@Nullable Headers headers, String name) {
		Header header = (headers != null) ? headers.lastHeader(name) : null;
		return (header != null) ? new String(header.value(), StandardCharsets.UTF_8) : null;
	}

	private static long number(Headers headers, String name) {
		Header header = headers.lastHeader(name);
		if (header == null) {
			return -1;
		}
		ByteBuffer value = ByteBuffer.wrap(header.value());
		return (value.remaining() == Long.BYTES) ? value.getLong() : value.getInt();
	}

	@Override
	public String toString() {
		return this.partition + "@" + this.offset;
	}

}
