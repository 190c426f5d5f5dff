package io.queuestarter.internal.view.observe;

import java.time.Instant;
import java.util.List;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Reports a finding if slow records hold most slots of a lane while quick records wait,
 * and no tenants separate them. The finding names the setting that would separate them.
 */
final class SlowRecordCheck {

	private SlowRecordCheck() {
	}

	static List<Finding> findings(Queue queue) {
		// A full pool makes some calls slow, and more slots would make that worse.
		if (queue.findings().has(Finding.Kind.POOL_EXHAUSTED)) {
			return List.of();
		}
		for (LaneEngine lane : queue.engines()) {
			Instant since = lane.slowRecordsSince();
			if (since != null && !lane.hasTenants()) {
				String where = queue.servedLanes().isEmpty() ? "" : " of lane '" + lane.lane() + "'";
				return List.of(new Finding(Finding.Kind.SLOW_RECORDS, null, null, null, since,
						"slow records hold most slots" + where + ", while quick ones wait. " + advice(lane.settings())
								+ ", or raise dispatch.max-in-flight" + ((lane.settings().concurrency() > 0)
										? ". Either needs a listener that is thread-safe" : "")));
			}
		}
		return List.of();
	}

	private static String advice(QueueSettings settings) {
		String header = settings.properties().dispatch().tenantHeader();
		if (header != null) {
			return "None has the header '" + header + "'. Correct the name in dispatch.tenant-header";
		}

		return "Name the header of their provider or tenant in dispatch.tenant-header"
				+ ((settings.retry().sideTopic() == null && !settings.properties().isOrdered())
						? " and allow a retry.side-topic" : "");
	}

}
