package io.queuestarter.internal.spring.inbox;

import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionOperations;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Shows {@link InboxTransaction} which isolation the beans of the application ask for.
 * <em>Thread-safe.</em>
 */
/*
 * Spring ignores the isolation of a transaction that joins another, and tells no
 * listener. Its switch validateExistingTransaction would also change the rest of the
 * application, where read-only methods could no longer call others.
 */
public final class IsolationGuard implements BeanPostProcessor, PriorityOrdered {

	private static final Logger LOGGER = LoggerFactory.getLogger(IsolationGuard.class);

	private final BeanFactory beans;

	/** Beans stay as they are until a queue has an inbox. */
	@GuardedBy("this")
	private final List<Candidate> candidates = new ArrayList<>();

	@GuardedBy("this")
	private boolean isEnabled;

	/**
	 * Creates the guard.
	 * @param beans has the transaction managers
	 */
	public IsolationGuard(BeanFactory beans) {
		this.beans = beans;
	}

	/**
	 * Before proxies hide the fields of beans.
	 */
	@Override
	public int getOrder() {
		return Ordered.LOWEST_PRECEDENCE;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		// The interceptor of a Spring Data repository is no bean.
		if (bean instanceof Advised proxy) {
			Stream.of(proxy.getAdvisors()).forEach((advisor) -> watch(advisor.getAdvice(), beanName));
		}
		watch(bean, beanName);
		try {
			ReflectionUtils.doWithFields(bean.getClass(), (field) -> watch(field.get(bean), beanName),
					(field) -> TransactionOperations.class.isAssignableFrom(field.getType())
							&& field.trySetAccessible());
		}
		catch (IllegalStateException ex) {
			LOGGER.debug("Fields of bean '{}' have types of a missing library", beanName, ex);
		}
		return bean;
	}

	/** Starts to watch, because a queue has an inbox. */
	public synchronized void enable() {
		this.isEnabled = true;
		this.candidates.forEach((candidate) -> wrap(candidate.object().get(), candidate.bean()));
		this.candidates.clear();
	}

	private void watch(@Nullable Object candidate, String bean) {
		if (candidate instanceof TransactionInterceptor || candidate instanceof TransactionTemplate) {
			add(candidate, bean);
		}
	}

	private synchronized void add(Object candidate, String bean) {
		this.candidates.removeIf((other) -> other.object().get() == null);
		if (this.isEnabled) {
			wrap(candidate, bean);
		}
		else if (this.candidates.stream().noneMatch((other) -> other.object().refersTo(candidate))) {
			this.candidates.add(new Candidate(new WeakReference<>(candidate), bean));
		}
	}

	private void wrap(@Nullable Object candidate, String bean) {
		if (candidate instanceof TransactionInterceptor interceptor) {
			TransactionAttributeSource source = interceptor.getTransactionAttributeSource();
			if (source != null && !(source instanceof WatchedMethods)) {
				interceptor.setTransactionAttributeSource(new WatchedMethods(source, this.beans));
			}
		}
		if (candidate instanceof TransactionTemplate template && InboxTransaction.isDemanding(template)
				&& template.getTransactionManager() instanceof AbstractPlatformTransactionManager manager) {
			template.setTransactionManager(new WatchedManager(manager, bean));
		}
	}

	/**
	 * The interceptor asks its source at each call.
	 */
	private record WatchedMethods(TransactionAttributeSource source,
			BeanFactory beans) implements TransactionAttributeSource {

		@Override
		public boolean isCandidateClass(Class<?> type) {
			return this.source.isCandidateClass(type);
		}

		@Override
		public @Nullable TransactionAttribute getTransactionAttribute(Method method, @Nullable Class<?> type) {
			TransactionAttribute wanted = this.source.getTransactionAttribute(method, type);
			if (wanted != null && InboxTransaction.isDemanding(wanted)) {
				InboxTransaction.current()
					.ifPresent((open) -> open.admit(managerOf(wanted), wanted,
							ClassUtils.getQualifiedMethodName(method, type)));
			}
			return wanted;
		}

		private @Nullable TransactionManager managerOf(TransactionAttribute transaction) {
			String name = transaction.getQualifier();
			return StringUtils.hasText(name)
					? BeanFactoryAnnotationUtils.qualifiedBeanOfType(this.beans, TransactionManager.class, name)
					: this.beans.getBeanProvider(TransactionManager.class).getIfUnique();
		}

	}

	private record WatchedManager(PlatformTransactionManager manager,
			String bean) implements PlatformTransactionManager {

		@Override
		public TransactionStatus getTransaction(@Nullable TransactionDefinition wanted) {
			if (wanted != null && InboxTransaction.isDemanding(wanted)) {
				InboxTransaction.current()
					.ifPresent((open) -> open.admit(this.manager, wanted,
							"A TransactionTemplate of bean '" + this.bean + "'"));
			}
			return this.manager.getTransaction(wanted);
		}

		@Override
		public void commit(TransactionStatus status) {
			this.manager.commit(status);
		}

		@Override
		public void rollback(TransactionStatus status) {
			this.manager.rollback(status);
		}

	}

	/** The reference is weak, because beans of other scopes come and go. */
	private record Candidate(WeakReference<Object> object, String bean) {
	}

}
