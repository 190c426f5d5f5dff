package io.queuestarter.internal.spring.push;

import org.jspecify.annotations.Nullable;

/**
 * Adds headers to the requests of queues.
 */
@FunctionalInterface
public interface PushExtension {

	/**
	 * Extends the requests of a queue.
	 * @param queue id of the queue
	 * @param oauth2Registration client registration of the queue, or {@code null}
	 * @return adds headers, or {@code null} if there is nothing to add
	 */
	@Nullable RequestAddition extend(String queue, @Nullable String oauth2Registration);

}
