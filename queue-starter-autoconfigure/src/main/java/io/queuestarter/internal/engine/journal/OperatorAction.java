package io.queuestarter.internal.engine.journal;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Who has changed the outcome of records.
 *
 * @param at when it was requested
 * @param by the operator
 * @param reason the operator's reason
 * @param job id of the job, or {@code null} for a command
 * @param target where the job sent the records, or {@code null}
 */
public record OperatorAction(Instant at, @Nullable String by, @Nullable String reason, @Nullable String job,
		@Nullable String target) {

}
