package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties;

/**
 * What the application has declared about a queue, before its settings are resolved.
 * Usually this is a method or class annotated with {@link QueueListener}.
 *
 * @param annotation the annotation, with unresolved placeholders
 * @param methods the method, or the {@code @KafkaHandler} methods of the class
 * @param type the class, or {@code null} for a method
 * @param factory the container factory that the annotation names, or {@code null}
 * @param adopted the plain listener whose methods these are, or {@code null}; the
 * annotation then has only defaults
 * @param lettersOf the queue whose dead letters the methods get, or {@code null}; the
 * annotation then has only defaults, too
 * @param settings what the code has set instead of the annotation's attributes, or
 * {@code null}
 */
public record QueueDefinition(String id, QueueListener annotation, List<Method> methods, @Nullable Class<?> type,
		@Nullable ApplicationFactory factory, @Nullable AdoptedListener adopted, @Nullable Queue lettersOf,
		@Nullable QueueProperties settings) {

	private static final AnnotationTransactionAttributeSource TRANSACTIONS = new AnnotationTransactionAttributeSource(
			false);

	/** Creates a definition without settings from code. */
	public QueueDefinition(String id, QueueListener annotation, List<Method> methods, @Nullable Class<?> type,
			@Nullable ApplicationFactory factory, @Nullable AdoptedListener adopted, @Nullable Queue lettersOf) {
		this(id, annotation, methods, type, factory, adopted, lettersOf, null);
	}

	/** Creates the definition of a queue with one method. */
	public QueueDefinition(String id, QueueListener annotation, Method method) {
		this(id, annotation, List.of(method), null, null, null, null);
	}

	/** Whether the annotation says that no container factory applies. */
	public boolean wantsNoFactory() {
		return this.annotation.containerFactory().equalsIgnoreCase(Expressions.NO_FACTORY);
	}

	/**
	 * Whether the handler takes batches. An annotated method does if it has a
	 * {@link List} parameter that is not a header, and {@code batch} is not
	 * {@code false}. An adopted listener does if it did so as a plain listener. An
	 * annotated class and a dead-letter listener never do.
	 */
	public boolean takesBatch() {
		return (this.adopted != null) ? this.adopted.takesBatch() : this.lettersOf == null && this.type == null
				&& takesBatch(this.methods.get(0), this.annotation.batch());
	}

	static boolean takesBatch(Method method, String batch) {
		return !batch.equalsIgnoreCase("false") && Arrays.stream(method.getParameters())
			.anyMatch((parameter) -> List.class.equals(parameter.getType())
					&& !parameter.isAnnotationPresent(Header.class));
	}

	/** The handler's class and method, for error messages. */
	public String methodName() {
		return (this.type != null) ? this.type.getSimpleName() : nameOf(this.methods.get(0));
	}

	/**
	 * Whether a method has {@code @Transactional} for the default transaction manager. A
	 * named manager does not count, because it may be for Kafka or another database.
	 */
	public boolean isTransactional() {
		return this.methods.stream()
			.map(QueueDefinition::transactionOf)
			.anyMatch((transaction) -> transaction != null && !StringUtils.hasText(transaction.getQualifier()));
	}

	/** Whether a method has {@code @Transactional} for any transaction manager. */
	public boolean hasAnyTransaction() {
		return this.methods.stream().anyMatch((method) -> transactionOf(method) != null);
	}

	static @Nullable TransactionAttribute transactionOf(Method method) {
		return TRANSACTIONS.getTransactionAttribute(method, method.getDeclaringClass());
	}

	/**
	 * The strictest isolation level of the methods, because the inbox begins its
	 * transaction before it is known which method gets the record.
	 */
	public static int isolationOf(List<Method> methods) {
		return methods.stream()
			.flatMap((method) -> Stream.ofNullable(transactionOf(method)))
			.mapToInt(TransactionAttribute::getIsolationLevel)
			.max()
			.orElse(TransactionDefinition.ISOLATION_DEFAULT);
	}

	public static String nameOf(Method method) {
		return method.getDeclaringClass().getSimpleName() + "." + method.getName();
	}

}
