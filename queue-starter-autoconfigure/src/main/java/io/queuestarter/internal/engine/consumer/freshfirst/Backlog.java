package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * A snapshot of the old records that {@code fresh-first} has jumped over in one
 * partition, and that are processed beside the new records.
 *
 * @param records number of old records that are left; 0 for an ordinary partition
 * @param unread offsets of the old records that are not polled yet
 * @param perSecond recent number of old records that are finished per second
 * @param newSince time since which the next new record waits, or {@code null} if none
 * does
 * @param threatenedSince time since which old records go first because retention may
 * delete them, or {@code null}
 */
public record Backlog(long records, OffsetRanges unread, double perSecond, @Nullable Instant newSince,
		@Nullable Instant threatenedSince) {

	/** Nothing waits. */
	public static final Backlog NONE = new Backlog(0, OffsetRanges.EMPTY, 0, null, null);

}
