package io.queuestarter.internal.view.observe;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.settle.StuckHandlers.Blockage;
import io.queuestarter.internal.engine.settle.StuckHandlers.HeldKey;

/**
 * Reports a finding if stuck handlers block slots or keys. A handler is stuck if it goes
 * on although its attempt is cancelled. The queue normally releases its slot anyway, but
 * only up to a maximum number of extra threads. Further stuck handlers keep their slots.
 * In an ordered queue, each keeps its key, and so does the asynchronous work of a
 * cancelled attempt.
 */
final class StuckHandlerCheck {

	private StuckHandlerCheck() {
	}

	static List<Finding> findings(Queue queue) {
		List<Blockage> lanes = queue.figures().blockages();
		List<HeldKey> keys = queue.engines()
			.stream()
			.flatMap((engine) -> engine.stuckHandlers().heldKeys().stream())
			.sorted(Comparator.comparing(HeldKey::since))
			.toList();
		List<String> texts = new ArrayList<>();
		if (!lanes.isEmpty()) {
			int slots = lanes.stream().mapToInt(Blockage::slots).sum();
			texts.add("handlers that ignore their interrupt keep " + slots + ((slots == 1) ? " slot" : " slots")
					+ ". The page shows their stacks; give these calls a timeout. Restarting the application frees the slots.");
		}
		if (!keys.isEmpty()) {
			texts.add(describe(keys.size(), keys.get(0).call()));
		}
		return Stream.concat(lanes.stream().map(Blockage::since), keys.stream().map(HeldKey::since))
			.min(Comparator.naturalOrder())
			.map((since) -> new Finding(Kind.HANDLERS_STUCK, null, null, null, since, String.join(" ", texts)))
			.stream()
			.toList();
	}

	private static String describe(int keys, Attempt oldest) {
		return ((keys == 1) ? "1 key waits for the call for " : keys + " keys wait for calls, the oldest of them for ")
				+ oldest.delivery()
				+ (oldest.cancellation().hasLeft()
						? ", whose asynchronous result or acknowledgment is outstanding. Give such work a timeout, and if the handler takes an Acknowledgment, always call acknowledge or nack."
						: oldest.cancellation().isInterruptPostponed()
								? ", which has not returned. It is interrupted five minutes after its cancellation. Give such calls a timeout."
								: ", which ignores its interrupt. Give such calls a timeout.")
				+ " The action skip for that record frees its key, but the call may then overwrite later records.";
	}

}
