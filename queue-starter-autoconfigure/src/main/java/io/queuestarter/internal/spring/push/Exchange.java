package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.push.EndpointException;

/**
 * One attempt to push a record to an HTTP or gRPC service. It waits for additional
 * headers such as an access token, sends the request, and turns the answer into the
 * attempt's result. It also notes how far the request has come, because a timeout before
 * it is sent says nothing about the record. <em>Thread-safe.</em>
 */
final class Exchange {

	private final Endpoint endpoint;

	private final Attempt attempt;

	private final RequestState state;

	private final Endpoint.Request request;

	private final CompletableFuture<Void> result = new CompletableFuture<>();

	/**
	 * Prepares the request. The flag of {@code sent} says whether a timeout raises the
	 * {@code kafka-retrycount} of gRPC, which counts only the retries that the service
	 * has caused.
	 */
	Exchange(Endpoint endpoint, Attempt attempt, Map<String, String> headers, byte[] body) {
		RequestState begun = attempt.beginRequest();
		this.endpoint = endpoint;
		this.attempt = attempt;
		this.state = begun;
		this.request = new Endpoint.Request(headers, body, attempt,
				() -> begun.sent(endpoint.protocol() == Protocol.GRPC));
	}

	/**
	 * Starts the exchange.
	 * @param sendExecutor sends the request if it had to wait for a token, so that its
	 * DNS lookup does not delay other queues that wait for the same token
	 * @return completes when the service has processed the record; cancelling it ends the
	 * request
	 */
	CompletableFuture<Void> begin(List<RequestAddition> additions, Executor sendExecutor) {
		this.state.waitsFor("an access token");
		if (this.attempt.isOrdered()) {
			Runnable ended = this.attempt
				.continuesLater(() -> Connections.THREADS.execute(() -> this.result.cancel(true)));
			Future<?> unused = this.result.whenComplete((done, error) -> ended.run());
		}
		List<CompletableFuture<Consumer<@Nullable Throwable>>> added = additions.stream()
			.map((addition) -> addition.begin(this.request.headers()))
			.toList();
		CompletableFuture<Void> ready = CompletableFuture.allOf(added.toArray(CompletableFuture<?>[]::new));
		// The service gets the whole timeout, however long the token takes.
		Duration time = ready.isDone() ? Duration.ZERO : this.attempt.remaining();
		Future<?> unused = ready.thenComposeAsync((none) -> send(time), ready.isDone() ? Runnable::run : sendExecutor)
			.whenComplete((answer, error) -> {
				Throwable failure = failureOf(answer, error);
				added.stream()
					.filter((addition) -> !addition.isCompletedExceptionally())
					.forEach((addition) -> addition.join().accept(failure));
				if (failure != null) {
					this.result.completeExceptionally(failure);
				}
				else {
					this.result.complete(null);
				}
			});
		return this.result;
	}

	/**
	 * Sends the request, unless the attempt has ended meanwhile.
	 * @param time the time that the attempt had left before it waited for a token, and
	 * now gets again; zero if it did not wait
	 */
	private CompletableFuture<Answer> send(Duration time) {
		if (this.attempt.isCancelled() || this.attempt.remaining().isZero()) {
			return CompletableFuture.failedFuture(new EndpointException("No time was left for the request", null));
		}
		this.attempt.extend(time);
		this.state.waitsFor("a connection");
		try {
			CompletableFuture<Answer> answer = this.endpoint.send(this.request);
			Future<?> unused = this.result.whenComplete((done, error) -> answer.cancel(true));
			return answer;
		}
		catch (RuntimeException ex) {
			// For example an unreadable certificate. The record may be fine.
			return CompletableFuture.failedFuture(new EndpointException("Request could not be sent", ex));
		}
	}

	/**
	 * Returns the attempt's failure, or null. It also notes the delay that the service
	 * has asked for, and whether the answer raises the {@code kafka-retrycount} of gRPC.
	 */
	private @Nullable Throwable failureOf(@Nullable Answer answer, @Nullable Throwable error) {
		if (answer == null) {
			return (error instanceof CompletionException) ? Objects.requireNonNullElse(error.getCause(), error) : error;
		}
		this.state.answered(this.endpoint.protocol() == Protocol.GRPC && answer.verdict() == Answer.Verdict.RETRY,
				answer.delay());
		return answer.failure();
	}

}
