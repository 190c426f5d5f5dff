package io.queuestarter.internal.spring.adopt;

import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.adapter.AdapterUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

import io.queuestarter.QueueBatchException;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.handler.CheckedInvocation;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Wraps a {@code @KafkaListener} method that runs as a queue, so that it is not called if
 * its attempt has ended while Spring Kafka's adapter filtered or converted the record. It
 * also waits for what the method has sent with the {@code QueueTemplate}, so that error
 * handlers see a failure as that of the method.
 */
final class CheckedMethod extends InvocableHandlerMethod {

	private final CheckedInvocation invocation;

	CheckedMethod(InvocableHandlerMethod delegate) {
		super(delegate);
		this.invocation = new CheckedInvocation(delegate);
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		Optional<CallSends> sends = CallSends.current();
		sends.ifPresent(CallSends::handlerStarts);
		boolean isAsync = false;
		try {
			Object result = this.invocation.invoke(message, providedArgs,
					() -> WatchedCall.current().ifPresent(WatchedCall::requireOpen));
			// AsyncResultMethod awaits the sends together with such a result.
			isAsync = result != null && AdapterUtils.isAsyncReply(result.getClass());
			if (!isAsync) {
				sends.ifPresent(CallSends::handlerReturned);
			}
			return result;
		}
		catch (Exception ex) {
			if (sends.isPresent() && sends.get().handlerFailed(Failures.chain(ex))) {
				throw new AttemptEndedException();
			}
			// Other records of the batch would count as processed, which needs their
			// sends.
			if (Failures.chain(ex).stream().anyMatch(CheckedMethod::namesRecords)) {
				sends.ifPresent(CallSends::await);
			}
			throw ex;
		}
		finally {
			if (!isAsync) {
				sends.ifPresent(CallSends::forget);
			}
		}
	}

	private static boolean namesRecords(Throwable error) {
		return error instanceof BatchListenerFailedException || error instanceof QueueBatchException;
	}

}
