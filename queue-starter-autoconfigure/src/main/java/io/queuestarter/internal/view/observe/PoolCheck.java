package io.queuestarter.internal.view.observe;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.failure.FailureClassifier;
import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding if handlers exhaust a connection pool in a way that needs no permit:
 * outside of Spring's transactions, or on other threads. <em>Confined to its task.</em>
 */
public final class PoolCheck {

	private static final String CHECK = "connection pool";

	/** Reading a stack can pause the JVM, so only a few calls of each lane are read. */
	private static final int SAMPLED_CALLS = 16;

	/**
	 * A finding appears after this many signs, and clears after this many checks without
	 * one.
	 */
	private static final int CHECKS = 3;

	private final Queues queues;

	private final Supplier<Optional<ConnectionPool>> exhausted;

	private final Map<Queue, Signs> signs = new HashMap<>();

	/**
	 * Creates the check.
	 * @param exhausted finds a pool whose connections are all in use
	 */
	public PoolCheck(Queues queues, Supplier<Optional<ConnectionPool>> exhausted) {
		this.queues = queues;
		this.exhausted = exhausted;
	}

	public void check() {
		this.signs.keySet().removeIf(Queue::isClosed);
		Optional<ConnectionPool> pool = this.queues.all().stream().anyMatch((queue) -> queue.figures().inFlight() > 0)
				? this.exhausted.get() : Optional.empty();
		for (Queue queue : this.queues.all()) {
			pool.flatMap((full) -> describe(queue, full.size()))
				.ifPresentOrElse((text) -> seen(queue, text), () -> missed(queue));
		}
	}

	private void seen(Queue queue, String text) {
		Signs own = this.signs.computeIfAbsent(queue, (first) -> new Signs());
		own.missed = 0;
		if (++own.seen == CHECKS) {
			queue.findings().report(CHECK, Finding.Kind.POOL_EXHAUSTED, Stream.of(text));
		}
	}

	private void missed(Queue queue) {
		Signs own = this.signs.get(queue);
		if (own != null && ++own.missed == CHECKS) {
			this.signs.remove(queue);
			queue.findings().report(CHECK, List.of());
		}
	}

	private static Optional<String> describe(Queue queue, int size) {
		String problem = "all " + size + " connections of a database pool are in use, so web requests may wait, too. ";
		String cure = "lower dispatch.max-in-flight, so that all queues on that pool add up to "
				+ ConnectionPool.handlerShareOf(size);
		for (LaneEngine lane : queue.engines()) {
			List<Attempt> attempts = lane.attempts();
			if (waitsWithoutPermit(attempts)) {
				return Optional
					.of(problem + "Handlers take connections outside of the application's transaction managers. "
							+ "Put their statements into a @Transactional method, or " + cure);
			}
			if (attempts.stream()
				.filter((attempt) -> attempt.cancellation().hasLeft() && attempt.request() == null)
				.count() > size) {
				return Optional.of(problem
						+ "The queue cannot limit the transactions of asynchronous handlers. If they use that pool, "
						+ cure);
			}
		}
		return Optional.empty();
	}

	/** A call that holds a permit waits only because others have exhausted the pool. */
	private static boolean waitsWithoutPermit(List<Attempt> attempts) {
		List<Attempt> running = attempts.stream()
			.filter((attempt) -> !attempt.clock().holdsPermit() && !attempt.clock().isWaitingForPermit())
			.toList();
		int samples = Math.min(SAMPLED_CALLS, running.size());
		return running.size() > 1 && IntStream.range(0, samples)
			.mapToObj((index) -> running.get(index * running.size() / samples))
			.anyMatch((attempt) -> FailureClassifier.waitsForConnection(attempt.cancellation().stack())
					&& !attempt.clock().holdsPermit());
	}

	private static final class Signs {

		int seen;

		/** Checks since the last sign. */
		int missed;

	}

}
