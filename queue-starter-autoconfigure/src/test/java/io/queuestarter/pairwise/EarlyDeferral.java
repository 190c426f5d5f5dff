package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Defers keys, tenants and lanes long before a window is full, which the few records of a
 * life could never fill.
 */
final class EarlyDeferral {

	private static final int MIN_RECORDS = 3;

	private EarlyDeferral() {
	}

	/**
	 * Returns the number of keys that it has deferred. As the queue does, it defers only
	 * as many as fit into the brokers' metadata.
	 */
	static int deferKeys(Queue queue, int metadataLimit) {
		AckedSetCodec codec = new AckedSetCodec();
		codec.limitTo(Math.min(metadataLimit, AckedSetCodec.MAX_LENGTH));
		Map<Object, List<Delivery>> byKey = new LinkedHashMap<>();
		queue.records().forEach((open) -> open.forEach((delivery) -> {
			if (delivery.order().isDeferrable() && !delivery.isInBacklog() && !delivery.isEnded()) {
				byKey.computeIfAbsent(delivery.polled().orderKey(), (key) -> new ArrayList<>()).add(delivery);
			}
		}));
		int deferred = 0;
		Set<PartitionRange> ranges = new LinkedHashSet<>();
		queue.records().forEach((open) -> open.forEach((delivery) -> ranges.add(delivery.range())));
		for (PartitionRange range : ranges) {
			if (range.backlogs() instanceof BacklogTable table && !range.ranges().isRevoked()
					&& !range.suspects().exist()
					&& table.parties().deferWhile(() -> true, (last) -> !range.role().allowsSkipping())) {
				deferred++;
			}
		}
		for (List<Delivery> records : byKey.values()) {
			PartitionRange range = records.get(0).range();
			if (records.size() >= MIN_RECORDS && !range.ranges().isRevoked() && !range.suspects().exist()
					&& range.backlogs() instanceof BacklogTable table && table.mayDefer()
					&& range.backlogs().size() < Math.min(64, codec.maxKeys())
					&& !table.keys().obstacles().hasFinishedOutOfTurn(records.get(0))) {
				table.keys().defer(Set.of(DeliveryOrder.digestOf(records.get(0))));
				deferred++;
			}
		}
		for (PartitionRange range : ranges) {
			deferred += (range.role().allowsSkipping() && deferTenant(range, codec.maxKeys())) ? 1 : 0;
		}
		return deferred;
	}

	/** Only now and then, so that deferred tenants share keys with the others. */
	private static boolean deferTenant(PartitionRange range, int maxEntries) {
		if (!(range.backlogs() instanceof BacklogTable table) || !table.mayDefer() || range.ranges().isRevoked()
				|| range.suspects().exist() || range.outstandingInLedger() % 3 > 0 || table.size() >= maxEntries / 4
				|| !range.window().wouldFit(range.ledger().span(), range.outstandingInLedger(), maxEntries * 4 / 5)) {
			return false;
		}
		return table.parties()
			.inLedger()
			.entrySet()
			.stream()
			.limit(1)
			.anyMatch((party) -> table.parties().defer(party.getKey(), party.getValue()));
	}

}
