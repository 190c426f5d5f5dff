package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.OrderMarks;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Follows the parties whose records are in a ledger, so that one can be deferred with the
 * ranges in which it has only finished records. For that, each record knows the offset of
 * the one before it in its party. <em>Consumer thread only.</em>
 */
final class PartiesInLedger {

	/** Fewer parties are not worth forgetting. */
	private static final int MIN_FORGOTTEN = 1_024;

	private final PartitionRange range;

	/** The last offset of each party, by digest. */
	private final Map<Long, long[]> lastOffsets = new HashMap<>();

	private int forgetAt = MIN_FORGOTTEN;

	PartiesInLedger(PartitionRange range) {
		this.range = range;
	}

	/** Notes a record that has entered the ledger unsettled. */
	void add(Delivery delivery, long digest) {
		long[] last = this.lastOffsets.computeIfAbsent(digest, (same) -> new long[] { -1 });
		delivery.order().setParty(new OrderMarks.Party(digest, last[0]));
		last[0] = delivery.offset();
		if (this.lastOffsets.size() > this.forgetAt) {
			this.lastOffsets.keySet().retainAll(unfinished().keySet());
			this.forgetAt = MIN_FORGOTTEN + 2 * this.range.outstandingInLedger();
		}
	}

	/** Notes a record that the ledger has settled without running it. */
	void addFinished(long digest, long offset) {
		long[] last = this.lastOffsets.get(digest);
		if (last != null) {
			last[0] = offset;
		}
	}

	/** The unfinished records of each party, by offset. */
	Map<Long, List<Delivery>> unfinished() {
		Map<Long, List<Delivery>> parties = new LinkedHashMap<>();
		this.range.ledger().forEachOutstanding((delivery) -> {
			if (delivery.order().party() instanceof OrderMarks.Party party) {
				parties.computeIfAbsent(party.digest(), (same) -> new ArrayList<>()).add(delivery);
			}
		});
		return parties;
	}

	/** The offsets after a party's first unfinished record at which it has no other. */
	OffsetRanges finished(long digest, List<Delivery> unfinished) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		for (int index = 0; index < unfinished.size(); index++) {
			long last = (index + 1 < unfinished.size())
					? Objects.requireNonNull(unfinished.get(index + 1).order().party()).previous()
					: Objects.requireNonNull(this.lastOffsets.get(digest))[0];
			if (last > unfinished.get(index).offset()) {
				ranges.add(unfinished.get(index).offset() + 1, last);
			}
		}
		return ranges.build();
	}

}
