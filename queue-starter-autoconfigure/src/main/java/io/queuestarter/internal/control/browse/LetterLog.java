package io.queuestarter.internal.control.browse;

import org.apache.kafka.common.Uuid;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Offsets of a partition and which of them are resolved.
 *
 * @param topic id of its topic
 * @param span start and end offset
 * @param resolved resolved offsets
 */
public record LetterLog(Uuid topic, LogSpan span, Resolved resolved) {

	/**
	 * Lowest unresolved offset.
	 */
	long first() {
		return this.resolved.next(this.span.start());
	}

	/**
	 * A number that changes if an unresolved offset within limits is resolved or deleted.
	 */
	long fingerprint(long from, long end) {
		long open = Math.min(this.resolved.next(Math.max(from, this.span.start())), end);
		OffsetRanges done = this.resolved.above().between(open, end);
		return ((end - open - done.count()) << Integer.SIZE) + done.hashCode();
	}

}
