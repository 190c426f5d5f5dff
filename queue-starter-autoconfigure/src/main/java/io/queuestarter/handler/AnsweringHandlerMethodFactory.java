package io.queuestarter.handler;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;

import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

/**
 * Creates handler methods that support asynchronous results.
 */
public final class AnsweringHandlerMethodFactory implements MessageHandlerMethodFactory {

	private final MessageHandlerMethodFactory delegate;

	/**
	 * Creates a factory.
	 * @param delegate creates the methods that resolve arguments
	 */
	public AnsweringHandlerMethodFactory(MessageHandlerMethodFactory delegate) {
		this.delegate = delegate;
	}

	@Override
	public InvocableHandlerMethod createInvocableHandlerMethod(Object bean, Method method) {
		return new AnsweringHandlerMethod(
				NullablePayloads.allow(this.delegate.createInvocableHandlerMethod(bean, method)),
				ResultKind.of(method));
	}

	/**
	 * Checks that the queue can await a method's result.
	 * @param method the handler method
	 * @throws IllegalArgumentException if it cannot; the message continues a sentence
	 * about the method
	 */
	public static void check(Method method) {
		ResultKind.of(method);
	}

	/**
	 * Whether the return of a method always settles its record.
	 * @param method a method that passes the check
	 * @return {@code false} if a later event may settle it
	 */
	public static boolean isDoneOnReturn(Method method) {
		return ResultKind.of(method) == ResultKind.RETURN
				&& !method.getReturnType().isAssignableFrom(CompletableFuture.class);
	}

}
