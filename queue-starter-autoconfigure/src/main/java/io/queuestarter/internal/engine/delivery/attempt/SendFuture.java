package io.queuestarter.internal.engine.delivery.attempt;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The result of a handler's send, or a stage that is derived from it. It notes whether
 * the handler would learn of a failure: by waiting for this future, or through a stage
 * that replaces an exception by a result. A derived stage passes that on to the futures
 * whose failures it receives. <em>Thread-safe.</em>
 *
 * @param <T> the value
 */
final class SendFuture<T> extends CompletableFuture<T> {

	/** Completes once the handler would learn of a failure. */
	private final CompletableFuture<Boolean> watched = new CompletableFuture<>();

	/** Completes once a wait of the handler has ended, perhaps by a timeout. */
	private final CompletableFuture<Boolean> joined = new CompletableFuture<>();

	boolean isWatched() {
		return this.watched.isDone();
	}

	CompletionStage<Boolean> joined() {
		return this.joined;
	}

	private void watch() {
		this.watched.complete(true);
	}

	/** Notes that this future fails if the source fails. */
	@SuppressWarnings("FutureReturnValueIgnored")
	private void follow(CompletionStage<?> source) {
		if (source instanceof SendFuture<?> send) {
			this.watched.thenAccept(send.watched::complete);
			this.joined.thenAccept(send.joined::complete);
		}
	}

	@Override
	public <U> CompletableFuture<U> newIncompleteFuture() {
		SendFuture<U> derived = new SendFuture<>();
		derived.follow(this);
		return derived;
	}

	/** The timer of {@code orTimeout} calls this. */
	@Override
	public boolean completeExceptionally(Throwable error) {
		boolean isCompleted = super.completeExceptionally(error);
		if (isWatched()) {
			this.joined.complete(true);
		}
		return isCompleted;
	}

	@Override
	public T join() {
		watch();
		try {
			return super.join();
		}
		finally {
			this.joined.complete(true);
		}
	}

	@Override
	public T get() throws InterruptedException, ExecutionException {
		watch();
		try {
			return super.get();
		}
		finally {
			this.joined.complete(true);
		}
	}

	@Override
	public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
		watch();
		try {
			return super.get(timeout, unit);
		}
		finally {
			this.joined.complete(true);
		}
	}

	@Override
	public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> step) {
		watch();
		return super.handle(step);
	}

	@Override
	public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> step) {
		return handleAsync(step, defaultExecutor());
	}

	@Override
	public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> step, Executor executor) {
		watch();
		return super.handleAsync(step, executor);
	}

	@Override
	public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> step) {
		watch();
		return super.exceptionally(step);
	}

	@Override
	public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> step) {
		return exceptionallyAsync(step, defaultExecutor());
	}

	@Override
	public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> step, Executor executor) {
		watch();
		return super.exceptionallyAsync(step, executor);
	}

	@Override
	public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> step) {
		watch();
		return super.exceptionallyCompose(step);
	}

	@Override
	public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> step) {
		return exceptionallyComposeAsync(step, defaultExecutor());
	}

	@Override
	public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> step,
			Executor executor) {
		watch();
		return super.exceptionallyComposeAsync(step, executor);
	}

	@Override
	public <U, V> CompletableFuture<V> thenCombine(CompletionStage<? extends U> other,
			BiFunction<? super T, ? super U, ? extends V> step) {
		return following(other, super.thenCombine(other, step));
	}

	@Override
	public <U, V> CompletableFuture<V> thenCombineAsync(CompletionStage<? extends U> other,
			BiFunction<? super T, ? super U, ? extends V> step) {
		return thenCombineAsync(other, step, defaultExecutor());
	}

	@Override
	public <U, V> CompletableFuture<V> thenCombineAsync(CompletionStage<? extends U> other,
			BiFunction<? super T, ? super U, ? extends V> step, Executor executor) {
		return following(other, super.thenCombineAsync(other, step, executor));
	}

	@Override
	public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> step) {
		SendFuture<U> link = new SendFuture<>();
		return following(link, super.thenCompose((value) -> link.followed(step.apply(value))));
	}

	@Override
	public <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> step) {
		return thenComposeAsync(step, defaultExecutor());
	}

	@Override
	public <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> step,
			Executor executor) {
		SendFuture<U> link = new SendFuture<>();
		return following(link, super.thenComposeAsync((value) -> link.followed(step.apply(value)), executor));
	}

	private CompletionStage<T> followed(CompletionStage<T> source) {
		follow(source);
		return source;
	}

	private static <U> CompletableFuture<U> following(CompletionStage<?> source, CompletableFuture<U> derived) {
		((SendFuture<U>) derived).follow(source);
		return derived;
	}

}
