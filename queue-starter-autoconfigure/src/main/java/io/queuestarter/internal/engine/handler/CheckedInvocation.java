package io.queuestarter.internal.engine.handler;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.kafka.listener.adapter.KotlinAwareInvocableHandlerMethod;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * Invokes a handler method with a check between resolving its arguments and calling it.
 * Converters and validators are user code, which may wait for longer than an attempt
 * lasts. Spring has no hook at that point, so this class calls its two protected steps in
 * turn. <em>Thread-safe.</em>
 */
public final class CheckedInvocation {

	private static final Method RESOLVE = stepOf("getMethodArgumentValues", Message.class, Object[].class);

	private static final Method CALL = stepOf("doInvoke", Object[].class);

	private final InvocableHandlerMethod method;

	/** Whether the application has replaced {@code invoke}, which must then be used. */
	private final boolean isCustom;

	private final boolean isSuspending;

	public CheckedInvocation(InvocableHandlerMethod method) {
		this.method = method;
		this.isSuspending = method.getClass() == KotlinAwareInvocableHandlerMethod.class
				&& KotlinDetector.isSuspendingFunction(method.getMethod());
		this.isCustom = Objects
			.requireNonNull(ReflectionUtils.findMethod(method.getClass(), "invoke", Message.class, Object[].class))
			.getDeclaringClass() != InvocableHandlerMethod.class;
	}

	private static Method stepOf(String name, Class<?>... parameters) {
		Method step = Objects.requireNonNull(ReflectionUtils.findMethod(InvocableHandlerMethod.class, name, parameters),
				name);
		ReflectionUtils.makeAccessible(step);
		return step;
	}

	/**
	 * Calls the method, and returns its result.
	 * @param check throws if the method must not be called
	 */
	public @Nullable Object invoke(Message<?> message, @Nullable Object[] provided, Runnable check) throws Exception {
		return invoke(message, provided, check, null);
	}

	/** Whether it starts the coroutine of a {@code suspend} function itself. */
	boolean startsCoroutine() {
		return this.isSuspending && !this.isCustom;
	}

	/**
	 * Calls the method, and returns its result.
	 * @param started gets the coroutines of a {@code suspend} function, or is
	 * {@code null}
	 */
	@Nullable Object invoke(Message<?> message, @Nullable Object[] provided, Runnable check, @Nullable StartedCoroutines started)
			throws Exception {
		if (this.isCustom) {
			check.run();
			return this.method.invoke(message, provided);
		}
		try {
			Object arguments = RESOLVE.invoke(this.method, message, provided);
			check.run();
			if (this.isSuspending && CallSends.current().isPresent()) {
				return Coroutines.call(this.method.getBean(),
						BridgeMethodResolver.findBridgedMethod(this.method.getMethod()), arguments,
						CallSends.OF_HANDLER, started);
			}
			return CALL.invoke(this.method, arguments);
		}
		catch (InvocationTargetException ex) {
			ReflectionUtils.rethrowException(ex.getTargetException());
			throw ex;
		}
	}

}
