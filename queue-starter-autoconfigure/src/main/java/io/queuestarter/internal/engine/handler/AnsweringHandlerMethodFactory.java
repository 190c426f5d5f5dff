package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

import io.queuestarter.internal.engine.handler.decode.NullablePayloads;

/**
 * Wraps Spring's handler methods for use in a queue. The wrapped methods await
 * asynchronous results before their record is settled, and pass tombstones to nullable
 * parameters. An {@code @Async} method without such a result runs directly on the queue's
 * worker.
 *
 * @param delegate creates the methods that resolve arguments
 * @param transactions the application's Kafka transactions, or {@code null}
 */
public record AnsweringHandlerMethodFactory(MessageHandlerMethodFactory delegate,
		@Nullable SendTransactionLimiter transactions) implements MessageHandlerMethodFactory {

	@Override
	public InvocableHandlerMethod createInvocableHandlerMethod(Object bean, Method method) {
		ResultKind kind = ResultKind.of(method);
		Object target = new HandlerProxy(method, kind == ResultKind.RETURN || kind == ResultKind.ACKNOWLEDGMENT)
			.of(bean);
		return new AnsweringHandlerMethod(
				NullablePayloads.allow(this.delegate.createInvocableHandlerMethod(target, method)), kind,
				this.transactions);
	}

	/**
	 * Checks that the queue can await a method's result.
	 * @throws IllegalArgumentException if it cannot; the message continues a sentence
	 * about the method
	 */
	public static void check(Method method) {
		ResultKind.of(method);
	}

	/**
	 * Whether a method declares a result that is complete only later, even one that a
	 * queue could not await.
	 */
	public static boolean returnsLaterResult(Method method) {
		try {
			return ResultKind.of(method) != ResultKind.RETURN;
		}
		catch (IllegalArgumentException ex) {
			return true;
		}
	}

	/**
	 * Whether the return of a method always settles its record, as an inbox requires.
	 * @param method a method that passes {@link #check}
	 */
	public static boolean isDoneOnReturn(Method method) {
		return !mayReturnWork(method) && !ResultKind.takesAcknowledgment(method);
	}

	/**
	 * Whether a method may return unfinished work. That includes a return type such as
	 * {@code Object}, because the value may be a future.
	 * @param method a method that passes {@link #check}
	 */
	public static boolean mayReturnWork(Method method) {
		ResultKind kind = ResultKind.of(method);
		return (kind != ResultKind.RETURN && kind != ResultKind.ACKNOWLEDGMENT)
				|| method.getReturnType().isAssignableFrom(CompletableFuture.class);
	}

}
