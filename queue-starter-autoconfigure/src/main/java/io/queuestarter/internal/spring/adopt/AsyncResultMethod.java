package io.queuestarter.internal.spring.adopt;

import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.adapter.AdapterUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import reactor.core.publisher.Mono;

/**
 * Wraps a {@code @KafkaListener} method that runs as a queue and may return a future or
 * {@code Mono}. The real result goes to the call's acknowledgement, which lets the queue
 * settle or retry the record. Spring Kafka's adapter gets a future that completes only on
 * success, so that it can send the reply. The adapter must not see a failure, because it
 * would acknowledge the record.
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
				CompletableFuture<?> outcome = (result instanceof CompletableFuture<?> future)
						? future.toCompletableFuture() : ((Mono<?>) result).toFuture();
				CompletableFuture<Object> success = new CompletableFuture<>();
				call.settleWith(outcome.thenAccept(success::complete));
				return success;
			}
		}
		return result;
	}

}
