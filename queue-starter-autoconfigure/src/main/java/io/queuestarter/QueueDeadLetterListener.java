package io.queuestarter;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method that runs at least once for each dead letter of a queue, after the
 * broker has stored the letter, unless a merge comes first. The method takes a
 * {@link QueueDeadLetter}, and optionally the payload. The payload parameter must be
 * {@code @Nullable}, because the payload may be unreadable.
 * <p>
 * In an ordered queue, a failing record holds its key. So the method gets only those that
 * are rejected, or reach a retry limit that you have set.
 * <p>
 * The method runs in a queue of its own, {@code <id>-letters}, and is retried until it
 * succeeds. The letter stays unresolved, so it can still be merged or purged. Once a
 * merge has run the record again, the method is not called for that letter.
 *
 * @since 0.1.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface QueueDeadLetterListener {

	/**
	 * Id of the queue.
	 * @return the id; may contain placeholders
	 */
	String queue();

	/**
	 * The lane whose letters the method gets. By default, it gets the letters of every
	 * lane that has neither its own dead-letter listener nor a {@link QueueLaneListener}.
	 * @return name of the lane; may contain placeholders
	 */
	String lane() default "";

	/**
	 * Whether the first deployment also gets the letters that exist already, unless they
	 * are merged or purged. All methods of a queue must agree.
	 * @return {@code true} to include them
	 */
	boolean includeOld() default false;

}
