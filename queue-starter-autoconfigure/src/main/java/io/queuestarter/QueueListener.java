package io.queuestarter;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.core.annotation.AliasFor;
import org.springframework.kafka.annotation.KafkaListener;

/**
 * Marks a bean method as the handler of a queue. A queue is a Kafka topic whose records
 * are processed in parallel and acknowledged one by one.
 * <p>
 * <b>Parameters.</b> The method takes the same parameters as a {@link KafkaListener}
 * method for single records: the payload, {@code @Header} values, a {@code Message} or a
 * {@code ConsumerRecord}. It may also take a {@link QueueContext} or an
 * {@code Acknowledgment}. A Kafka {@code Consumer} parameter is not supported and fails
 * startup.
 * <p>
 * <b>Result.</b> A {@code void} method settles the record when it returns. If the method
 * returns a {@code CompletionStage}, a {@code Mono} or a Kotlin {@code Job}, or is a
 * {@code suspend} function, the record is settled when the result completes. With an
 * {@code Acknowledgment} parameter, only {@code acknowledge()} settles the record. Other
 * asynchronous types, such as {@code Flux} or a plain {@code Future}, fail startup.
 * <p>
 * <b>Failure.</b> Any exception or {@link Error} fails the attempt, and so does a
 * {@code null} future. An {@link OutOfMemoryError} stops the queue; its record is
 * delivered again.
 * <p>
 * <b>Batches.</b> A method with a {@code List} parameter receives a batch and cannot take
 * a {@link QueueContext}. To report single failed records, throw a
 * {@link QueueBatchException} or Spring Kafka's {@code BatchListenerFailedException}. The
 * latter also reruns all later records. After any other exception, each record is retried
 * alone.
 * <p>
 * <b>Several payload types.</b> On a class, it calls the {@code @KafkaHandler} method for
 * the type of each record.
 * <p>
 * <b>Settings.</b> Placeholders (<code>${...}</code>) and SpEL (<code>#{...}</code>) work
 * in all string attributes. {@code kafka-queue.listeners.<id>} overrides the attributes.
 * The attributes override {@code kafka-queue.defaults}.
 *
 * @since 0.1.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.METHOD, ElementType.TYPE })
// The containerPostProcessor is a safeguard, and the starter removes it. Without the
// starter, no bean has that name and startup fails. So the method cannot silently become
// a plain listener of its container factory.
@KafkaListener(containerFactory = QueueListener.CONTAINER_FACTORY,
		containerPostProcessor = QueueListener.CONTAINER_FACTORY, idIsGroup = false)
public @interface QueueListener {

	/**
	 * Name of the container factory bean for queues.
	 */
	String CONTAINER_FACTORY = "queueListenerContainerFactory";

	/**
	 * Id of the queue in {@code kafka-queue.listeners}, meters and endpoints. It must be
	 * unique in the application. Default: bean class and method name, for instance
	 * {@code billing-charge} for {@code Billing.charge}.
	 * @return the id of the queue
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "id")
	String id() default "";

	/**
	 * Topics to consume. Cannot be combined with {@link #topicPattern()}.
	 * @return the topics
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "topics")
	String[] topics() default {};

	/**
	 * Pattern of the topics to consume. New topics are added at the next metadata refresh
	 * of the consumer. Cannot be combined with {@link #topics()}.
	 * @return the pattern
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "topicPattern")
	String topicPattern() default "";

	/**
	 * Consumer group. Default: {@code spring.kafka.consumer.group-id}.
	 * @return the group id
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "groupId")
	String groupId() default "";

	/**
	 * Number of Kafka consumers of this queue per instance. One is usually enough,
	 * because parallelism does not depend on consumers or partitions.
	 * @return the number of consumers, 1 by default
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "concurrency")
	String concurrency() default "";

	/**
	 * Whether the queue starts with the application context.
	 * @return {@code true} or {@code false}; by default, the setting of its
	 * {@link #containerFactory()}, or else {@code spring.kafka.listener.auto-startup}
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "autoStartup")
	String autoStartup() default "";

	/**
	 * Kafka consumer properties of this queue, each as {@code name=value}. They override
	 * {@code spring.kafka.consumer.*}. Enabling auto-commit fails startup.
	 * @return the consumer properties
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "properties")
	String[] properties() default {};

	/**
	 * Name of a {@code RecordFilterStrategy} bean, or an expression for one. Records that
	 * it discards are settled without a call of the method, in all lanes.
	 * @return the filter
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "filter")
	String filter() default "";

	/**
	 * Name of a container factory of the application, or an expression for one. The queue
	 * takes its consumer factory, message converter, filter, record interceptor, batch
	 * flag and auto-startup. Attributes override them. The queue does not take its error
	 * handler, concurrency or ack mode.
	 * <p>
	 * If the default factory has a filter or record interceptor, startup fails until this
	 * attribute names a factory, or is {@code "none"}.
	 * @return the factory; by default, the queue takes the application's
	 * {@code ConsumerFactory} and {@code RecordMessageConverter} beans
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "containerFactory")
	String containerFactory() default CONTAINER_FACTORY;

	/**
	 * Maximum number of records in flight per instance, over all partitions. Property:
	 * {@code dispatch.max-in-flight}.
	 * @return a number from 1; by default 250, or fewer to fit the connection pool if
	 * each record holds a connection
	 */
	String maxInFlight() default "";

	/**
	 * Whether a {@code List} parameter is a batch of records, which is the default unless
	 * {@link #containerFactory()} names a factory, whose batch flag then applies. With
	 * {@code false}, it is the JSON array of one record.
	 * @return {@code true}, {@code false} or empty
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "batch")
	String batch() default "";

	/**
	 * Maximum batch size of a method with a {@code List} parameter. Property:
	 * {@code batch.size}.
	 * @return a number from 1, and up to {@link #maxInFlight()} if that is set; by
	 * default 100, or {@link #maxInFlight()} if that is lower
	 */
	String batchSize() default "";

	/**
	 * Which records run in parallel, see {@link Ordering}. Property: {@code ordering}. A
	 * queue that takes over the offsets of a plain listener starts only if this is set.
	 * @return the ordering, {@code unordered} by default
	 */
	String ordering() default "";

	/**
	 * Skips records that were already processed. The value says what identifies a record:
	 * {@code record}, {@code key} or <code>header:&lt;name&gt;</code>. The method then
	 * runs in a transaction that also writes the record's {@link QueueContext#id()} to
	 * the {@link QueueInbox}. Property: {@code inbox}.
	 * @return what identifies a record; {@code none} by default
	 */
	String inbox() default "";

	/**
	 * Minimum age at which a record is processed, for instance {@code 10m}. Property:
	 * {@code delay}.
	 * @return a duration, zero by default
	 */
	String delay() default "";

	/**
	 * Timeout of one attempt, for instance {@code 30s}. When it expires, the attempt
	 * fails and its thread is interrupted. For a virtual thread of an ordered queue, or
	 * one that waits for its database, the interrupt comes five minutes later. Late
	 * results are ignored. Property: {@code timeout}.
	 * @return a duration above zero, 30 seconds by default
	 */
	String timeout() default "";

	/**
	 * Number of attempts before a record is dead-lettered; 1 disables retries, except
	 * during an outage. Property: {@code retry.max-attempts}.
	 * <p>
	 * With {@link #ordering()}, there is no default: a failing record holds its key until
	 * it succeeds.
	 * @return a number from 1; in an unordered queue, 10 by default
	 */
	String maxAttempts() default "";

	/**
	 * Additional exceptions that indicate an outage. After such an exception, the record
	 * is retried for at least {@code retry.give-up-after}, by default an hour, or without
	 * end in an ordered queue.
	 * <p>
	 * Causes are checked, too. If several types match, the most specific one applies.
	 * Property: {@code retry.outage-for}.
	 * @return the exceptions, none by default
	 */
	Class<? extends Throwable>[] outageFor() default {};

	/**
	 * Exceptions that dead-letter a record without retries. Causes are checked, too.
	 * Property: {@code retry.dlq-for}.
	 * @return the exceptions, none by default
	 */
	Class<? extends Throwable>[] dlqFor() default {};

	/**
	 * Dead-letter topic. <code>{topic}</code> is replaced by the source topic.
	 * {@code none} disables dead-lettering. Properties: {@code dlq.topic} and
	 * {@code dlq.enabled}.
	 * @return the topic, <code>{topic}-dlq</code> by default
	 */
	String dlq() default "";

}
