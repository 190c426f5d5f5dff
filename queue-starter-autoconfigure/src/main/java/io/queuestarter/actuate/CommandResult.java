package io.queuestarter.actuate;

/**
 * The result of an operator's command, such as a pause, as an endpoint returns it.
 *
 * @param carriedOut whether each instance that it concerns has confirmed it
 * @param detail a sentence for the operator that explains the result
 */
public record CommandResult(boolean carriedOut, String detail) {
}
