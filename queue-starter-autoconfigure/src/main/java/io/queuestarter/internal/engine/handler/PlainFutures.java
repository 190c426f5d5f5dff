package io.queuestarter.internal.engine.handler;

import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * Awaits a {@link Future} that is no {@link CompletionStage}, such as the result of
 * {@code ExecutorService.submit}. Such a future has no callback, so it is polled.
 */
public final class PlainFutures {

	private static final long POLL_MILLIS = 10;

	private PlainFutures() {
	}

	/** Cancelling the stage cancels the future, and ends the polling. */
	public static CompletionStage<?> toStage(Future<?> future) {
		return poll(future::isDone, future::get, () -> future.cancel(true));
	}

	/** Awaits other work that has no callback. */
	static CompletionStage<?> poll(BooleanSupplier isDone, Callable<?> value, Runnable cancel) {
		CompletableFuture<Object> result = new CompletableFuture<>();
		poll(isDone, value, cancel, result, CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS,
				QueueThreads.likeCurrent()::runInCommonPool));
		return result;
	}

	private static void poll(BooleanSupplier isDone, Callable<?> value, Runnable cancel,
			CompletableFuture<Object> result, Executor later) {
		try {
			if (result.isCancelled()) {
				cancel.run();
			}
			else if (isDone.getAsBoolean()) {
				result.complete(value.call());
			}
			else {
				later.execute(() -> poll(isDone, value, cancel, result, later));
			}
		}
		catch (ExecutionException ex) {
			result.completeExceptionally(Objects.requireNonNullElse(ex.getCause(), ex));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			result.completeExceptionally(ex);
		}
		catch (Exception ex) {
			result.completeExceptionally(ex);
		}
	}

}
