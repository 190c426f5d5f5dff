package io.queuestarter.internal.engine.handler;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.Objects;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.TargetSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A call as the advice of {@code @RefreshScope} gets it. That advice takes the lock that
 * delays a refresh. It then never proceeds, but invokes the call's method on the scope's
 * bean, which would bypass the {@link HandlerProxy}. So this call shows a static method,
 * for which reflection ignores the bean. <em>Calling thread only.</em>
 *
 * @param target gives the proxy of the scope's current bean
 */
record LockedCall(MethodInvocation original, TargetSource target) implements MethodInvocation {

	private static final Method RUN = Objects
		.requireNonNull(ReflectionUtils.findMethod(LockedCall.class, "run", LockedCall.class));

	static @Nullable Object run(LockedCall call) throws Throwable {
		return call.proceed();
	}

	@Override
	public @Nullable Object proceed() throws Throwable {
		return AopUtils.invokeJoinpointUsingReflection(this.target.getTarget(), this.original.getMethod(),
				this.original.getArguments());
	}

	@Override
	public Method getMethod() {
		return RUN;
	}

	@Override
	public Object[] getArguments() {
		return new Object[] { this };
	}

	@Override
	public @Nullable Object getThis() {
		return this.original.getThis();
	}

	@Override
	public AccessibleObject getStaticPart() {
		return RUN;
	}

}
