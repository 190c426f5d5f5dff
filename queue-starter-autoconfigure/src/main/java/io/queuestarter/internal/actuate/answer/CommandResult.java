package io.queuestarter.internal.actuate.answer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.view.report.EndedCount;

/**
 * The result of an operator's command, such as a pause, as an endpoint returns it.
 *
 * @param carriedOut whether each instance that it concerns has confirmed it
 * @param detail a sentence for the operator that explains the result
 * @param plan what an action on keys or on a tenant would do or does, or {@code null} for
 * any other command
 * @param actionId the id under which that action is listed once it is executed, or
 * {@code null}
 * @param ended number of records that the action has skipped or dead-lettered so far;
 * {@code null} if that is unknown, and for any other command
 * @param atLeast whether that number may be too low
 */
public record CommandResult(boolean carriedOut, String detail, @Nullable KeyPlan plan, @Nullable String actionId,
		@Nullable Long ended, boolean atLeast) {

	public CommandResult(boolean carriedOut, String detail, @Nullable KeyPlan plan) {
		this(carriedOut, detail, plan, null, null, false);
	}

	public CommandResult(boolean carriedOut, String detail) {
		this(carriedOut, detail, null);
	}

	/** Adds how far the action on keys or on a tenant has come. */
	public CommandResult withCount(String id, EndedCount count) {
		return new CommandResult(this.carriedOut, this.detail, this.plan, id, count.records(), count.atLeast());
	}
}
