package io.queuestarter.internal.spring.adopt;

import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

import io.queuestarter.internal.engine.handler.CheckedInvocation;

/**
 * Wraps a {@code @KafkaListener} method that runs as a queue, so that it is not called if
 * its attempt has ended while Spring Kafka's adapter filtered or converted the record.
 */
final class CheckedMethod extends InvocableHandlerMethod {

	private final CheckedInvocation invocation;

	CheckedMethod(InvocableHandlerMethod delegate) {
		super(delegate);
		this.invocation = new CheckedInvocation(delegate);
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		return this.invocation.invoke(message, providedArgs,
				() -> WatchedCall.current().ifPresent(WatchedCall::requireOpen));
	}

}
