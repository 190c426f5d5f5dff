package io.queuestarter.internal.engine.handler;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * Awaits a {@link Future} that is no {@link CompletionStage}, such as the result of
 * {@code ExecutorService.submit}. Such a future has no callback, so it is polled.
 */
final class PlainFutures {

	private static final long POLL_MILLIS = 10;

	private PlainFutures() {
	}

	/** Cancelling the stage cancels the future, and ends the polling. */
	static CompletionStage<?> toStage(Future<?> future) {
		CompletableFuture<Object> result = new CompletableFuture<>();
		poll(future, result, CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS,
				QueueThreads.likeCurrent()::runInCommonPool));
		return result;
	}

	private static void poll(Future<?> future, CompletableFuture<Object> result, Executor later) {
		try {
			if (result.isCancelled()) {
				future.cancel(true);
			}
			else if (future.isDone()) {
				result.complete(future.get());
			}
			else {
				later.execute(() -> poll(future, result, later));
			}
		}
		catch (ExecutionException ex) {
			result.completeExceptionally(Objects.requireNonNullElse(ex.getCause(), ex));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			result.completeExceptionally(ex);
		}
		catch (RuntimeException ex) {
			result.completeExceptionally(ex);
		}
	}

}
