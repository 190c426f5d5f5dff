package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.ValueConstants;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ReflectionUtils.MethodFilter;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.handler.Coroutines;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Rejects handler methods that a queue cannot call, or whose annotations it would ignore.
 */
public final class MethodChecks {

	private static final Set<Integer> JOINING_PROPAGATIONS = Set.of(TransactionDefinition.PROPAGATION_REQUIRED,
			TransactionDefinition.PROPAGATION_SUPPORTS, TransactionDefinition.PROPAGATION_MANDATORY);

	private static final Set<Integer> WITHOUT_TRANSACTION = Set.of(TransactionDefinition.PROPAGATION_SUPPORTS,
			TransactionDefinition.PROPAGATION_NOT_SUPPORTED, TransactionDefinition.PROPAGATION_NEVER);

	private MethodChecks() {
	}

	/**
	 * Checks a class with {@code @QueueListener}, and returns its {@code @KafkaHandler}
	 * methods.
	 */
	static List<Method> handlersOf(Class<?> type, String batch) {
		List<Method> methods = List.copyOf(MethodIntrospector.selectMethods(type,
				(MethodFilter) (method) -> AnnotationUtils.findAnnotation(method, KafkaHandler.class) != null));
		if (methods.isEmpty()) {
			throw new QueueConfigurationException(
					"Class " + type.getSimpleName() + " has @QueueListener, but no @KafkaHandler method.",
					"Annotate one method for each payload type with @KafkaHandler, or move @QueueListener to a method.");
		}
		if (AnnotatedElementUtils.hasAnnotation(type, RetryableTopic.class)
				|| type.isAnnotationPresent(KafkaListener.class)) {
			throw new QueueConfigurationException(
					"Class " + type.getSimpleName() + " has @QueueListener, and @KafkaListener or @RetryableTopic.",
					"Keep only @QueueListener. It has 'maxAttempts' and 'dlq'.");
		}
		methods.forEach((method) -> check(method, batch, false));
		return methods;
	}

	/** Checks a method with the value of its attribute {@code batch}. */
	static void check(Method method, String batch) {
		check(method, batch, QueueDefinition.takesBatch(method, batch));
	}

	private static void check(Method method, String batch, boolean takesBatch) {
		String name = QueueDefinition.nameOf(method);
		if (method.isAnnotationPresent(KafkaListener.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @KafkaListener.", "Remove one.");
		}
		if (method.isAnnotationPresent(QueueListener.class) && method.isAnnotationPresent(QueueLaneListener.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @QueueLaneListener.", "Remove one.");
		}
		if (AnnotatedElementUtils.hasAnnotation(method, RetryableTopic.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @RetryableTopic.",
					"Remove @RetryableTopic and use 'maxAttempts' and 'dlq' of @QueueListener.");
		}
		MethodWarnings.reportUnsupported(name, method);
		checkBatch(method, batch, takesBatch);
		MethodWarnings.reportParameters(name, method);
		if (takesBatch && Arrays.asList(method.getParameterTypes()).contains(QueueContext.class)) {
			throw new QueueConfigurationException(
					"Queue method " + name
							+ " takes a List and a QueueContext, which is only available for single records.",
					"Remove the QueueContext. Throw a QueueBatchException to fail, reject or retry individual records.");
		}
		if (Stream.of(method.getParameters()).anyMatch(MethodChecks::hidesAcknowledgment)) {
			throw new QueueConfigurationException(
					"Queue method " + name + " takes the header " + KafkaHeaders.ACKNOWLEDGMENT
							+ " as another type, so the queue would not wait for it.",
					"Give the parameter the type Acknowledgment, or remove it.");
		}
		if (takesBatch) {
			new BatchParameters(List.of(method), method.getDeclaringClass(), (type) -> false)
				.refuseSingle("set batch = \"false\"");
			Arrays.stream(method.getParameters()).forEach((parameter) -> checkHeader(name, parameter));
		}
		if (Arrays.stream(method.getParameterTypes()).anyMatch(Consumer.class::isAssignableFrom)) {
			throw new QueueConfigurationException(
					"Queue method " + name + " has a Kafka Consumer parameter, which is not supported.",
					"Remove the parameter, since handlers run outside the consumer thread. To settle the record, take a "
							+ "QueueContext or an Acknowledgment.");
		}
		List<String> missing = Coroutines.missingFor(method);
		if (!missing.isEmpty()) {
			throw new QueueConfigurationException(
					"Queue method " + name + " is a suspend function, but the application lacks a library to call it.",
					"Add the dependency " + String.join(" and ", missing) + ".");
		}
		try {
			AnsweringHandlerMethodFactory.check(method);
		}
		catch (IllegalArgumentException ex) {
			throw new QueueConfigurationException("Queue method " + name + " " + ex.getMessage() + ".",
					"Change its return type.");
		}
	}

	private static void checkBatch(Method method, String batch, boolean takesBatch) {
		String name = QueueDefinition.nameOf(method);
		if (!batch.isEmpty() && !batch.equalsIgnoreCase(Boolean.toString(takesBatch))) {
			throw new QueueConfigurationException(
					"'batch' of queue method " + name + " is '" + batch + "', and it takes "
							+ (takesBatch ? "a List." : "no batch."),
					"Use true for a method that takes a List of records, or false. Without it, the queue's containerFactory decides, or else a List is a batch.");
		}
		// A handler of single records may take a collection only if 'batch' is
		// explicitly false and the elements are payload, as when each record is a JSON
		// array.
		if (!takesBatch && Stream.of(method.getParameters())
			.anyMatch((parameter) -> isBatchType(parameter.getType()) && !parameter.isAnnotationPresent(Header.class)
					&& (batch.isEmpty() || holdsRecords(parameter)))) {
			throw new QueueConfigurationException(
					"Queue method " + name
							+ (batch.isEmpty() ? " takes a batch that is not a List."
									: " takes several records, but 'batch' is false."),
					"Take a List of payloads, Messages or ConsumerRecords, or a single record. Set batch = \"false\" only if each record is a JSON array.");
		}
	}

	private static boolean hidesAcknowledgment(Parameter parameter) {
		Header header = AnnotatedElementUtils.findMergedAnnotation(parameter, Header.class);
		return header != null && header.name().equals(KafkaHeaders.ACKNOWLEDGMENT)
				&& parameter.getType() != Acknowledgment.class;
	}

	private static boolean holdsRecords(Parameter parameter) {
		Class<?> element = ResolvableType.forType(parameter.getParameterizedType())
			.as(Iterable.class)
			.getGeneric(0)
			.toClass();
		return element == ConsumerRecord.class || element == Message.class;
	}

	/**
	 * Checks a method against the settings of its queue.
	 * @param isReactive whether the transaction manager with a qualifier is reactive
	 */
	public static void check(Method method, QueueSettings settings, Predicate<String> isReactive) {
		checkInbox(settings, method);
		if (settings.adopted() == null) {
			checkTransaction(method, isReactive);
			MethodWarnings.reportAsync(method, settings);
		}
	}

	/**
	 * Rejects a method whose transaction would commit before its result is known. Each
	 * retry of a failed result would repeat the committed work. With {@code @Async}, the
	 * result is only the wrapper of a finished call.
	 */
	private static void checkTransaction(Method method, Predicate<String> isReactive) {
		TransactionAttribute transaction = QueueDefinition.transactionOf(method);
		if (transaction != null && AnsweringHandlerMethodFactory.mayReturnWork(method) && !isAsync(method)
				&& !transaction.isReadOnly() && !WITHOUT_TRANSACTION.contains(transaction.getPropagationBehavior())
				&& !isReactive.test(Objects.toString(transaction.getQualifier(), ""))) {
			throw new QueueConfigurationException("Queue method " + QueueDefinition.nameOf(method)
					+ " has @Transactional, but "
					+ (KotlinDetector.isSuspendingFunction(method) ? "is a suspend function"
							: "returns " + method.getReturnType().getSimpleName())
					+ ". Its transaction would commit before the result is known, so each retry would repeat the committed work.",
					"Wait for the result in the method, and return void. Or remove @Transactional, and use a TransactionTemplate once the result is there.");
		}
	}

	/**
	 * Rejects a method whose work would be outside the inbox's transaction. That
	 * transaction commits when the method returns, on the thread that called it.
	 */
	private static void checkInbox(QueueSettings settings, Method method) {
		if (settings.inbox() == null) {
			return;
		}
		String name = QueueDefinition.nameOf(method);
		if (!AnsweringHandlerMethodFactory.isDoneOnReturn(method)) {
			throw new QueueConfigurationException(
					"Queue method " + name + " has an inbox, but its record may be settled after it has returned.",
					"Return void and take no Acknowledgment, or set 'inbox' to none.");
		}
		if (isAsync(method)) {
			throw new QueueConfigurationException(
					"Queue method " + name + " has an inbox, but @Async asks for a thread outside its transaction.",
					"Remove @Async. The queue already runs records in parallel.");
		}
		TransactionAttribute transaction = QueueDefinition.transactionOf(method);
		if (transaction != null && !JOINING_PROPAGATIONS.contains(transaction.getPropagationBehavior())) {
			throw new QueueConfigurationException("Queue method " + name
					+ " has an inbox, but the propagation of its @Transactional keeps its work out of the "
					+ "inbox's transaction.", "Remove 'propagation'.");
		}
	}

	/**
	 * Rejects a required custom header on a batch method. A batch has no such header, so
	 * every record would be dead-lettered.
	 */
	private static void checkHeader(String method, Parameter parameter) {
		Header header = AnnotatedElementUtils.findMergedAnnotation(parameter, Header.class);
		if (header != null && header.required() && header.defaultValue().equals(ValueConstants.DEFAULT_NONE)
				&& !header.name().isEmpty() && !header.name().startsWith(KafkaHeaders.PREFIX)) {
			throw new QueueConfigurationException(
					"Queue method " + method + " takes a List and the header '" + header.name()
							+ "', which is only available for single records.",
					"Take a List of Messages or ConsumerRecords, which include their headers.");
		}
	}

	public static boolean isAsync(Method method) {
		return AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class);
	}

	private static boolean isBatchType(Class<?> type) {
		return List.class.equals(type) || Collection.class.equals(type) || Iterable.class.equals(type)
				|| type.getName().equals("org.apache.kafka.clients.consumer.ConsumerRecords");
	}

}
