package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the coroutines of one call of a {@code suspend} function, because they can
 * outlast its cancellation, for example in a blocking call. <em>Thread-safe.</em>
 */
/*
 * Spring wraps the function in a Mono, which shows nothing after it was cancelled. It
 * does so again at each proxy that the call passes, and those coroutines are no children
 * of the first. But all inherit its context. So an element of that context notes each of
 * them when it runs on a thread. The element is a proxy, because Kotlin is no dependency.
 */
final class StartedCoroutines {

	private static final Class<?> KEY = Coroutines.type("kotlin.coroutines.CoroutineContext$Key");

	private static final Class<?> JOB = Coroutines.type("kotlinx.coroutines.Job");

	private static final Class<?> ELEMENT = Coroutines.type("kotlinx.coroutines.ThreadContextElement");

	private static final Object JOB_KEY = Objects
		.requireNonNull(ReflectionUtils.getField(Objects.requireNonNull(ReflectionUtils.findField(JOB, "Key")), null));

	private static final Method GET = ClassUtils.getMethod(Coroutines.type("kotlin.coroutines.CoroutineContext"), "get",
			KEY);

	private static final Method IS_COMPLETED = ClassUtils.getMethod(JOB, "isCompleted");

	private static final CompletionStage<Boolean> ENDED = CompletableFuture.completedStage(true);

	/** What each element of a context inherits, by name. */
	private static final Map<String, Method> INHERITED = Stream
		.of(Coroutines.type("kotlin.coroutines.CoroutineContext$Element$DefaultImpls").getDeclaredMethods())
		.collect(Collectors.toMap(Method::getName, Function.identity()));

	/** The coroutines that belong to a Mono. Each awaits its own children. */
	@GuardedBy("this")
	private final List<Object> roots = new ArrayList<>();

	/** The element is its own key. */
	Object asContextElement() {
		return Proxy.newProxyInstance(ELEMENT.getClassLoader(), new Class<?>[] { ELEMENT, KEY }, this::answer);
	}

	private @Nullable Object answer(Object element, Method method, Object[] arguments) {
		return switch (method.getName()) {
			case "updateThreadContext" -> {
				note(ReflectionUtils.invokeMethod(GET, arguments[0], JOB_KEY));
				yield null;
			}
			case "restoreThreadContext" -> null;
			case "getKey" -> element;
			case "equals" -> element == arguments[0];
			case "hashCode", "toString" -> ReflectionUtils.invokeMethod(method, this);
			default -> ReflectionUtils.invokeMethod(Objects.requireNonNull(INHERITED.get(method.getName())), null,
					Stream.concat(Stream.of(element), Stream.of(arguments)).toArray());
		};
	}

	private synchronized void note(@Nullable Object job) {
		if (job != null && DetachedWork.isImplementedBy(job.getClass()) && !this.roots.contains(job)) {
			this.roots.removeIf(StartedCoroutines::isCompleted);
			this.roots.add(job);
		}
	}

	private static boolean isCompleted(Object job) {
		return Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_COMPLETED, job));
	}

	/**
	 * Starts to await the function.
	 * @param mono what Spring has returned for it
	 * @return its result; after a cancellation, only when its coroutines have ended
	 */
	CompletionStage<?> toStage(Object mono, WorkControls controls) {
		CompletableFuture<?> result = ResultKind.MONO.toStage(mono, controls).toCompletableFuture();
		controls.interrupts().add(() -> result.cancel(true));
		return result.handle((value, error) -> result.isCancelled())
			.thenCompose((isCancelled) -> isCancelled ? end() : ENDED)
			.thenCompose((ended) -> result);
	}

	private CompletionStage<Boolean> end() {
		Object job = anyRunning();
		return (job != null) ? Coroutines.toStage(job).handle((value, error) -> true).thenCompose((ended) -> end())
				: ENDED;
	}

	private synchronized @Nullable Object anyRunning() {
		return this.roots.stream().filter((job) -> !isCompleted(job)).findFirst().orElse(null);
	}

}
