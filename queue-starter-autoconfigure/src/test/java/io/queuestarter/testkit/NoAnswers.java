package io.queuestarter.testkit;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;

/**
 * Notes every answer and draws no consequence.
 */
public final class NoAnswers implements AttemptResultListener {

	private final List<String> received = new CopyOnWriteArrayList<>();

	public List<String> received() {
		return this.received;
	}

	@Override
	public void handled(Attempt attempt) {
		attempt.claim();
		this.received.add("handled");
	}

	@Override
	public void failed(Attempt attempt, Throwable error) {
		attempt.claim();
		this.received.add("failed");
	}

	@Override
	public void failedTogether(Attempt attempt, Throwable error) {
		this.received.add("failedTogether");
	}

	@Override
	public void notReached(Attempt attempt) {
		this.received.add("notReached");
	}

	@Override
	public void retryAfter(Attempt attempt, Duration delay) {
		this.received.add("retryAfter " + delay);
	}

	@Override
	public void rejected(Attempt attempt, String reason) {
		this.received.add("rejected " + reason);
	}

	@Override
	public void notStarted(Delivery queued, Throwable error) {
		this.received.add("notStarted");
	}

	@Override
	public void abandoned(Attempt attempt) {
		this.received.add("abandoned");
	}

}
