package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/**
 * Awaits a {@link Thread}, or the {@code Disposable} of a subscription. Both show their
 * end, but not every failure: a subscription shows none, and a thread only one that
 * happens after the handler has returned.
 */
final class DetachedWork {

	private static final Pattern TYPES = Pattern
		.compile("java\\.lang\\.Thread|(reactor\\.core|io\\.reactivex\\..*)\\.Disposable");

	/** Cached, because each result of a handler is checked. */
	private static final Map<Class<?>, Optional<Class<?>>> DISPOSABLES = new ConcurrentReferenceHashMap<>();

	private DetachedWork() {
	}

	/** Whether a type is exactly {@code Thread} or {@code Disposable}. */
	static boolean isBaseType(Class<?> type) {
		return TYPES.matcher(type.getName()).matches();
	}

	static boolean isImplementedBy(Class<?> type) {
		return Thread.class.isAssignableFrom(type)
				|| DISPOSABLES.computeIfAbsent(type, DetachedWork::disposableOf).isPresent();
	}

	private static Optional<Class<?>> disposableOf(Class<?> type) {
		return isBaseType(type) ? Optional.of(type)
				: Stream.<Class<?>>concat(Stream.of(type.getInterfaces()), Stream.ofNullable(type.getSuperclass()))
					.map(DetachedWork::disposableOf)
					.flatMap(Optional::stream)
					.findFirst();
	}

	/** Cancelling the stage interrupts the thread, or disposes of the subscription. */
	static CompletionStage<?> toStage(Object work) {
		if (work instanceof Thread thread) {
			return endOf(thread);
		}
		Class<?> type = DISPOSABLES.computeIfAbsent(work.getClass(), DetachedWork::disposableOf).orElseThrow();
		Method isDisposed = ClassUtils.getMethod(type, "isDisposed");
		return PlainFutures.poll(() -> Boolean.TRUE.equals(ReflectionUtils.invokeMethod(isDisposed, work)), () -> true,
				() -> ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "dispose"), work));
	}

	private static CompletionStage<?> endOf(Thread thread) {
		if (thread.getState() == Thread.State.NEW) {
			return CompletableFuture.failedFuture(new IllegalStateException(
					"The handler returned a thread that was never started; do its work in the handler"));
		}
		CompletableFuture<Boolean> failure = new CompletableFuture<>();
		// A thread that has ended has no handler.
		Thread.UncaughtExceptionHandler own = thread.getUncaughtExceptionHandler();
		if (own != null) {
			thread.setUncaughtExceptionHandler((dying, error) -> {
				failure.completeExceptionally(error);
				own.uncaughtException(dying, error);
			});
		}
		return PlainFutures.poll(() -> !thread.isAlive(), () -> !failure.isDone() || failure.get(), thread::interrupt);
	}

}
