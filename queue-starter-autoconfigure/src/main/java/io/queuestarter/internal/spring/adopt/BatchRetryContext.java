package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The consumer and the container that an error handler sees while it retries a batch. It
 * pauses and polls only to stay in its group, which the queue's own consumer does.
 *
 * @param waiting tells whether the retries may go on
 * @param consumer answers the recoverer
 */
record BatchRetryContext(WorkerWait waiting, Consumer<?, ?> consumer) implements InvocationHandler {

	<T> T as(Class<T> type) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, this));
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, Object[] args) {
		return switch (method.getName()) {
			case "isRunning" -> this.waiting.renew();
			case "isPauseRequested", "isPartitionPauseRequested" -> false;
			case "getContainerFor" -> proxy;
			case "poll" -> ConsumerRecords.empty();
			// An exception follows a seek, and the batch then runs again.
			case "pause", "resume", "seek" -> null;
			default -> ReflectionUtils.invokeMethod(method, this.consumer, args);
		};
	}

}
