package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.scope.ScopedProxyFactoryBean;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Builds the proxy through which a queue calls a handler. It has the advice of the bean's
 * proxy, with the rollback rules of an {@link OwnTransaction}. All other callers keep the
 * bean's proxy, which stays as it is. <em>Immutable.</em>
 *
 * @param method the handler
 * @param bypassesAsync whether an {@code @Async} method runs on the queue's worker.
 * Without a result it would return at once, and its record would be committed before it
 * has run
 * @param isAdopted whether the handler is an adopted listener, which keeps Spring's
 * rollback rules
 */
public record HandlerProxy(Method method, boolean bypassesAsync, boolean isAdopted) {

	HandlerProxy(Method method, boolean bypassesAsync) {
		this(method, bypassesAsync, false);
	}

	/** For an adopted listener, the proxy only adds {@link AsyncSends}. */
	public static Object ofAdopted(Object bean, Method method) {
		return (method.getReturnType() != void.class) ? new HandlerProxy(method, false, true).of(bean) : bean;
	}

	/** Returns the proxy, or the bean itself if its advice needs no change. */
	Object of(Object bean) {
		if (!(bean instanceof Advised proxy)) {
			return bean;
		}
		TargetSource target = changedTargetOf(proxy);
		List<Advisor> advisors = Stream.of(proxy.getAdvisors())
			.flatMap((advisor) -> replace(advisor, proxy, target).stream())
			.toList();
		if (target == null && advisors.equals(List.of(proxy.getAdvisors()))) {
			return bean;
		}
		ProxyFactory factory = new ProxyFactory(proxy.getProxiedInterfaces());
		factory.setTargetSource((target != null) ? target : proxy.getTargetSource());
		factory.setProxyTargetClass(AopUtils.isCglibProxy(bean));
		factory.setExposeProxy(proxy.isExposeProxy());
		// A pointcut such as bean(billing) matches only while Spring proxies that bean.
		factory.setPreFiltered(proxy.isPreFiltered());
		factory.addAdvisors(advisors);
		return factory.getProxy(bean.getClass().getClassLoader());
	}

	private List<Advisor> replace(Advisor advisor, Advised proxy, @Nullable TargetSource target) {
		Advice advice = advisor.getAdvice();
		Pointcut pointcut = (advisor instanceof PointcutAdvisor some) ? some.getPointcut() : Pointcut.TRUE;
		if (advice instanceof TransactionInterceptor interceptor && !this.isAdopted && applies(pointcut, proxy)) {
			return new OwnTransaction(this.method, interceptor).advisorsFor(pointcut);
		}
		if (advice instanceof AsyncExecutionInterceptor && applies(pointcut, proxy)) {
			return this.bypassesAsync ? List.of() : AsyncSends.around(advisor, pointcut);
		}
		if (advice instanceof ScopedProxyFactoryBean && advice instanceof MethodInterceptor lock && target != null) {
			return List.of(new DefaultPointcutAdvisor(pointcut,
					(MethodInterceptor) (call) -> lock.invoke(new LockedCall(call, target))));
		}
		return List.of(advisor);
	}

	/** The target may be a proxy, too. Returns null if it needs no change. */
	private @Nullable TargetSource changedTargetOf(Advised proxy) {
		if (proxy.getTargetSource() instanceof SimpleBeanTargetSource scope) {
			return new ScopedTarget(scope);
		}
		Object target = AopProxyUtils.getSingletonTarget(proxy);
		Object inner = (target != null) ? of(target) : null;
		return (inner != null && inner != target) ? new SingletonTargetSource(inner) : null;
	}

	private boolean applies(Pointcut pointcut, Advised proxy) {
		Class<?> type = AopProxyUtils.ultimateTargetClass(proxy);
		return (proxy.isPreFiltered() || pointcut.getClassFilter().matches(type))
				&& pointcut.getMethodMatcher().matches(this.method, type);
	}

	/** A scope replaces its bean from time to time. */
	private final class ScopedTarget implements TargetSource {

		private final SimpleBeanTargetSource scope;

		/** Volatile; a race only builds a further proxy. */
		private volatile @Nullable Proxied latest;

		ScopedTarget(SimpleBeanTargetSource scope) {
			this.scope = scope;
		}

		@Override
		public @Nullable Class<?> getTargetClass() {
			return this.scope.getTargetClass();
		}

		@Override
		public Object getTarget() throws Exception {
			Object bean = Objects.requireNonNull(this.scope.getTarget());
			Proxied known = this.latest;
			if (known == null || known.bean() != bean) {
				known = new Proxied(bean, of(bean));
				this.latest = known;
			}
			return known.proxy();
		}

	}

	private record Proxied(Object bean, Object proxy) {
	}

}
