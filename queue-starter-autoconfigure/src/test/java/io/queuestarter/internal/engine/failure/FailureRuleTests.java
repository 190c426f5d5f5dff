package io.queuestarter.internal.engine.failure;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.dispatch.limit.TimeoutCause;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.failure.Decision.Action;
import io.queuestarter.internal.engine.failure.Decision.Count;
import io.queuestarter.internal.engine.failure.Evidence.State;
import io.queuestarter.internal.engine.gate.Scope;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The picture in concepts/failures.md as tables, with three attempts and an hour until
 * the queue gives up.
 */
class FailureRuleTests {

	private static final FailureRule RULE = new FailureRule(3, Duration.ofHours(1),
			new ExceptionTypes(List.of(), List.of()), Holding.OFF);

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			# failure     | service        | faults | outages | minutes | result      | counts      | reason
			REJECTED      | WELL           | 0      | 0       | 0       | DEAD_LETTER | AS_FAULT    | rejected
			REJECTED      | PAUSED         | 0      | 0       | 0       | DEAD_LETTER | NOT_COUNTED | rejected
			UNREADABLE    | PAUSED         | 0      | 0       | 0       | DEAD_LETTER | NOT_COUNTED | cannot be read
			UNREADABLE    | NOTHING_READABLE | 0    | 0       | 0       | RETRY       | NOT_COUNTED | has been readable
			NOT_RETRYABLE | WELL           | 0      | 0       | 0       | DEAD_LETTER | AS_FAULT    | not retried
			NOT_RETRYABLE | PAUSED         | 0      | 0       | 0       | RETRY       | NOT_COUNTED | outage pause
			OTHER         | WELL           | 1      | 9       | 60      | RETRY       | AS_FAULT    | max-attempts
			OTHER         | WELL           | 2      | 0       | 0       | DEAD_LETTER | AS_FAULT    | is reached
			OTHER         | PAUSED         | 2      | 0       | 0       | RETRY       | NOT_COUNTED | outage pause
			DELAYED       | WELL           | 1      | 0       | 0       | RETRY       | AS_FAULT    | max-attempts
			DELAYED       | WELL           | 2      | 0       | 0       | DEAD_LETTER | AS_FAULT    | is reached
			OUTAGE        | WELL           | 2      | 9       | 59      | RETRY       | AS_OUTAGE   | as an outage
			OUTAGE        | WELL           | 0      | 1       | 60      | RETRY       | AS_OUTAGE   | as an outage
			OUTAGE        | WELL           | 0      | 2       | 60      | DEAD_LETTER | AS_OUTAGE   | give-up-after
			OUTAGE        | PAUSED         | 0      | 2       | 60      | RETRY       | NOT_COUNTED | outage pause
			TIMEOUT       | WAS_PAUSED     | 2      | 0       | 1       | RETRY       | NOT_COUNTED | outage pause
			TIMEOUT       | OVERLOADED     | 2      | 0       | 1       | RETRY       | NOT_COUNTED | overloaded
			TIMEOUT       | WELL           | 2      | 9       | 59      | RETRY       | AS_OUTAGE   | as an outage
			TIMEOUT       | WELL           | 0      | 2       | 60      | DEAD_LETTER | AS_OUTAGE   | give-up-after
			SERVICE_BUSY  | WELL           | 2      | 2       | 60      | RETRY       | NO_ATTEMPT  | busy
			RESOURCE_BUSY | WELL           | 2      | 2       | 60      | RETRY       | NO_ATTEMPT  | busy
			""")
	void recordIsRetriedOrDeadLettered(Kind kind, State service, int faults, int outages, int minutes, Action result,
			Count count, String reason) {
		Decision decision = decide(kind,
				new RecordHistory(faults, outages, Duration.ofMinutes(minutes), Duration.ZERO, false, false),
				new Evidence(service, Scope.Kind.LANE, null, Duration.ZERO, null));

		assertThat(decision).extracting(Decision::action, Decision::count).containsExactly(result, count);
		assertThat(decision.reason()).contains(reason);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			# failure | minutes without any success | result
			OUTAGE    | 29                          | DEAD_LETTER
			OUTAGE    | 30                          | PAUSE
			TIMEOUT   | 29                          | DEAD_LETTER
			TIMEOUT   | 30                          | PAUSE
			""")
	void queuePausesInsteadIfTheOtherRecordsFailToo(Kind kind, int minutes, Action result) {
		assertThat(decide(kind, atItsLimit(false),
				new Evidence(State.WELL, Scope.Kind.LANE, null, Duration.ofMinutes(minutes), null))
			.action()).isEqualTo(result);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			# failure     | concerns    | cause of the timeout | limit falls
			SERVICE_BUSY  | LANE        |                      | true
			RESOURCE_BUSY | TENANT      |                      | true
			SERVICE_BUSY  | CIRCUIT_KEY |                      | true
			OUTAGE        | TENANT      |                      | true
			OUTAGE        | LANE        |                      | false
			OUTAGE        | LANE        | SERVICE              | true
			TIMEOUT       | LANE        | OVERLOAD             | true
			TIMEOUT       | LANE        | TASK                 | false
			""")
	void limitFallsIfFewerCallsWouldHelp(Kind kind, Scope.Kind scope, TimeoutCause cause, boolean falls) {
		assertThat(decide(kind, atItsLimit(false), new Evidence(State.WELL, scope, cause, Duration.ZERO, null))
			.lowersLimit()).isEqualTo(falls);
	}

	@ParameterizedTest
	@EnumSource
	void failureOfAWholeBatchCountsForNoRecord(Kind kind) {
		assertThat(decide(kind, atItsLimit(true), new Evidence(State.WELL, Scope.Kind.LANE, null, Duration.ZERO, null)))
			.extracting(Decision::action, Decision::count)
			.containsExactly(Action.RETRY, Count.NO_ATTEMPT);
	}

	@ParameterizedTest
	@EnumSource(names = { "REJECTED", "OTHER", "OUTAGE" })
	void recordWithoutADeadLetterTopicIsKept(Kind kind) {
		Decision decision = RULE.decide(
				new AttemptFailure(kind, DeadLetterReason.RETRIES_EXHAUSTED, new Exception(), null, false, false),
				atItsLimit(false), new Evidence(State.WELL, Scope.Kind.LANE, null, Duration.ZERO, null), false);

		assertThat(decision.action()).isEqualTo(Action.KEEP);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			# set    | failure       | failures | minutes | result      | reason
			none     | OTHER         | 999      | 9999    | RETRY       | holds its key
			none     | DELAYED       | 999      | 9999    | RETRY       | holds its key
			none     | TIMEOUT       | 999      | 9999    | RETRY       | holds its key
			none     | OUTAGE        | 999      | 9999    | RETRY       | holds its key
			none     | UNREADABLE    | 999      | 9999    | RETRY       | holds its key
			none     | REJECTED      | 0        | 0       | DEAD_LETTER | rejected
			none     | NOT_RETRYABLE | 0        | 0       | DEAD_LETTER | not retried
			attempts | UNREADABLE    | 1        | 0       | RETRY       | max-attempts
			attempts | UNREADABLE    | 2        | 0       | DEAD_LETTER | is reached
			attempts | TIMEOUT       | 2        | 59      | RETRY       | as an outage
			attempts | TIMEOUT       | 2        | 60      | DEAD_LETTER | is reached
			merged   | TIMEOUT       | 2        | 0       | DEAD_LETTER | is reached
			attempts | OUTAGE        | 999      | 9999    | RETRY       | holds its key
			time     | OTHER         | 999      | 59      | RETRY       | give-up-after
			time     | OTHER         | 1        | 60      | DEAD_LETTER | has passed
			time     | OUTAGE        | 1        | 60      | DEAD_LETTER | has passed
			both     | OTHER         | 2        | 0       | DEAD_LETTER | is reached
			both     | OUTAGE        | 1        | 60      | RETRY       | as an outage
			both     | OUTAGE        | 2        | 60      | DEAD_LETTER | has passed
			merged   | OTHER         | 2        | 0       | DEAD_LETTER | is reached
			merged   | UNREADABLE    | 0        | 0       | DEAD_LETTER | cannot be read
			""")
	void orderedQueueCountsOnlyTheLimitsThatAreSet(String set, Kind kind, int failures, int minutes, Action result,
			String reason) {
		FailureRule rule = new FailureRule(3, Duration.ofHours(1), RULE.exceptions(),
				Holding.upTo(set.matches("attempts|both"), set.matches("time|both")));

		Decision decision = rule
			.decide(new AttemptFailure(kind, DeadLetterReason.RETRIES_EXHAUSTED, new Exception(), null, false, false),
					new RecordHistory(failures, failures, Duration.ofMinutes(minutes), Duration.ZERO,
							set.equals("merged"), false),
					new Evidence(State.WELL, Scope.Kind.LANE, null, Duration.ZERO, null), true);

		assertThat(decision.action()).isEqualTo(result);
		assertThat(decision.reason()).contains(reason);
	}

	@ParameterizedTest
	@CsvSource({ "true, 59, RETRY", "true, 60, DEAD_LETTER", "false, 9999, RETRY" })
	void timeoutsOfAnOrderedQueueEndAfterAnHourIfAttemptsAreLimited(boolean limitsAttempts, int minutes,
			Action result) {
		FailureRule rule = new FailureRule(3, Duration.ofHours(1), RULE.exceptions(),
				Holding.upTo(limitsAttempts, false));

		assertThat(rule
			.decide(new AttemptFailure(Kind.TIMEOUT, DeadLetterReason.TIMEOUT, new Exception(), null, true, false),
					new RecordHistory(0, 20, Duration.ofMinutes(minutes), Duration.ZERO, false, false),
					new Evidence(State.WELL, Scope.Kind.LANE, null, Duration.ZERO, null), true)
			.action()).isEqualTo(result);
	}

	private static RecordHistory atItsLimit(boolean isInFailedBatch) {
		return new RecordHistory(2, 2, Duration.ofHours(1), Duration.ZERO, false, isInFailedBatch);
	}

	private static Decision decide(Kind kind, RecordHistory history, Evidence evidence) {
		return RULE.decide(
				new AttemptFailure(kind, DeadLetterReason.RETRIES_EXHAUSTED, new Exception(), null, false, false),
				history, evidence, true);
	}

}
