package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.springframework.core.CoroutinesUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Supports handlers that are Kotlin {@code suspend} functions or return a {@code Job}. It
 * uses reflection, because most applications do not have Kotlin's libraries.
 *
 * @since 0.1.0
 */
public final class Coroutines {

	/**
	 * The libraries that Spring needs to call a {@code suspend} function, each by a class
	 * that shows its presence.
	 */
	private static final Map<String, String> LIBRARIES = Map.of("kotlin.reflect.full.KClasses",
			"org.jetbrains.kotlin:kotlin-reflect", "kotlinx.coroutines.reactor.MonoKt",
			"org.jetbrains.kotlinx:kotlinx-coroutines-reactor", "reactor.core.publisher.Mono",
			"io.projectreactor:reactor-core");

	private static final @Nullable Class<?> JOB = find("kotlinx.coroutines.Job");

	private static final @Nullable Class<?> FUTURES = find("kotlinx.coroutines.future.FutureKt");

	private static final @Nullable Method START = (JOB != null) ? ClassUtils.getMethodIfAvailable(JOB, "start") : null;

	private static final @Nullable Method AS_FUTURE = (JOB != null && FUTURES != null)
			? ClassUtils.getMethodIfAvailable(FUTURES, "asCompletableFuture", JOB) : null;

	private Coroutines() {
	}

	private static @Nullable Class<?> find(String name) {
		ClassLoader loader = Coroutines.class.getClassLoader();
		return ClassUtils.isPresent(name, loader) ? ClassUtils.resolveClassName(name, loader) : null;
	}

	/**
	 * The missing dependencies without which a handler method cannot be called.
	 * @return group and artifact of each; empty unless it is a {@code suspend} function
	 */
	public static List<String> missingFor(Method method) {
		return LIBRARIES.entrySet()
			.stream()
			.filter((library) -> KotlinDetector.isSuspendingFunction(method)
					&& !ClassUtils.isPresent(library.getKey(), null))
			.map(Map.Entry::getValue)
			.sorted()
			.toList();
	}

	static boolean isJob(Class<?> type) {
		return JOB != null && JOB.isAssignableFrom(type);
	}

	static boolean canAwait(Class<?> type) {
		return AS_FUTURE != null && isJob(type);
	}

	/**
	 * Converts a job to a future, and starts the job if it is lazy. Cancelling the future
	 * cancels the job.
	 */
	static CompletionStage<?> toStage(Object job) {
		ReflectionUtils.invokeMethod(Objects.requireNonNull(START), job);
		return (CompletionStage<?>) Objects
			.requireNonNull(ReflectionUtils.invokeMethod(Objects.requireNonNull(AS_FUTURE), null, job));
	}

	/**
	 * Cancels a job that completes only when its code has ended. Another job, such as a
	 * {@code CompletableDeferred}, would hide the end of the work that completes it.
	 */
	static void cancelIfCoroutine(Object job) {
		if (type("kotlinx.coroutines.CoroutineScope").isInstance(job)) {
			ReflectionUtils.invokeMethod(
					ClassUtils.getMethod(Objects.requireNonNull(JOB), "cancel", CancellationException.class), job,
					new CancellationException("The attempt was cancelled"));
		}
	}

	static Class<?> type(String name) {
		return Objects.requireNonNull(find(name), name);
	}

	/**
	 * Calls a {@code suspend} function as Spring Kafka does. The thread-local keeps its
	 * present value on each thread of the coroutine and of its children.
	 * @param started gets the coroutines of the call, or is {@code null}
	 */
	static @Nullable Object call(Object bean, Method method, Object arguments, ThreadLocal<?> local,
			@Nullable StartedCoroutines started) throws ReflectiveOperationException {
		Object context = Calls.PLUS.invoke(Calls.UNCONFINED.invoke(null),
				Calls.ELEMENT.invoke(null, local, local.get()));
		if (started != null) {
			context = Calls.PLUS.invoke(context, started.asContextElement());
		}
		return Calls.INVOKE.invoke(null, context, method, bean, arguments);
	}

	/** Loaded only for a {@code suspend} function. */
	private static final class Calls {

		static final Class<?> CONTEXT = type("kotlin.coroutines.CoroutineContext");

		static final Method PLUS = ClassUtils.getMethod(CONTEXT, "plus", CONTEXT);

		static final Method UNCONFINED = ClassUtils.getMethod(type("kotlinx.coroutines.Dispatchers"), "getUnconfined");

		static final Method ELEMENT = ClassUtils.getMethod(type("kotlinx.coroutines.ThreadContextElementKt"),
				"asContextElement", ThreadLocal.class, Object.class);

		static final Method INVOKE = ClassUtils.getMethod(CoroutinesUtils.class, "invokeSuspendingFunction", CONTEXT,
				Method.class, Object.class, Object[].class);

	}

}
