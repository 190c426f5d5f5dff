package io.queuestarter.internal.spring.push;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Adds headers, for example an access token, to each request that pushes a record to an
 * HTTP or gRPC service.
 */
@FunctionalInterface
public interface RequestAddition {

	/**
	 * Adds headers to a request. Does not block.
	 * @param headers headers of the request by name; thread-safe
	 * @return completes when the headers are added, with a callback for the end of the
	 * request. The callback gets the failure, or {@code null}
	 */
	CompletableFuture<Consumer<@Nullable Throwable>> begin(Map<String, String> headers);

}
