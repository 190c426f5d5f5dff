package io.queuestarter.internal.engine.handler;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.ConnectException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.ClassFilter;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.Pointcut;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedProxyFactoryBean;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * Each handler debits, and fails its first attempt. The tests count the committed debits.
 */
class OwnTransactionTests {

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

	private static final Transactions APPLICATION = new Transactions();

	private static QueueSimulator queues;

	@BeforeAll
	static void start() {
		JDBC.execute("CREATE TABLE debit (name VARCHAR)");
		queues = QueueSimulator.of(APPLICATION, new JdbcTransactionManager(DATABASE), new Billing(), new Accounts(),
				new ByType(), new BehindInterface(), new Refreshing());
	}

	@AfterAll
	static void stop() {
		queues.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "method", "composed", "jakarta", "class", "interface", "other-rule", "retry" })
	void failedAttemptIsRolledBack(String queue) {
		assertThat(queues.send(queue, queue).awaitProcessed().attempts()).isEqualTo(2);

		assertThat(debits(queue)).isOne();
	}

	@Test
	void failedBatchIsRolledBack() {
		queues.send("batch", "batch");
		queues.advance(Duration.ofSeconds(5));

		assertThat(debits("batch")).isOne();
	}

	@Test
	void rejectedRecordAndFailedCallOfItsDeadLetterListenerAreRolledBack() {
		queues.send("reject", "reject").awaitDeadLettered();
		queues.advance(Duration.ofSeconds(5));

		assertThat(debits("reject")).isZero();
		assertThat(debits("refund")).isOne();
	}

	@Test
	void deadLetterListenerInARefreshScopeIsRolledBackAndHoldsTheLockOfItsScope() {
		queues.send("refreshed", "refreshed").awaitDeadLettered();
		queues.advance(Duration.ofSeconds(5));

		assertThat(debits("refund with 1 lock")).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "exempt", "jakarta-exempt", "other-bean" })
	void namedExceptionsAndOtherBeansStillCommit(String queue) {
		queues.send(queue, queue).awaitProcessed();

		assertThat(debits(queue)).isEqualTo(2);
	}

	@Test
	void otherCallersOfTheHandlerStillCommit() {
		assertThatIOException().isThrownBy(() -> APPLICATION.context.getBean(Billing.class).method("direct"));

		assertThat(debits("direct")).isOne();
	}

	@Test
	void beanInAScopeIsRolledBack() throws Exception {
		StaticListableBeanFactory scope = new StaticListableBeanFactory();
		scope.addBean("billing", APPLICATION.context.getBean(Billing.class));
		SimpleBeanTargetSource target = new SimpleBeanTargetSource();
		target.setTargetBeanName("billing");
		target.setTargetClass(Billing.class);
		target.setBeanFactory(scope);
		Billing handler = (Billing) new HandlerProxy(Billing.class.getDeclaredMethod("method", String.class), true)
			.of(ProxyFactory.getProxy(target));

		assertThatIOException().isThrownBy(() -> handler.method("scoped"));

		assertThat(debits("scoped")).isZero();
	}

	/**
	 * The class filter of AspectJ's {@code bean(…)} matches only while Spring proxies
	 * that bean.
	 */
	@Test
	void adviceThatSpringHasChosenByTheBeansNameStays() throws Exception {
		Pointcut byName = new ComposablePointcut((ClassFilter) (type) -> false);
		List<String> audited = new ArrayList<>();
		ProxyFactory bean = new ProxyFactory(new Billing());
		bean.setPreFiltered(true);
		bean.addAdvisor(new DefaultPointcutAdvisor(byName,
				(MethodBeforeAdvice) (method, arguments, target) -> audited.add(method.getName())));
		bean.addAdvisor(new DefaultPointcutAdvisor(APPLICATION.context.getBean(TransactionInterceptor.class)));
		Billing handler = (Billing) new HandlerProxy(Billing.class.getDeclaredMethod("method", String.class), true)
			.of(bean.getProxy());

		assertThatIOException().isThrownBy(() -> handler.method("audited"));

		assertThat(audited).containsExactly("method");
		assertThat(debits("audited")).isZero();
	}

	private static int debits(String name) {
		return JDBC.queryForObject("SELECT COUNT(*) FROM debit WHERE name = ?", Integer.class, name);
	}

	/** Returns whether this is the first debit of that name. */
	private static boolean debit(String name) {
		JDBC.update("INSERT INTO debit VALUES (?)", name);
		return SEEN.add(name);
	}

	private static void debitAndConnect(String name) throws IOException {
		if (debit(name)) {
			throw new ConnectException("refused");
		}
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	static class Transactions {

		@Autowired
		ApplicationContext context;

	}

	@Retention(RetentionPolicy.RUNTIME)
	@Transactional
	@interface Booking {

	}

	static class Billing {

		@Transactional
		@QueueListener(id = "method", topics = "method", groupId = "g")
		void method(String name) throws IOException {
			debitAndConnect(name);
		}

		@Booking
		@QueueListener(id = "composed", topics = "composed", groupId = "g")
		void composed(String name) throws IOException {
			debitAndConnect(name);
		}

		@jakarta.transaction.Transactional
		@QueueListener(id = "jakarta", topics = "jakarta", groupId = "g")
		void jakarta(String name) throws IOException {
			debitAndConnect(name);
		}

		@Transactional(noRollbackFor = SQLException.class)
		@QueueListener(id = "other-rule", topics = "other-rule", groupId = "g")
		void otherRule(String name) throws IOException {
			debitAndConnect(name);
		}

		@Transactional
		@QueueListener(id = "batch", topics = "batch", groupId = "g")
		void batch(List<String> names) throws IOException {
			debitAndConnect(names.get(0));
		}

		@Transactional
		@QueueListener(id = "retry", topics = "retry", groupId = "g")
		void retry(String name, QueueContext context) {
			if (debit(name)) {
				context.retryAfter(Duration.ofSeconds(1));
			}
		}

		@Transactional
		@QueueListener(id = "reject", topics = "reject", groupId = "g")
		void reject(String name, QueueContext context) {
			debit(name);
			context.reject("declined");
		}

		@Transactional
		@QueueDeadLetterListener(queue = "reject")
		void refund(QueueDeadLetter letter, @Nullable String name) throws IOException {
			debitAndConnect("refund");
		}

		@QueueListener(id = "refreshed", topics = "refreshed", groupId = "g")
		void refreshed(String name, QueueContext context) {
			context.reject("declined");
		}

		@Transactional(noRollbackFor = IOException.class)
		@QueueListener(id = "exempt", topics = "exempt", groupId = "g")
		void exempt(String name) throws IOException {
			debitAndConnect(name);
		}

		@jakarta.transaction.Transactional(dontRollbackOn = ConnectException.class)
		@QueueListener(id = "jakarta-exempt", topics = "jakarta-exempt", groupId = "g")
		void jakartaExempt(String name) throws IOException {
			debitAndConnect(name);
		}

		@QueueListener(id = "other-bean", topics = "other-bean", groupId = "g")
		void otherBean(String name) throws IOException {
			APPLICATION.context.getBean(Accounts.class).book(name);
		}

	}

	/** Gives a bean the kind of proxy that {@code @RefreshScope} gives it. */
	static class Refreshing implements BeanDefinitionRegistryPostProcessor {

		@Override
		public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
			RootBeanDefinition target = new RootBeanDefinition(Refunds.class);
			target.setScope(BeanDefinition.SCOPE_PROTOTYPE);
			BeanDefinition proxy = ScopedProxyUtils
				.createScopedProxy(new BeanDefinitionHolder(target, "refunds"), registry, true)
				.getBeanDefinition();
			proxy.setBeanClassName(LockingProxy.class.getName());
			registry.registerBeanDefinition("refunds", proxy);
		}

	}

	/** Like Spring Cloud's advice, it calls the bean itself instead of proceeding. */
	static class LockingProxy extends ScopedProxyFactoryBean implements MethodInterceptor {

		private static final ReentrantLock LOCK = new ReentrantLock();

		@Override
		public void setBeanFactory(BeanFactory beans) {
			super.setBeanFactory(beans);
			((Advised) getObject()).addAdvice(0, this);
		}

		@Override
		public Object invoke(MethodInvocation call) throws Throwable {
			LOCK.lock();
			try {
				return AopUtils.invokeJoinpointUsingReflection(((Advised) getObject()).getTargetSource().getTarget(),
						call.getMethod(), call.getArguments());
			}
			finally {
				LOCK.unlock();
			}
		}

	}

	static class Refunds {

		@Transactional
		@QueueDeadLetterListener(queue = "refreshed")
		void refund(QueueDeadLetter letter) throws IOException {
			debitAndConnect("refund with " + LockingProxy.LOCK.getHoldCount() + " lock");
		}

	}

	static class Accounts {

		@Transactional
		void book(String name) throws IOException {
			debitAndConnect(name);
		}

	}

	@Transactional
	@QueueListener(id = "class", topics = "class", groupId = "g")
	static class ByType {

		@KafkaHandler
		void handle(String name) throws IOException {
			debitAndConnect(name);
		}

	}

	interface Handler {

		@Transactional
		void handle(String name) throws IOException;

	}

	/** Gets a proxy of the JDK. */
	static class BehindInterface implements Handler {

		@Override
		@QueueListener(id = "interface", topics = "interface", groupId = "g")
		public void handle(String name) throws IOException {
			debitAndConnect(name);
		}

	}

}
