package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The old records of a partition whose new ones go first.
 *
 * @param records number of old records that are left; 0 for an ordinary partition
 * @param unread offsets of those that are not polled yet
 * @param perSecond number by which they shrink each second, lately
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
