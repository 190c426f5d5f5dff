package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.FailedAttempts;

/**
 * The progress of one attempt's request in a push queue, which sends its records to an
 * HTTP or gRPC endpoint. If the attempt fails or times out, this shows whether the
 * service got the record, and which retry delay it asked for. <em>Thread-safe;</em>
 * written before the result of the attempt is reported.
 */
public final class RequestState {

	private volatile @Nullable String obstacle;

	private volatile boolean countsAsRetry;

	private volatile @Nullable Duration delay;

	/**
	 * Notes that the request is not sent yet. A timeout is then not the fault of the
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
		this.countsAsRetry = countsAsRetry;
	}

	/**
	 * Notes the service's response.
	 * @param countsAsRetry whether it raises {@link FailedAttempts#retries()}
	 * @param requestedDelay time until the next attempt, or {@code null} for the
	 * configured delay
	 */
	public void answered(boolean countsAsRetry, @Nullable Duration requestedDelay) {
		this.countsAsRetry = countsAsRetry;
		this.delay = requestedDelay;
	}

	/**
	 * What the request waits for.
	 * @return the text, or {@code null} once it is sent
	 */
	public @Nullable String obstacle() {
		return this.obstacle;
	}

	/**
	 * Whether a failure raises {@link FailedAttempts#retries()}, the number of retries
	 * that the service itself has caused.
	 * @return {@code false} if the service did not get the record
	 */
	public boolean countsAsRetry() {
		return this.countsAsRetry;
	}

	/**
	 * Time until the next attempt.
	 * @return what the service asks for, or {@code null}
	 */
	public @Nullable Duration delay() {
		return this.delay;
	}

}
