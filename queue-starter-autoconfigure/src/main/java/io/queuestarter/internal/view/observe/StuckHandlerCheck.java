package io.queuestarter.internal.view.observe;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.settle.StuckHandlers.Blockage;

/**
 * Reports a finding if stuck handlers block slots. A handler is stuck if it ignores the
 * interrupt of its cancelled attempt. The queue normally releases its slot anyway, but
 * only up to a maximum number of extra threads. Further stuck handlers keep their slots.
 */
final class StuckHandlerCheck {

	private StuckHandlerCheck() {
	}

	static List<Finding> findings(Queue queue) {
		List<Blockage> lanes = queue.figures().blockages();
		if (lanes.isEmpty()) {
			return List.of();
		}
		int slots = lanes.stream().mapToInt(Blockage::slots).sum();
		Instant since = lanes.stream().map(Blockage::since).min(Comparator.naturalOrder()).orElseThrow();
		return List
			.of(new Finding(Kind.HANDLERS_STUCK, null, null, null, since, "handlers that ignore their interrupt keep "
					+ slots + ((slots == 1) ? " slot" : " slots")
					+ ". The page shows their stacks; give these calls a timeout. Restarting the application frees the slots."));
	}

}
