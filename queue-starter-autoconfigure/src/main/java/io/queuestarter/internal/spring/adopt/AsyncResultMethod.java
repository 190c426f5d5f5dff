package io.queuestarter.internal.spring.adopt;

import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.adapter.AdapterUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import reactor.core.publisher.Mono;

/**
 * Hands the future or {@code Mono} of a method to its call. Spring Kafka's adapter must
 * not see it, because that also acknowledges a failed one.
 */
final class AsyncResultMethod extends InvocableHandlerMethod {

	private final InvocableHandlerMethod delegate;

	AsyncResultMethod(InvocableHandlerMethod delegate) {
		super(delegate.getBean(), delegate.getMethod());
		this.delegate = delegate;
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		Object result = this.delegate.invoke(message, providedArgs);
		for (Object argument : providedArgs) {
			if (argument instanceof ManualAcknowledgment call && result != null
					&& AdapterUtils.isAsyncReply(result.getClass())) {
				call.follow((result instanceof CompletableFuture<?> future) ? future.toCompletableFuture()
						: ((Mono<?>) result).toFuture());
				return null;
			}
		}
		return result;
	}

}
