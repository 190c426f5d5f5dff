package io.queuestarter.internal.spring.outbox;

import org.jspecify.annotations.Nullable;

/**
 * The row counts of a service's outbox, for operators. They cover all instances, because
 * these share the table.
 *
 * @param due rows that should have been sent, or {@code null} if unknown
 * @param oldestSeconds time since the oldest of them became due, or {@code null} if
 * unknown
 * @param refused how many of them have failed, or {@code null} if unknown
 * @param scheduled rows that are not due, or {@code null} if unknown
 * @param behind whether a row has been due for over a minute, rows wait that no instance
 * sends, or the table cannot be read
 * @param text the state in a sentence
 */
public record OutboxStatus(@Nullable Long due, @Nullable Double oldestSeconds, @Nullable Long refused,
		@Nullable Long scheduled, boolean behind, String text) {

}
