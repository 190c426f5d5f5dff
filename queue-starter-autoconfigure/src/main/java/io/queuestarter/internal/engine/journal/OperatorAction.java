package io.queuestarter.internal.engine.journal;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * An operator's request that has changed the outcome of records: a command to skip them,
 * or a job on their dead letters. It is kept so that a search can show who did it and
 * why.
 *
 * @param at when it was requested
 * @param by the operator
 * @param job id of the job, or {@code null} for a command or a reservation
 * @param target where the job sent the records, or {@code null}
 */
public record OperatorAction(Instant at, @Nullable String by, @Nullable String reason, @Nullable String job,
		@Nullable String target) {

}
