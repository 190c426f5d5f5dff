package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.target.SingletonTargetSource;

/**
 * Calls an {@code @Async} method on the queue's worker. Otherwise it would return at
 * once, and its record would be committed before it has run.
 */
final class AsyncBypass {

	private AsyncBypass() {
	}

	/**
	 * Returns a proxy that has all advice of the bean except {@code @Async}, or the bean
	 * itself if the method is not asynchronous.
	 */
	static Object of(Object bean, Method method) {
		if (!(bean instanceof Advised proxy)) {
			return bean;
		}
		Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
		List<Advisor> kept = Stream.of(proxy.getAdvisors())
			.filter((advisor) -> !isAsync(advisor, method, type))
			.toList();
		Object target = AopProxyUtils.getSingletonTarget(bean);
		Object inner = (target != null) ? of(target, method) : null;
		if (kept.size() == proxy.getAdvisorCount() && inner == target) {
			return bean;
		}
		ProxyFactory factory = new ProxyFactory(proxy.getProxiedInterfaces());
		factory.setTargetSource((inner != null) ? new SingletonTargetSource(inner) : proxy.getTargetSource());
		factory.setProxyTargetClass(AopUtils.isCglibProxy(bean));
		factory.setExposeProxy(proxy.isExposeProxy());
		factory.addAdvisors(kept);
		return factory.getProxy(bean.getClass().getClassLoader());
	}

	private static boolean isAsync(Advisor advisor, Method method, Class<?> type) {
		return advisor.getAdvice() instanceof AsyncExecutionInterceptor
				&& (!(advisor instanceof PointcutAdvisor async) || (async.getPointcut().getClassFilter().matches(type)
						&& async.getPointcut().getMethodMatcher().matches(method, type)));
	}

}
