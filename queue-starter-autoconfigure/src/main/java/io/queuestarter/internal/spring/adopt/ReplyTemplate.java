package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.spring.inbox.Inbox;

/**
 * Stands between Spring Kafka's adapter and the template for its replies. The adapter
 * drops the result and the exception of a send, so this class passes them to the call.
 * With an inbox, it postpones a reply until the listener's work is committed.
 * <em>Thread-safe.</em>
 */
final class ReplyTemplate implements MethodInterceptor {

	private static final Logger LOGGER = LoggerFactory.getLogger(ReplyTemplate.class);

	/**
	 * Gets the results of the replies that the thread sends for an asynchronous result.
	 */
	private static final ScopedValue<List<CompletableFuture<?>>> REPLIES = ScopedValue.newInstance();

	private final LogLimit warnings = new LogLimit(TimeSource.SYSTEM::nanoTime);

	private final KafkaTemplate<?, ?> template;

	private final String listener;

	private ReplyTemplate(KafkaTemplate<?, ?> template, String listener) {
		this.template = template;
		this.listener = listener;
	}

	/**
	 * Changes only the adapter, and only once. The application's template stays as it is.
	 */
	static void install(Object adapter, Registration listener) {
		Object target = PrivateField.targetOf(adapter);
		if (target instanceof DelegatingMessageListener<?> outer) {
			install(outer.getDelegate(), listener);
		}
		else if (listener.mayReply() && target instanceof MessagingMessageListenerAdapter<?, ?> replying
				&& PrivateField.REPLY_TEMPLATE.of(replying) instanceof KafkaTemplate<?, ?> template
				&& !isInstalled(template)) {
			ProxyFactory proxy = new ProxyFactory();
			proxy.setTargetClass(KafkaTemplate.class);
			proxy.addAdvice(new ReplyTemplate(template, listener.methodName()));
			replying.setReplyTemplate((KafkaTemplate<?, ?>) proxy.getProxy(KafkaTemplate.class.getClassLoader()));
		}
	}

	private static boolean isInstalled(KafkaTemplate<?, ?> template) {
		return template instanceof Advised proxy
				&& Stream.of(proxy.getAdvisors()).anyMatch((each) -> each.getAdvice() instanceof ReplyTemplate);
	}

	/** Runs the adapter, and adds the results of its replies to a list. */
	static void collect(List<CompletableFuture<?>> replies, Runnable adapter) {
		ScopedValue.where(REPLIES, replies).run(adapter);
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) {
		if (!invocation.getMethod().getName().equals("send")) {
			return forward(invocation);
		}
		// A Kafka transaction already commits after the database's.
		if (!this.template.isTransactional()
				&& Inbox.sendAfterCommit(() -> (Future<?>) Objects.requireNonNull(forward(invocation)))) {
			// The adapter ignores the result.
			return new CompletableFuture<>();
		}
		List<CompletableFuture<?>> replies = REPLIES.isBound() ? REPLIES.get()
				: WatchedCall.current().map(WatchedCall::replies).orElse(null);
		try {
			Object result = forward(invocation);
			if (replies != null && result instanceof CompletableFuture<?> reply) {
				replies.add(reply);
			}
			return result;
		}
		catch (RuntimeException ex) {
			if (replies != null) {
				replies.add(CompletableFuture.failedFuture(ex));
			}
			else {
				// The listener of a retry topic is no queue.
				this.warnings.warn(LOGGER, "A reply of {} was not sent: {}", this.listener, Errors.describe(ex));
				Inbox.failTransaction(ex);
			}
			throw ex;
		}
	}

	private @Nullable Object forward(MethodInvocation invocation) {
		return ReflectionUtils.invokeMethod(invocation.getMethod(), this.template, invocation.getArguments());
	}

}
