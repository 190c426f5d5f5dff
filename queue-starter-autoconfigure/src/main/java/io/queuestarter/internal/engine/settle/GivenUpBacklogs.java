package io.queuestarter.internal.engine.settle;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.limit.Outages;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * The backlogs in the log that an operator has given up during an outage pause. Their
 * records are dead-lettered as they are read again, for as long as that pause lasts.
 * <em>Thread-safe.</em>
 */
final class GivenUpBacklogs {

	private final Outages outages;

	private final Map<BacklogStrategy.Backlog, GivenUp> backlogs = new ConcurrentHashMap<>();

	GivenUpBacklogs(Outages outages) {
		this.outages = outages;
	}

	/**
	 * Gives up the backlogs of some records that wait for the end of a pause.
	 * @param dryRun whether to only count
	 * @return roughly the number of their records in the log
	 */
	long giveUp(List<Delivery> paused, boolean dryRun) {
		Map<BacklogStrategy.Backlog, GivenUp> found = new LinkedHashMap<>();
		for (Delivery delivery : paused) {
			BacklogStrategy.Backlog backlog = delivery.isInBacklog() ? delivery.range().backlogs().partyOf(delivery)
					: null;
			OutagePause pause = this.outages.pauseOf(delivery);
			if (backlog != null && pause != null) {
				found.put(backlog, new GivenUp(backlog.shownEnd(), pause, pause.lastChangeNanos()));
			}
		}
		if (!dryRun) {
			this.backlogs.putAll(found);
		}
		return found.keySet().stream().mapToLong(BacklogStrategy.Backlog::shownInLog).sum();
	}

	/** Whether a record is to be dead-lettered. Takes no lock. */
	boolean cover(Delivery delivery) {
		BacklogStrategy.Backlog backlog = this.backlogs.isEmpty() ? null
				: delivery.range().backlogs().partyOf(delivery);
		GivenUp givenUp = (backlog != null) ? this.backlogs.get(backlog) : null;
		return givenUp != null && delivery.offset() < givenUp.end() && givenUp.lasts();
	}

	void forgetEndedPauses() {
		this.backlogs.values().removeIf((givenUp) -> !givenUp.lasts());
	}

	/**
	 * What was given up of one backlog.
	 *
	 * @param end the offset at which it ended then
	 * @param sinceNanos the start of the pause, which tells it from a later one
	 */
	private record GivenUp(long end, OutagePause pause, long sinceNanos) {

		boolean lasts() {
			return this.pause.isPaused() && this.pause.lastChangeNanos() == this.sinceNanos;
		}

	}

}
