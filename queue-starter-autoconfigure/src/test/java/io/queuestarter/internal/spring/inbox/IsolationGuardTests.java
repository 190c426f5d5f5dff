package io.queuestarter.internal.spring.inbox;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Code that needs a stricter isolation than the inbox's transaction has must fail. */
class IsolationGuardTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	private final IsolationGuard guard = new IsolationGuard(this.beans);

	@BeforeEach
	void registerManager() {
		this.beans.registerSingleton("main", this.database.manager);
	}

	@Test
	void beansAreGuardedOnceAQueueHasAnInbox() {
		Account early = account();
		TransactionTemplate template = bean(template(Isolation.SERIALIZABLE, Propagation.REQUIRED));
		inInbox(Isolation.DEFAULT, early::serializable);

		this.guard.enable();

		assertRefused(early::serializable, ".serializable");
		assertRefused(() -> book(template), "A TransactionTemplate of bean 'account'");
		assertRefused(account()::serializable, ".serializable");
	}

	@Test
	void templateInAPrivateFieldIsGuarded() {
		// Cached fields may be accessible already, because PIT repeats tests in one JVM.
		ReflectionUtils.clearCache();
		this.guard.enable();
		Holder holder = bean(new Holder("account", template(Isolation.SERIALIZABLE, Propagation.REQUIRED)));

		assertRefused(() -> book(holder.template()), "bean 'account'");
	}

	@Test
	void handlerThatCatchesTheRefusalCommitsNothing() {
		this.guard.enable();
		Account account = account();

		assertRefused(() -> {
			this.database.book("first half");
			assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(account::serializable);
		}, ".serializable");
	}

	@ParameterizedTest
	@CsvSource({ "DEFAULT, DEFAULT, REQUIRED", "DEFAULT, READ_COMMITTED, REQUIRED",
			"SERIALIZABLE, SERIALIZABLE, REQUIRED", "DEFAULT, SERIALIZABLE, REQUIRES_NEW",
			"DEFAULT, SERIALIZABLE, NOT_SUPPORTED" })
	void workRunsUnlessItJoinsAWeakerTransaction(Isolation ofInbox, Isolation wanted, Propagation propagation) {
		this.guard.enable();

		inInbox(ofInbox, () -> book(bean(template(wanted, propagation))));

		assertThat(this.database.booked()).hasSize(1);
	}

	@Test
	void stricterDefaultOfTheDatabaseIsEnough() {
		this.guard.enable();
		this.database.setUrl(this.database.getUrl()
				+ ";INIT=SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE");

		assertThat(inInbox(Isolation.DEFAULT, account()::serializable)).isTrue();
	}

	@Test
	void transactionOfTheHandlerHasTheIsolationOfItsMethod() {
		inInbox(Isolation.SERIALIZABLE, () -> this.database.book(new JdbcInbox(this.database).isolation()));

		assertThat(this.database.booked()).map(Integer::valueOf).containsExactly(Isolation.SERIALIZABLE.value());
	}

	@Test
	void methodMayJoinATransactionThatHasSuspendedThatOfTheInbox() {
		this.guard.enable();
		Account account = account();

		inInbox(Isolation.READ_COMMITTED, () -> template(Isolation.SERIALIZABLE, Propagation.REQUIRES_NEW)
			.executeWithoutResult((transaction) -> this.database.book("joined: " + account.serializable())));

		assertThat(this.database.booked()).containsExactly("joined: true");
	}

	@Test
	void methodThatNamesAnotherManagerRuns() {
		this.beans.registerSingleton("other", this.database.otherManager());
		this.guard.enable();
		Account account = account();

		assertThat(inInbox(Isolation.DEFAULT, account::elsewhere)).isTrue();
		assertRefused(account::serializable, ".serializable");
	}

	@Test
	void guardedTemplateStillCommitsAndRollsBack() {
		this.guard.enable();
		TransactionTemplate template = bean(template(Isolation.SERIALIZABLE, Propagation.REQUIRED));

		book(template);
		assertThatIllegalStateException().isThrownBy(() -> template.executeWithoutResult((transaction) -> {
			this.database.book("declined");
			throw new IllegalStateException();
		}));

		assertThat(this.database.booked()).containsExactly("paid");
		assertThat(TransactionSynchronizationManager.hasResource(this.database)).isFalse();
	}

	@Test
	void guardedInterceptorStillAppliesToTheSameClassesAndMethods() {
		this.guard.enable();
		TransactionAttributeSource source = bean(interceptor()).getTransactionAttributeSource();

		assertThat(source.isCandidateClass(Account.class)).isTrue();
		assertThat(source.isCandidateClass(String.class)).isFalse();
		assertThat(account().serializable()).isTrue();
		assertThat(account().hasTransaction()).isFalse();
	}

	private void assertRefused(Runnable handler, String who) {
		assertThatExceptionOfType(IllegalTransactionStateException.class)
			.isThrownBy(() -> inInbox(Isolation.DEFAULT, handler))
			.withMessageContainingAll(who, "@Transactional(isolation = Isolation.SERIALIZABLE)");
		assertThat(this.database.booked()).isEmpty();
	}

	/** Returns whether the transaction has committed. */
	private boolean inInbox(Isolation isolation, Runnable handler) {
		return new InboxTransaction(this.database.manager, new JdbcInbox(this.database), isolation.value()).run(() -> {
			handler.run();
			return InboxTransaction.End.COMMIT;
		}) == InboxTransaction.End.COMMIT;
	}

	private void book(TransactionTemplate template) {
		template.executeWithoutResult((transaction) -> this.database.book("paid"));
	}

	private TransactionTemplate template(Isolation isolation, Propagation propagation) {
		TransactionTemplate template = new TransactionTemplate(this.database.manager);
		template.setIsolationLevel(isolation.value());
		template.setPropagationBehavior(propagation.value());
		return template;
	}

	/**
	 * As Spring Data creates a repository: a proxy with an interceptor that is no bean.
	 */
	private Account account() {
		Account target = TransactionSynchronizationManager::isActualTransactionActive;
		ProxyFactory proxies = new ProxyFactory(target);
		proxies.addAdvice(interceptor());
		return bean((Account) proxies.getProxy());
	}

	private TransactionInterceptor interceptor() {
		TransactionInterceptor interceptor = new TransactionInterceptor((TransactionManager) this.database.manager,
				new AnnotationTransactionAttributeSource());
		interceptor.setBeanFactory(this.beans);
		return interceptor;
	}

	private <T> T bean(T bean) {
		assertThat(this.guard.postProcessAfterInitialization(bean, "account")).isSameAs(bean);
		return bean;
	}

	interface Account {

		boolean hasTransaction();

		@Transactional(isolation = Isolation.SERIALIZABLE)
		default boolean serializable() {
			return hasTransaction();
		}

		@Transactional(transactionManager = "other", isolation = Isolation.SERIALIZABLE)
		default boolean elsewhere() {
			return hasTransaction();
		}

	}

	private record Holder(String name, TransactionTemplate template) {
	}

}
