package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/**
 * How a handler method signals that its work is done, so that its record can be settled.
 * The kind follows from the method's signature. Results that the queue cannot await, such
 * as a {@code Flux} or a plain {@code Future}, are refused, because the record would be
 * committed before its work is done.
 */
enum ResultKind {

	/** The method's return. */
	RETURN,

	/** A call of the {@link Acknowledgment} parameter. */
	ACKNOWLEDGMENT,

	/** Completion of the {@link CompletionStage} returned. */
	STAGE,

	/**
	 * Completion of the {@code Mono} returned, or of a Kotlin {@code suspend} function.
	 */
	MONO,

	/**
	 * Completion of a plain {@link Future} that the signature does not declare. Startup
	 * cannot refuse it, so it is polled.
	 */
	PLAIN_FUTURE,

	/** Completion of the Kotlin {@code Job} returned. */
	JOB,

	/** The end of a thread or subscription that the signature does not declare. */
	DETACHED,

	/** Completion of all the work in the collection or other container returned. */
	ALL;

	private static final boolean REACTOR = ClassUtils.isPresent("reactor.core.publisher.Mono",
			ResultKind.class.getClassLoader());

	/**
	 * Finds the kind from a method's signature. The type inside a collection or
	 * asynchronous result is checked too: a {@code List} of {@code CompletableFuture}s is
	 * {@link #ALL}, and a {@code Mono} of a {@code Flux} is refused. That inner type is
	 * ignored if the method takes an {@link Acknowledgment}, because the acknowledgment
	 * then settles the record.
	 */
	static ResultKind of(Method method) {
		// For a suspend function, this is the type that Kotlin declares.
		ResolvableType declared = ResolvableType.forMethodReturnType(method);
		boolean isSuspending = KotlinDetector.isSuspendingFunction(method);
		Class<?> element = declared.asCollection().getGeneric(0).toClass();
		if (!isSuspending && !takesAcknowledgment(method) && of(element, method) != RETURN) {
			return ALL;
		}
		ResultKind kind = isSuspending ? MONO : of(method.getReturnType(), method);
		if (kind != RETURN && !takesAcknowledgment(method)) {
			requireAwaitable((isSuspending ? declared : declared.getGeneric(0)).toClass(), method);
		}
		return kind;
	}

	private static ResultKind of(Class<?> type, Method method) {
		requireAwaitable(type, method);
		ResultKind kind = ofType(type);
		return (kind == RETURN && takesAcknowledgment(method)) ? ACKNOWLEDGMENT : kind;
	}

	/** The kind of a type that reports its own completion, or else {@link #RETURN}. */
	private static ResultKind ofType(Class<?> type) {
		if (REACTOR && Reactor.isMono(type)) {
			return MONO;
		}
		if (Coroutines.canAwait(type)) {
			return JOB;
		}
		return CompletionStage.class.isAssignableFrom(type) ? STAGE : RETURN;
	}

	/**
	 * Refuses a type that stands for unfinished work which the queue cannot await. A
	 * thread, disposable or job is allowed with an {@link Acknowledgment}, by which that
	 * work can report its end.
	 */
	private static void requireAwaitable(Class<?> type, Method method) {
		if (ofType(type) != RETURN) {
			return;
		}
		boolean isDetached = DetachedWork.isBaseType(type) || Coroutines.isJob(type);
		if (Future.class.isAssignableFrom(type) || isStream(type) || (isDetached && !takesAcknowledgment(method))) {
			throw new IllegalArgumentException("returns " + type.getName()
					+ ", which a queue cannot await; return void, a CompletionStage or a Mono");
		}
	}

	/**
	 * Whether a type is a reactive stream. The two flow types are checked here, because
	 * Spring's registry knows them only if Reactor is present.
	 */
	private static boolean isStream(Class<?> type) {
		return ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null
				|| Flow.Publisher.class.isAssignableFrom(type) || type.getName().equals("kotlinx.coroutines.flow.Flow");
	}

	/**
	 * Whether a method may return a container of unfinished work, although its signature
	 * does not say so.
	 */
	static boolean mayContainWork(Method method) {
		Class<?> type = ResultContainers.elementType(ResolvableType.forMethodReturnType(method));
		return type.isAssignableFrom(Thread.class) || DetachedWork.isImplementedBy(type)
				|| Future.class.isAssignableFrom(type) || ofType(type) != RETURN || isStream(type);
	}

	static boolean takesAcknowledgment(Method method) {
		return Arrays.asList(method.getParameterTypes()).contains(Acknowledgment.class);
	}

	/**
	 * Refines the kind by the returned object, for methods declared with a general type
	 * such as {@code Object}.
	 */
	ResultKind refinedBy(@Nullable Object result) {
		if (this != RETURN || result == null) {
			return this;
		}
		ResultKind kind = ofType(result.getClass());
		if (kind != RETURN) {
			return kind;
		}
		if (isStream(result.getClass())) {
			throw new IllegalStateException(
					"The handler returned a Flux or Flow, which a queue does not run; return a Mono");
		}
		if (result instanceof Future) {
			return PLAIN_FUTURE;
		}
		return (DetachedWork.isImplementedBy(result.getClass()) && !Thread.currentThread().equals(result)) ? DETACHED
				: RETURN;
	}

	/**
	 * The kind of a value whose type is not declared, such as the value with which a
	 * future has completed.
	 */
	static ResultKind ofValue(@Nullable Object value) {
		ResultKind kind = RETURN.refinedBy(value);
		return (kind == RETURN && value != null && workIn(value).findAny().isPresent()) ? ALL : kind;
	}

	private static Stream<Object> workIn(Object container) {
		return ResultContainers.contentsOf(container).stream().filter((each) -> RETURN.refinedBy(each) != RETURN);
	}

	/**
	 * Starts to await a result of this kind.
	 * @param controls gets the ways to stop that work
	 */
	CompletionStage<?> toStage(Object result, WorkControls controls) {
		return switch (this) {
			case MONO -> cancelledLast(Reactor.toFuture(result), controls);
			case PLAIN_FUTURE -> PlainFutures.toStage((Future<?>) result);
			case JOB -> {
				controls.interrupts().add(() -> Coroutines.cancelIfCoroutine(result));
				yield Coroutines.toStage(result);
			}
			case DETACHED -> {
				CompletionStage<?> end = DetachedWork.toStage(result);
				controls.onDetached().run();
				if (result instanceof Thread thread) {
					// The interrupt of a virtual thread would hide the end of its
					// request.
					(thread.isVirtual() ? controls.lastResorts() : controls.interrupts()).add(thread::interrupt);
					yield end;
				}
				yield cancelledLast(end, controls);
			}
			// A collection that is declared to hold work is read whatever its class is.
			case ALL -> allOf((result instanceof Collection<?> results) ? results.toArray() : result, controls);
			default -> (CompletionStage<?>) result;
		};
	}

	private static CompletionStage<?> cancelledLast(CompletionStage<?> subscription, WorkControls controls) {
		controls.lastResorts().add(() -> subscription.toCompletableFuture().cancel(true));
		return subscription;
	}

	/**
	 * Combines the asynchronous results in a container into a list of their values, which
	 * may be work again. Cancelling the combined future cancels each of them.
	 */
	private static CompletionStage<?> allOf(Object container, WorkControls controls) {
		CompletableFuture<?>[] parts = workIn(container)
			.map((each) -> RETURN.refinedBy(each).toStage(each, controls).toCompletableFuture())
			.toArray(CompletableFuture[]::new);
		CompletionStage<?> whole = CompletableFuture.allOf(parts)
			.thenApply((none) -> Stream.of(parts).map(CompletableFuture::join).toList());
		whole.whenComplete((value,
				error) -> Stream.of(parts).filter((part) -> !part.isDone()).forEach((part) -> part.cancel(true)));
		return whole;
	}

	/** Loaded only if Reactor is on the classpath. */
	private static final class Reactor {

		static boolean isMono(Class<?> type) {
			return Mono.class.isAssignableFrom(type);
		}

		static CompletionStage<?> toFuture(Object result) {
			return ((Mono<?>) result).toFuture();
		}

	}

}
