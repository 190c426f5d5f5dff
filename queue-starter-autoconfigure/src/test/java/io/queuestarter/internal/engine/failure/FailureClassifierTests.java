package io.queuestarter.internal.engine.failure;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

import kotlinx.coroutines.CompletableJob;
import kotlinx.coroutines.JobKt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.task.TaskRejectedException;
import org.springframework.messaging.converter.MessageConversionException;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.handler.UndecodableRecordException;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.push.BadRecordException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The kind of failure that an exception or a timeout is. {@code SecurityException} is in
 * {@code dlq-for}.
 */
class FailureClassifierTests {

	private static final Duration DELAY = Duration.ofSeconds(30);

	private static final RecordHistory NEW = history(Duration.ZERO, false);

	private FailureClassifier classifier = classifier(SecurityException.class);

	@Test
	void handlersExceptionIsClassifiedByItsType() {
		assertThat(kindOf(new IllegalStateException("Account is closed"))).isEqualTo(Kind.OTHER);
		assertThat(kindOf(new IOException())).isEqualTo(Kind.OUTAGE);
		assertThat(kindOf(new FileNotFoundException())).isEqualTo(Kind.OTHER);
		assertThat(kindOf(new BadRecordException("No such trip"))).isEqualTo(Kind.NOT_RETRYABLE);
		assertThat(kindOf(new SecurityException())).isEqualTo(Kind.NOT_RETRYABLE);
	}

	@Test
	void outermostOfTheQueuesExceptionsDecides() {
		QueueRejectException rejection = new QueueRejectException("stolen");

		assertThat(classify(new RuntimeException(rejection))).extracting(AttemptFailure::kind, AttemptFailure::reason)
			.containsExactly(Kind.REJECTED, DeadLetterReason.NACK);
		assertThat(classify(new RuntimeException(new QueueRetryException(DELAY, rejection))))
			.extracting(AttemptFailure::kind, AttemptFailure::delay)
			.containsExactly(Kind.DELAYED, DELAY);
		assertThat(classify(new IOException(new QueueBusyException(DELAY, rejection))))
			.extracting(AttemptFailure::kind, AttemptFailure::delay)
			.containsExactly(Kind.SERVICE_BUSY, DELAY);
	}

	@Test
	void wrapperDecidesIfItIsNotRetriedOrComesFromABusyResource() {
		assertThat(kindOf(new SecurityException(new QueueRetryException(DELAY)))).isEqualTo(Kind.NOT_RETRYABLE);
		assertThat(kindOf(new RejectedExecutionException(new QueueRejectException("stolen"))))
			.isEqualTo(Kind.RESOURCE_BUSY);
	}

	@Test
	void rejectionByADeserializerMeansAnUnreadableRecord() {
		QueueRejectException rejection = new QueueRejectException("stolen");

		assertThat(this.classifier.classify(rejection, false, NEW).kind()).isEqualTo(Kind.REJECTED);
		assertThat(this.classifier.classify(undecodable(rejection), false, NEW))
			.extracting(AttemptFailure::kind, AttemptFailure::reason)
			.containsExactly(Kind.UNREADABLE, DeadLetterReason.UNDECODABLE);
	}

	@Test
	void conversionErrorMeansAnUnreadableRecordOnlyBeforeTheCall() {
		Exception error = new MessageConversionException("No trip");

		assertThat(this.classifier.classify(error, false, NEW).kind()).isEqualTo(Kind.UNREADABLE);
		assertThat(kindOf(error)).isEqualTo(Kind.OTHER);
	}

	@Test
	void recordIsNotTheCauseOfAnOutageOrALackOfMemory() {
		assertThat(this.classifier.isCausedByRecord(undecodable(new IllegalArgumentException()))).isTrue();
		assertThat(this.classifier.isCausedByRecord(undecodable(new SecurityException()))).isTrue();
		assertThat(this.classifier.isCausedByRecord(undecodable(new ConnectException()))).isFalse();
		assertThat(this.classifier.isCausedByRecord(undecodable(new OutOfMemoryError()))).isFalse();
	}

	@Test
	void fullResourceIsBusyUnlessItsExceptionIsNotRetried() {
		assertThat(kindOf(new RuntimeException(new TaskRejectedException("Full")))).isEqualTo(Kind.RESOURCE_BUSY);
		assertThat(kindOf(new IllegalStateException("Queue full"))).isEqualTo(Kind.RESOURCE_BUSY);
		assertThat(kindOf(new IllegalArgumentException("Queue full"))).isEqualTo(Kind.OTHER);
		assertThat(kindOf(new RejectedExecutionException(new SecurityException()))).isEqualTo(Kind.NOT_RETRYABLE);
	}

	@Test
	void cancelledScopeIsBusyWhateverAnEarlierRecordHasThrown() {
		CompletableJob scope = JobKt.Job(null);
		scope.completeExceptionally(new SecurityException());

		AttemptFailure failure = classify(scope.getCancellationException());

		assertThat(failure.kind()).isEqualTo(Kind.RESOURCE_BUSY);
		assertThat(failure.describe()).contains("SupervisorJob");
	}

	@ParameterizedTest
	@CsvSource({ "PT9M59S, SERVICE_BUSY, RESOURCE_BUSY", "PT10M, OUTAGE, OUTAGE" })
	void refusalsAreAnOutageAfterTenMinutes(Duration refusedFor, Kind ofService, Kind ofResource) {
		RecordHistory history = history(refusedFor, false);

		assertThat(this.classifier.classify(new QueueBusyException(DELAY, null), true, history).kind())
			.isEqualTo(ofService);
		assertThat(this.classifier.classify(new RejectedExecutionException(), true, history).kind())
			.isEqualTo(ofResource);
	}

	@Test
	void mergedDeadLetterDoesNotWaitForTheEndOfAnOutage() {
		assertThat(this.classifier.classify(new IOException(), true, history(Duration.ZERO, true)).kind())
			.isEqualTo(Kind.OTHER);
	}

	@ParameterizedTest
	@CsvSource({ "com.zaxxer.hikari.HikariDataSource, false, OUTAGE", "shop.Billing, true, OUTAGE",
			"shop.Billing, false, TIMEOUT" })
	void timeoutIsAnOutageIfTheCallWaitedForAConnection(String waitsIn, boolean isUnsent, Kind kind) {
		TimeoutException timeout = new TimeoutException();
		timeout.setStackTrace(new StackTraceElement[] { new StackTraceElement(waitsIn, "getConnection", null, 1) });

		assertThat(this.classifier.classifyTimeout(timeout, isUnsent, NEW).kind()).isEqualTo(kind);
	}

	@Test
	void exceptionThatAnErrorHandlerHasSeenIsNoOutage() {
		assertThat(Stream.of(new QueueRetryException(DELAY), new QueueRejectException("stolen"), new IOException())
			.map((error) -> FailureClassifier.decidedElsewhere(error, DeadLetterReason.NACK).kind()))
			.containsExactly(Kind.DELAYED, Kind.REJECTED, Kind.OTHER);
	}

	@Test
	void onlyRejectionsAndDelaysAreTheHandlersChoice() {
		assertThat(classify(new QueueRejectException("stolen")).isChosenByHandler()).isTrue();
		assertThat(classify(new QueueRetryException(DELAY)).isChosenByHandler()).isTrue();
		assertThat(classify(new QueueBusyException(DELAY, null)).isChosenByHandler()).isFalse();
	}

	private Kind kindOf(Throwable error) {
		return classify(error).kind();
	}

	private AttemptFailure classify(Throwable error) {
		return this.classifier.classify(error, true, NEW);
	}

	private static FailureClassifier classifier(Class<?> dlqFor) {
		return new FailureClassifier(new ExceptionTypes(List.of(), List.of(dlqFor.getName())));
	}

	private static RecordHistory history(Duration refusedFor, boolean isMerged) {
		return new RecordHistory(0, 0, Duration.ZERO, refusedFor, isMerged, false);
	}

	private static Exception undecodable(Throwable cause) {
		return new UndecodableRecordException("value", "JsonDeserializer", cause);
	}

}
