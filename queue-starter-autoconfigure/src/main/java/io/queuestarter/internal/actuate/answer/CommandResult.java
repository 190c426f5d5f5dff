package io.queuestarter.internal.actuate.answer;

import org.jspecify.annotations.Nullable;

/**
 * The result of an operator's command, such as a pause, as an endpoint returns it.
 *
 * @param carriedOut whether each instance that it concerns has confirmed it
 * @param detail a sentence for the operator that explains the result
 * @param plan what an action on keys or on a tenant would do or does, or {@code null} for
 * any other command
 */
public record CommandResult(boolean carriedOut, String detail, @Nullable KeyPlan plan) {

	public CommandResult(boolean carriedOut, String detail) {
		this(carriedOut, detail, null);
	}
}
