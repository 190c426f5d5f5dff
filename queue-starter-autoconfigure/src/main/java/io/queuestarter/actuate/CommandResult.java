package io.queuestarter.actuate;

/**
 * What came of a command.
 *
 * @param carriedOut whether each instance that it concerns has confirmed it
 * @param detail the same in words
 */
public record CommandResult(boolean carriedOut, String detail) {
}
