package io.queuestarter.internal.view.observe;

import java.util.List;
import java.util.Objects;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.queue.Queue;

/** The findings about the keys of an ordered queue. */
final class OrderCheck {

	private OrderCheck() {
	}

	/** Without a record that waits, there is nothing to decide. */
	static List<Finding> failingKeys(Queue queue) {
		return queue.figures()
			.pausedByFailingKeys()
			.stream()
			.limit(1)
			.filter((circuit) -> queue.deadLetterPaused(true) > 0)
			.map((circuit) -> Finding.of(Kind.KEYS_FAILING, null, Objects.requireNonNullElseGet(circuit
				.since(), queue.time()::now), "ten or more keys have failed in a row, so their records are paused. "
						+ "If the handler is broken, fix it; the first success ends the pause. "
						+ "If the records are bad, dead-letter them now on the page, or with endpoint queuedlq, action give-up"
						+ (queue.settings().holdsKeys() ? "" : ". Otherwise that happens after retry.give-up-after")
						+ (queue.settings().properties().isOrderedByKey()
								? ". To end all records of these keys instead of the first, use endpoint queues, action dead-letter-failing-keys or skip-failing-keys"
								: "")))
			.toList();
	}

}
