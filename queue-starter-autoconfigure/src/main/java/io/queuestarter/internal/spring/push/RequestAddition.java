package io.queuestarter.internal.spring.push;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Adds headers to requests, for example a token.
 */
@FunctionalInterface
public interface RequestAddition {

	/**
	 * Adds headers to a request. Does not block.
	 * @param headers headers of the request by name; thread-safe
	 * @return completes when they are added. Its result is called with the failure, or
	 * {@code null}, when the request has ended
	 */
	CompletableFuture<Consumer<@Nullable Throwable>> begin(Map<String, String> headers);

}
