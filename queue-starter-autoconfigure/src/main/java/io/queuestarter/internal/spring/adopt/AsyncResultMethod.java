package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.adapter.AdapterUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import reactor.core.publisher.Mono;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.PlainFutures;

/**
 * Wraps a {@code @KafkaListener} method that runs as a queue and may return a future or
 * {@code Mono}. The real result goes to the call's acknowledgement, which lets the queue
 * settle or retry the record. Spring Kafka's adapter gets a future that completes only on
 * success, so that it can send the reply. The adapter must not see a failure, because it
 * would acknowledge the record. If the reply or another send fails, the record has
 * failed.
 */
final class AsyncResultMethod extends InvocableHandlerMethod {

	private final InvocableHandlerMethod delegate;

	/**
	 * Whether another method of the class is asynchronous. Spring Kafka then also
	 * acknowledges a plain result only after its reply.
	 */
	private final boolean awaitsEachReply;

	private final boolean acknowledgesByHand;

	AsyncResultMethod(InvocableHandlerMethod delegate, boolean awaitsEachReply) {
		super(delegate.getBean(), delegate.getMethod());
		this.delegate = delegate;
		this.awaitsEachReply = awaitsEachReply;
		this.acknowledgesByHand = ExplicitOrder.acknowledgesByHand(delegate.getMethod());
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		Object result = this.delegate.invoke(message, providedArgs);
		for (Object argument : providedArgs) {
			if (argument instanceof ManualAcknowledgment call && result != null) {
				return replyFor(call, result);
			}
		}
		return result;
	}

	private Object replyFor(ManualAcknowledgment call, Object result) {
		boolean holdsKey = call.hasExplicitOrder() && !this.acknowledgesByHand;
		CompletableFuture<?> work;
		// Spring Kafka takes any other kind of future for a finished value.
		if (AdapterUtils.isAsyncReply(result.getClass())
				|| (holdsKey && (result instanceof CompletionStage || result instanceof Future))) {
			work = futureOf(result);
		}
		else if (this.awaitsEachReply) {
			work = CompletableFuture.completedFuture(result);
		}
		else {
			return result;
		}
		if (holdsKey) {
			call.holdKeyUntil(work);
		}
		Reply reply = new Reply(call, withSends(work));
		call.settleWith(reply.outcome.thenAccept(reply::complete));
		return reply;
	}

	private static CompletableFuture<?> withSends(CompletableFuture<?> result) {
		CallSends sends = CallSends.current().orElse(null);
		if (sends == null) {
			return result;
		}
		return result.thenCompose((value) -> sends.outcome().thenCompose((sent) -> result))
			.exceptionallyCompose((error) -> CompletableFuture
				.failedFuture(sends.partialCommit(Failures.chain(error)).map(Throwable.class::cast).orElse(error)));
	}

	private static CompletableFuture<?> futureOf(Object result) {
		if (result instanceof CompletionStage<?> stage) {
			return stage.toCompletableFuture();
		}
		return (result instanceof Future<?> future) ? PlainFutures.toStage(future).toCompletableFuture()
				: ((Mono<?>) result).toFuture();
	}

	/**
	 * The future that the adapter gets. The adapter sends the reply in
	 * {@code whenComplete}, and discards the stage that would show a failure.
	 */
	private static final class Reply extends CompletableFuture<Object> {

		private final ManualAcknowledgment call;

		private final CompletableFuture<?> outcome;

		Reply(ManualAcknowledgment call, CompletableFuture<?> outcome) {
			this.call = call;
			this.outcome = outcome;
		}

		@Override
		public CompletableFuture<Object> whenComplete(BiConsumer<? super Object, ? super Throwable> send) {
			List<CompletableFuture<?>> replies = new ArrayList<>();
			CompletableFuture<Object> sent = super.whenComplete(
					(value, error) -> ReplyTemplate.collect(replies, () -> send.accept(value, error)));
			this.call.settleWith(this.outcome.thenCompose((value) -> sent)
				.thenCompose((value) -> CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))));
			return sent;
		}

	}

}
