package io.queuestarter.internal.spring.push;

import org.jspecify.annotations.Nullable;

/**
 * Supplies further headers, such as an access token or a trace, for the queues that push
 * their records to an HTTP or gRPC service.
 */
@FunctionalInterface
public interface PushExtension {

	/**
	 * Returns what adds headers to each request of a queue or lane, or {@code null} if
	 * there is nothing to add.
	 * @param queue id of the queue
	 * @param oauth2Registration client registration for these requests, or {@code null}
	 * @param key the setting that names the registration, for error messages
	 */
	@Nullable RequestAddition extend(String queue, @Nullable String oauth2Registration, String key);

}
