package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * Rolls back the transaction of a {@code @Transactional} handler whenever its attempt
 * fails, because the retry would repeat committed work. Spring commits after a checked
 * exception, and does not know that the handler has asked for a retry or rejected its
 * record. Only an exception that {@code noRollbackFor} names still commits.
 * <em>Thread-safe.</em>
 *
 * @param handler the method whose transactions get these rules
 * @param original the application's interceptor
 */
record OwnTransaction(Method handler, TransactionInterceptor original) implements TransactionAttributeSource {

	private static final Logger LOGGER = LoggerFactory.getLogger(OwnTransaction.class);

	/** The advisors that take the place of the one with the original interceptor. */
	List<Advisor> advisorsFor(Pointcut pointcut) {
		return List.of(new DefaultPointcutAdvisor(pointcut, copy()),
				new DefaultPointcutAdvisor(pointcut, (MethodInterceptor) this::callInTransaction));
	}

	/** The original serves all beans, so it must keep its rules. */
	private TransactionInterceptor copy() {
		try {
			TransactionInterceptor copy = BeanUtils.instantiateClass(this.original.getClass());
			ReflectionUtils.shallowCopyFieldState(this.original, copy);
			copy.setTransactionAttributeSource(this);
			return copy;
		}
		catch (BeanInstantiationException ex) {
			LOGGER.warn(
					"The transaction of {} commits after a checked exception, because {} cannot be copied. "
							+ "Give that class a constructor without parameters, or set rollbackFor = Exception.class",
					this.handler, this.original.getClass().getName(), ex);
			return this.original;
		}
	}

	@Override
	public @Nullable TransactionAttribute getTransactionAttribute(Method method, @Nullable Class<?> type) {
		TransactionAttributeSource source = this.original.getTransactionAttributeSource();
		TransactionAttribute declared = (source != null) ? source.getTransactionAttribute(method, type) : null;
		return (declared != null && isHandler(method)) ? new RollbackOnAny(declared) : declared;
	}

	/** With {@code exposeProxy}, the handler can call other methods of this proxy. */
	private boolean isHandler(Method method) {
		return method.getName().equals(this.handler.getName());
	}

	private @Nullable Object callInTransaction(MethodInvocation invocation) throws Throwable {
		Object result = invocation.proceed();
		TransactionGuard.Call call = TransactionGuard.current();
		if (!isHandler(invocation.getMethod())) {
			return result;
		}
		if (call != null && call.hasReportedFailure()) {
			try {
				TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
			}
			catch (NoTransactionException ex) {
				LOGGER.debug("{} has no transaction on its thread to roll back", this.handler, ex);
			}
		}
		else if (result instanceof Future && TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
			// A failed send can then fail that future, so that Spring rolls back.
			CallSends.current().ifPresent(CallSends::awaitInTransaction);
		}
		return result;
	}

	private static final class RollbackOnAny extends DelegatingTransactionAttribute {

		private static final long serialVersionUID = 1L;

		private final transient TransactionAttribute declared;

		RollbackOnAny(TransactionAttribute declared) {
			super(declared);
			this.declared = declared;
		}

		@Override
		public boolean rollbackOn(Throwable error) {
			if (error instanceof RuntimeException || error instanceof Error) {
				return super.rollbackOn(error);
			}
			List<RollbackRuleAttribute> rules = new ArrayList<>(
					(this.declared instanceof RuleBasedTransactionAttribute own) ? own.getRollbackRules() : List.of());
			// The closest rule wins, and of two equally close ones the first.
			rules.add(new RollbackRuleAttribute(Throwable.class));
			return new RuleBasedTransactionAttribute(getPropagationBehavior(), rules).rollbackOn(error);
		}

	}

}
