package io.queuestarter.internal.control.browse.resolved;

import org.apache.kafka.common.Uuid;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * A snapshot of one dead-letter partition: which offsets it has, and which of them are
 * resolved.
 *
 * @param span start and end offset
 */
public record LetterLog(Uuid topicId, LogSpan span, Resolved resolved) {

	/**
	 * Lowest unresolved offset.
	 */
	public long firstUnresolved() {
		return this.resolved.nextUnresolved(this.span.start());
	}

	/**
	 * A hash of the unresolved offsets in a span. It changes if one of them is resolved
	 * or deleted, which shows that an earlier count of the span is stale.
	 */
	public long fingerprint(long from, long end) {
		long open = Math.min(this.resolved.nextUnresolved(Math.max(from, this.span.start())), end);
		OffsetRanges done = this.resolved.above().between(open, end);
		return ((end - open - done.count()) << Integer.SIZE) + done.hashCode();
	}

}
