package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The calls of one instance that still run, although the queue has cancelled them. Their
 * records may have been retried or dead-lettered since, so no partition shows them.
 *
 * @param count their number
 * @param oldest up to three of them, the oldest first
 */
public record StuckCalls(int count, List<Call> oldest) {

	private static final int MAX_LISTED = 3;

	public static StuckCalls of(Queue queue) {
		List<Attempt> all = queue.figures().stuckCalls();
		long now = queue.time().nanoTime();
		return new StuckCalls(all.size(),
				all.stream()
					.sorted(Comparator.comparingLong((attempt) -> attempt.clock().openedNanos() - now))
					.limit(MAX_LISTED)
					.map((attempt) -> Call.of(attempt, now))
					.toList());
	}

	/**
	 * One call.
	 *
	 * @param position where its record was first read, such as {@code trips-0@42}; of a
	 * batch, one record
	 * @param running time since it began
	 * @param stack what it is doing, the innermost call first
	 */
	public record Call(String position, Duration running, List<String> stack) {

		static Call of(Attempt attempt, long nowNanos) {
			Delivery delivery = attempt.delivery();
			return new Call(delivery.source() + "@" + delivery.polled().sourceOffset(),
					Duration.ofNanos(nowNanos - attempt.clock().openedNanos()).truncatedTo(ChronoUnit.MILLIS),
					attempt.cancellation()
						.stack()
						.stream()
						.limit(PartitionStatuses.MAX_STACK_FRAMES)
						.map(StackTraceElement::toString)
						.toList());
		}

	}

}
