package io.queuestarter.internal.base.reflect;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;

/**
 * Lists and reads all private fields of Spring that the starter needs. They show how the
 * application has configured its listeners, and Spring has no public getters for them.
 * <p>
 * Another version of Spring may lack a field. Reading it then throws, which normally
 * fails startup. A listener that {@code kafka-queue.adopt: "*"} would run as a queue
 * stays a plain Spring Kafka listener instead. Use {@link #find()} to check for an
 * optional field.
 */
public enum PrivateField {

	/** Whether a consumer factory configures its deserializer instances. */
	CONFIGURES_DESERIALIZERS("kafka.core.DefaultKafkaConsumerFactory", "configureDeserializers"),

	/** Supplies the bootstrap servers of a consumer or producer factory. */
	SERVERS_SUPPLIER("kafka.core.KafkaResourceFactory", "bootstrapServersSupplier"),

	/** Supplies the key deserializers of a consumer factory. */
	KEY_DESERIALIZERS("kafka.core.DefaultKafkaConsumerFactory", "keyDeserializerSupplier"),

	/** Supplies the value deserializers of a consumer factory. */
	VALUE_DESERIALIZERS("kafka.core.DefaultKafkaConsumerFactory", "valueDeserializerSupplier"),

	/** The deserializer inside an {@code ErrorHandlingDeserializer}. */
	WRAPPED_DESERIALIZER("kafka.support.serializer.ErrorHandlingDeserializer", "delegate"),

	/** The source of the connection of a transaction. */
	CONNECTION_HANDLE("jdbc.datasource.ConnectionHolder", "connectionHandle"),

	/** The container factory that Spring wraps for a listener with retry topics. */
	DECORATED_FACTORY("kafka.retrytopic.ListenerContainerFactoryConfigurer$RetryTopicListenerContainerFactoryDecorator",
			"delegate"),

	/** Pauses a partition of a retry topic until its next record is due. */
	BACK_OFF_MANAGER("kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter", "kafkaConsumerBackoffManager"),

	/** The id of a listener with retry topics. */
	BACK_OFF_LISTENER("kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter", "listenerId"),

	/** The name of the header that says when a record of a retry topic is due. */
	BACK_OFF_HEADER("kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter", "backoffTimestampHeader"),

	/** The clock of a listener with retry topics. */
	BACK_OFF_CLOCK("kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter", "clock"),

	/** The task decorator of a {@code SimpleAsyncTaskExecutor}. */
	SIMPLE_DECORATOR("core.task.SimpleAsyncTaskExecutor", "taskDecorator"),

	/** The task decorator of a {@code TaskExecutorAdapter}. */
	ADAPTER_DECORATOR("core.task.support.TaskExecutorAdapter", "taskDecorator"),

	/** The task decorator of a {@code ConcurrentTaskExecutor}. */
	CONCURRENT_DECORATOR("scheduling.concurrent.ConcurrentTaskExecutor", "taskDecorator"),

	/** The task decorator of a {@code ThreadPoolTaskExecutor}. */
	POOL_DECORATOR("scheduling.concurrent.ThreadPoolTaskExecutor", "taskDecorator"),

	/** The thread factory of a pooled executor. */
	POOL_THREADS("scheduling.concurrent.ExecutorConfigurationSupport", "threadFactory"),

	/** Whether a container adds a suffix to the client id even with one consumer. */
	CLIENT_ID_SUFFIX("kafka.listener.ConcurrentMessageListenerContainer", "alwaysClientIdSuffix"),

	/** How long a container waits when it checks that its topics exist. */
	TOPIC_CHECK_TIMEOUT("kafka.listener.AbstractMessageListenerContainer", "topicCheckTimeout"),

	/** The record filter of a listener. */
	LISTENER_FILTER("kafka.listener.adapter.AbstractFilteringMessageListener", "recordFilterStrategy"),

	/** Whether a listener acknowledges the records that its filter discards. */
	ACKS_DISCARDED("kafka.listener.adapter.FilteringMessageListenerAdapter", "ackDiscarded"),

	/** Whether a batch listener acknowledges the records that its filter discards. */
	BATCH_ACKS_DISCARDED("kafka.listener.adapter.FilteringBatchMessageListenerAdapter", "ackDiscarded"),

	/** The adapter that passes a batch to a method record by record. */
	BATCH_TO_RECORD("kafka.listener.adapter.BatchMessagingMessageListenerAdapter", "batchToRecordAdapter"),

	/** Whether a batch listener gets a list of messages. */
	TAKES_MESSAGES("kafka.listener.adapter.MessagingMessageListenerAdapter", "isMessageList"),

	/** Whether a batch listener gets a list of records. */
	TAKES_RECORDS("kafka.listener.adapter.MessagingMessageListenerAdapter", "isConsumerRecordList"),

	/** Sends the replies of a listener. */
	REPLY_TEMPLATE("kafka.listener.adapter.MessagingMessageListenerAdapter", "replyTemplate"),

	/** The {@code @Transactional} method that has called the running one. */
	OUTER_TRANSACTION("transaction.interceptor.TransactionAspectSupport$TransactionInfo", "oldTransactionInfo"),

	/** The connection that a JDBC transaction commits. */
	HELD_CONNECTION("jdbc.datasource.ConnectionHolder", "currentConnection"),

	/** The error handler that the annotation of a listener names. */
	LISTENER_ERROR_HANDLER("kafka.config.MethodKafkaListenerEndpoint", "errorHandler"),

	/** The message converter of a container factory. */
	FACTORY_CONVERTER("kafka.config.AbstractKafkaListenerContainerFactory", "recordMessageConverter"),

	/** The batch converter of a container factory. */
	FACTORY_BATCH_CONVERTER("kafka.config.AbstractKafkaListenerContainerFactory", "batchMessageConverter"),

	/** The record filter of a container factory. */
	FACTORY_FILTER("kafka.config.AbstractKafkaListenerContainerFactory", "recordFilterStrategy"),

	/** The record interceptor of a container factory. */
	FACTORY_INTERCEPTOR("kafka.config.AbstractKafkaListenerContainerFactory", "recordInterceptor"),

	/** The batch interceptor of a container factory. */
	FACTORY_BATCH_INTERCEPTOR("kafka.config.AbstractKafkaListenerContainerFactory", "batchInterceptor"),

	/** Whether the containers of a factory start with the application. */
	FACTORY_AUTO_STARTUP("kafka.config.AbstractKafkaListenerContainerFactory", "autoStartup"),

	/** The error handler of a container factory. */
	FACTORY_ERROR_HANDLER("kafka.config.AbstractKafkaListenerContainerFactory", "commonErrorHandler"),

	/** The container customizer of a container factory. */
	FACTORY_CUSTOMIZER("kafka.config.AbstractKafkaListenerContainerFactory", "containerCustomizer"),

	/** The number of consumers in each container of a factory. */
	FACTORY_CONCURRENCY("kafka.config.ConcurrentKafkaListenerContainerFactory", "concurrency"),

	/** The consumer factory of a container. */
	CONTAINER_CONSUMERS("kafka.listener.AbstractMessageListenerContainer", "consumerFactory"),

	/** The record interceptor of a container. */
	CONTAINER_INTERCEPTOR("kafka.listener.AbstractMessageListenerContainer", "recordInterceptor"),

	/** The batch interceptor of a container. */
	CONTAINER_BATCH_INTERCEPTOR("kafka.listener.AbstractMessageListenerContainer", "batchInterceptor"),

	/** Whether an error handler commits the offset of a recovered record. */
	COMMITS_RECOVERED("kafka.listener.FailedRecordProcessor", "commitRecovered"),

	/**
	 * The object in which an error handler keeps its retry settings and counts failures.
	 */
	FAILURE_TRACKER("kafka.listener.FailedRecordProcessor", "failureTracker"),

	/** The back-off of an error handler. */
	BACK_OFF("kafka.listener.FailedRecordTracker", "backOff"),

	/** Chooses an error handler's back-off by record and exception. */
	BACK_OFF_FUNCTION("kafka.listener.FailedRecordTracker", "backOffFunction"),

	/** Carries out an error handler's wait between two attempts. */
	BACK_OFF_HANDLER("kafka.listener.FailedRecordTracker", "backOffHandler"),

	/** Whether an error handler's back-off allows no retry. */
	NO_RETRIES("kafka.listener.FailedRecordTracker", "noRetries"),

	/** Gets a record when an error handler's retries are used up. */
	RECOVERER("kafka.listener.FailedRecordTracker", "recoverer"),

	/** The retry listeners of an error handler. */
	RETRY_LISTENERS("kafka.listener.FailedRecordTracker", "retryListeners"),

	/**
	 * Whether an error handler restarts its back-off when the type of exception changes.
	 */
	RESETS_ON_OTHER_EXCEPTION("kafka.listener.FailedRecordTracker", "resetStateOnExceptionChange"),

	/** Whether an error handler restarts its back-off when the recoverer fails. */
	RESETS_ON_FAILED_RECOVERY("kafka.listener.FailedRecordTracker", "resetStateOnRecoveryFailure"),

	/**
	 * How often the recoverer may fail. Earlier versions of Spring Kafka lack this field.
	 */
	MAX_RECOVERY_FAILURES("kafka.listener.FailedRecordTracker", "maxRecoveryFailures"),

	/** Converts the values of {@code @Header} parameters. */
	HEADER_CONVERTERS("messaging.handler.annotation.support.AbstractNamedValueMethodArgumentResolver",
			"conversionService"),

	/** Resolves the placeholders in {@code @Header}. */
	HEADER_BEANS("messaging.handler.annotation.support.AbstractNamedValueMethodArgumentResolver",
			"configurableBeanFactory"),

	/** The argument resolvers of a handler method. */
	ARGUMENT_RESOLVERS("messaging.handler.invocation.InvocableHandlerMethod", "resolvers");

	/** Some fields are read for each record. */
	private static final Map<PrivateField, Optional<Field>> FOUND = new ConcurrentHashMap<>();

	private final String owner;

	private final String field;

	PrivateField(String owner, String field) {
		this.owner = "org.springframework." + owner;
		this.field = field;
	}

	/** The field, if this version of Spring has it. */
	public Optional<Field> find() {
		return FOUND.computeIfAbsent(this, PrivateField::lookUp);
	}

	private Optional<Field> lookUp() {
		ClassLoader loader = PrivateField.class.getClassLoader();
		return ClassUtils.isPresent(this.owner, loader)
				? Optional
					.ofNullable(ReflectionUtils.findField(ClassUtils.resolveClassName(this.owner, loader), this.field))
				: Optional.empty();
	}

	/** Reads this field from an object, or from its target if the object is a proxy. */
	public @Nullable Object of(Object object) {
		return read(find().orElseThrow(this::missing), targetOf(object));
	}

	public void set(Object object, @Nullable Object value) {
		Field found = find().orElseThrow(this::missing);
		ReflectionUtils.makeAccessible(found);
		ReflectionUtils.setField(found, object, value);
	}

	/**
	 * The object itself, or the current target of a proxy, such as that of
	 * {@code @RefreshScope}.
	 */
	public static Object targetOf(Object object) {
		Object target = (object instanceof ScopedObject scoped) ? scoped.getTargetObject()
				: AopProxyUtils.getSingletonTarget(object);
		return (target != null) ? targetOf(target) : object;
	}

	/** Reads this field as {@link #of} does, but throws if its value is null. */
	public Object required(Object object) {
		return Optional.ofNullable(of(object)).orElseThrow(this::missing);
	}

	/**
	 * Returns the values that a lambda has captured. That finds the application's
	 * recoverer if Spring Kafka has wrapped it in a lambda.
	 */
	public static List<Object> capturedBy(Object lambda) {
		return Stream.of(lambda.getClass().getDeclaredFields())
			.flatMap((each) -> Stream.ofNullable(read(each, lambda)))
			.toList();
	}

	private static @Nullable Object read(Field found, Object object) {
		ReflectionUtils.makeAccessible(found);
		return ReflectionUtils.getField(found, object);
	}

	/** The error if the field is absent, or holds something unexpected. */
	public QueueConfigurationException missing() {
		return new QueueConfigurationException(
				"Queue Starter cannot read '" + this.field + "' of " + this.owner + " in this version of Spring.",
				"Use a version of Spring Boot that the README of Queue Starter lists, or upgrade Queue Starter.");
	}

}
