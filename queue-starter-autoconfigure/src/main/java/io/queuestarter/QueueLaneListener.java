package io.queuestarter;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.core.annotation.AliasFor;
import org.springframework.kafka.annotation.KafkaListener;

/**
 * Marks a bean method as the handler of one lane of a queue. The {@link QueueListener}
 * method processes all other lanes.
 * <p>
 * The method takes the same parameters as a {@link QueueListener} method. It inherits the
 * queue's settings. Override them under {@code kafka-queue.listeners.<id>.lanes.named}.
 *
 * @since 0.1.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@KafkaListener(containerFactory = QueueListener.CONTAINER_FACTORY, idIsGroup = false)
public @interface QueueLaneListener {

	/**
	 * Id of the queue.
	 * @return {@link QueueListener#id()} of the queue's own method
	 */
	String queue();

	/**
	 * Name of the lane.
	 * @return a key of {@code lanes.named}
	 */
	String lane();

	/**
	 * Whether a {@code List} parameter is a batch of records; see
	 * {@link QueueListener#batch()}.
	 * @return {@code true}, {@code false} or empty
	 */
	@AliasFor(annotation = KafkaListener.class, attribute = "batch")
	String batch() default "";

}
