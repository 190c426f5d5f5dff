package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.FailedAttempts;

/**
 * How far the request of an attempt has come, in a queue that delivers to an endpoint.
 * <em>Thread-safe;</em> written before the attempt is answered.
 */
public final class RequestState {

	private volatile @Nullable String obstacle;

	private volatile boolean isRetry;

	private volatile @Nullable Duration delay;

	/**
	 * Notes that the request is not sent yet. A timeout then says nothing about the
	 * record.
	 * @param what what the request waits for, such as "a connection"
	 */
	public void waitsFor(String what) {
		this.obstacle = what;
	}

	/**
	 * Notes that the request is on its way.
	 * @param countsAsRetry whether a timeout raises {@link FailedAttempts#retries()}
	 */
	public void sent(boolean countsAsRetry) {
		this.obstacle = null;
		this.isRetry = countsAsRetry;
	}

	/**
	 * Notes the answer.
	 * @param countsAsRetry whether it raises {@link FailedAttempts#retries()}
	 * @param wanted time until the next attempt, or {@code null} for the usual one
	 */
	public void answered(boolean countsAsRetry, @Nullable Duration wanted) {
		this.isRetry = countsAsRetry;
		this.delay = wanted;
	}

	/**
	 * What the request waits for.
	 * @return the text, or {@code null} once it is sent
	 */
	public @Nullable String obstacle() {
		return this.obstacle;
	}

	/**
	 * Whether a failure raises {@link FailedAttempts#retries()}.
	 * @return {@code false} if the service did not get the record
	 */
	public boolean isRetry() {
		return this.isRetry;
	}

	/**
	 * Time until the next attempt.
	 * @return what the service asks for, or {@code null}
	 */
	public @Nullable Duration delay() {
		return this.delay;
	}

}
