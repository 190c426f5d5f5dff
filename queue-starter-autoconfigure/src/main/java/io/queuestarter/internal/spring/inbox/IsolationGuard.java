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
 * Detects application code that asks for a stricter isolation than the inbox's
 * transaction has, which it joins. It hooks into the {@code @Transactional} interceptors
 * and {@code TransactionTemplate}s of all beans, and reports the requested level to
 * {@link InboxTransaction}, which throws. <em>Thread-safe.</em>
 */
/*
 * Spring ignores the isolation of a transaction that joins another, and notifies no
 * listener. Its setting validateExistingTransaction would also affect the rest of the
 * application, where read-only methods could no longer call read-write methods.
 */
public final class IsolationGuard implements BeanPostProcessor, PriorityOrdered {

	private static final Logger LOGGER = LoggerFactory.getLogger(IsolationGuard.class);

	private final BeanFactory beans;

	/**
	 * The interceptors and templates found so far. They are not changed until a queue has
	 * an inbox.
	 */
	@GuardedBy("this")
	private final List<Candidate> candidates = new ArrayList<>();

	@GuardedBy("this")
	private boolean isEnabled;

	public IsolationGuard(BeanFactory beans) {
		this.beans = beans;
	}

	/**
	 * Being {@code PriorityOrdered}, it runs before proxies hide the fields of beans.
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

	/**
	 * Hooks into all interceptors and templates, now and later. Called when a queue has
	 * an inbox.
	 */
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
		if (candidate instanceof TransactionTemplate template && InboxTransaction.joinsWithIsolation(template)
				&& template.getTransactionManager() instanceof AbstractPlatformTransactionManager manager) {
			template.setTransactionManager(new WatchedManager(manager, bean));
		}
	}

	/**
	 * Checks {@code @Transactional} methods. This works because the interceptor asks its
	 * attribute source at each call.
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
			if (wanted != null && InboxTransaction.joinsWithIsolation(wanted)) {
				InboxTransaction.current()
					.ifPresent((open) -> open.requireIsolation(managerOf(wanted), wanted,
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

	/** Checks the transactions of a {@code TransactionTemplate}. */
	private record WatchedManager(PlatformTransactionManager manager,
			String bean) implements PlatformTransactionManager {

		@Override
		public TransactionStatus getTransaction(@Nullable TransactionDefinition wanted) {
			if (wanted != null && InboxTransaction.joinsWithIsolation(wanted)) {
				InboxTransaction.current()
					.ifPresent((open) -> open.requireIsolation(this.manager, wanted,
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
