package io.queuestarter.internal.engine.admission;

import java.util.List;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.room.BacklogStrategies;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.room.QueuedSurplus;
import io.queuestarter.internal.engine.waiting.Refetcher;

/** Creates unblockers for tests that have a lane, but no queue. */
public final class Unblockers {

	private Unblockers() {
	}

	public static PartitionUnblocker unordered(Lane lane, TimeSource time) {
		List<Lane> lanes = List.of(lane);
		SurplusRule rule = new SurplusRule(new SlowLanes(lanes, 0, time), false, (topic) -> false);
		return new PartitionUnblocker(
				new BacklogStrategies.Settings(Ordering.UNORDERED, Deferring.UNSUPPORTED, false, () -> true, List.of()),
				lanes, new Refetcher(Readers.NONE, 0, 0, 0, new LostRecords(""), time),
				new QueuedSurplus(lanes, rule, null), new LogLimit(time::nanoTime), time.nanoTime());
	}

}
