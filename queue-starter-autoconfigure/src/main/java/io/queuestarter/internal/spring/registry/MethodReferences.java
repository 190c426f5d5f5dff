package io.queuestarter.internal.spring.registry;

import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Method;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.spring.listener.definition.MethodChecks;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Refuses a reference to a method whose work goes on after it has returned. Java accepts
 * it for a {@code void} handler and drops the result, so its record would be committed
 * early.
 */
public final class MethodReferences {

	private MethodReferences() {
	}

	public static void requireSynchronous(String queue, Serializable handler) {
		Method method = methodOf(handler);
		if (method != null
				&& (AnsweringHandlerMethodFactory.returnsLaterResult(method) || MethodChecks.isAsync(method))) {
			throw new QueueConfigurationException(
					"The handler of queue '" + queue + "', " + QueueDefinition.nameOf(method)
							+ ", is asynchronous, so its records would be committed before they have run.",
					"Remove @Async, or wait for the result in a lambda, as with join(). The queue already runs records in parallel.");
		}
	}

	/** The method that a reference names; null for a lambda or any other object. */
	private static @Nullable Method methodOf(Serializable handler) {
		Method describe = ReflectionUtils.findMethod(handler.getClass(), "writeReplace");
		if (describe == null || !handler.getClass().isSynthetic() || !describe.trySetAccessible()
				|| !(ReflectionUtils.invokeMethod(describe, handler) instanceof SerializedLambda lambda)) {
			return null;
		}
		Class<?> owner = ClassUtils.resolveClassName(lambda.getImplClass().replace('/', '.'),
				handler.getClass().getClassLoader());
		Object target = (lambda.getCapturedArgCount() > 0) ? lambda.getCapturedArg(0) : null;
		Class<?> bean = (target != null && owner.isInstance(target)) ? AopProxyUtils.ultimateTargetClass(target)
				: owner;
		return Stream.of(ReflectionUtils.getAllDeclaredMethods(owner))
			.filter((method) -> !method.isSynthetic() && method.getName().equals(lambda.getImplMethodName())
					&& Type.getMethodDescriptor(method).equals(lambda.getImplMethodSignature()))
			.findFirst()
			.map((method) -> AopUtils.getMostSpecificMethod(method, bean))
			.orElse(null);
	}

}
