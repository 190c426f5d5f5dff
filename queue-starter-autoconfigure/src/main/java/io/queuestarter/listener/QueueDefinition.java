package io.queuestarter.listener;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueListener;

/**
 * A method annotated with {@link QueueListener}.
 *
 * @param id resolved id of the queue
 * @param annotation the annotation, with unresolved placeholders
 * @param method the method of the bean's own class
 */
public record QueueDefinition(String id, QueueListener annotation, Method method) {

	private static final AnnotationTransactionAttributeSource TRANSACTIONS = new AnnotationTransactionAttributeSource(
			false);

	/**
	 * Whether the method takes batches: it has a parameter of type {@link List} that is
	 * not a header.
	 * @return {@code false} if it takes single records
	 */
	public boolean takesBatch() {
		return takesBatch(this.method);
	}

	static boolean takesBatch(Method method) {
		return Arrays.stream(method.getParameters())
			.anyMatch((parameter) -> List.class.equals(parameter.getType())
					&& !parameter.isAnnotationPresent(Header.class));
	}

	/**
	 * Name of the method for error messages.
	 * @return class and method
	 */
	public String methodName() {
		return nameOf(this.method);
	}

	/**
	 * Whether the method runs in a transaction of the default transaction manager. A
	 * named one may be for Kafka, or for another database.
	 * @return {@code true} with {@code @Transactional} at the method or its class
	 */
	public boolean isTransactional() {
		TransactionAttribute transaction = transactionOf(this.method);
		return transaction != null && !StringUtils.hasText(transaction.getQualifier());
	}

	static @Nullable TransactionAttribute transactionOf(Method method) {
		return TRANSACTIONS.getTransactionAttribute(method, method.getDeclaringClass());
	}

	static int isolationOf(Method method) {
		TransactionAttribute transaction = transactionOf(method);
		return (transaction != null) ? transaction.getIsolationLevel() : TransactionDefinition.ISOLATION_DEFAULT;
	}

	static String nameOf(Method method) {
		return method.getDeclaringClass().getSimpleName() + "." + method.getName();
	}

}
