package io.queuestarter.internal.engine.handler;

import java.util.List;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.DefaultPointcutAdvisor;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * Takes the {@link CallSends} of a handler from the queue's worker to the executor of
 * {@code @Async}. <em>Thread-safe.</em>
 */
final class AsyncSends {

	private static final String KEY = AsyncSends.class.getName();

	private AsyncSends() {
	}

	/** The advisors that take the place of the one for {@code @Async}. */
	static List<Advisor> around(Advisor async, Pointcut pointcut) {
		return List.of(new DefaultPointcutAdvisor(pointcut, (MethodInterceptor) AsyncSends::onWorker), async,
				new DefaultPointcutAdvisor(pointcut, (MethodInterceptor) AsyncSends::onExecutor));
	}

	private static @Nullable Object onWorker(MethodInvocation call) throws Throwable {
		((ProxyMethodInvocation) call).setUserAttribute(KEY, CallSends.OF_HANDLER.get());
		return call.proceed();
	}

	private static @Nullable Object onExecutor(MethodInvocation call) throws Throwable {
		CallSends outer = CallSends.OF_HANDLER.get();
		CallSends.OF_HANDLER.set((CallSends) ((ProxyMethodInvocation) call).getUserAttribute(KEY));
		try {
			return call.proceed();
		}
		finally {
			CallSends.OF_HANDLER.set(outer);
		}
	}

}
