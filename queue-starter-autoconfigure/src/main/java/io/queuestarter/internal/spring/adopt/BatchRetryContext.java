package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Stands in for the consumer and the container while Spring Kafka's error handler retries
 * a batch on a queue's worker thread. The error handler pauses and polls only to stay in
 * its group. These calls do nothing here, because the queue's own consumer keeps polling.
 *
 * @param waiting decides whether the retries may continue
 * @param consumer gets all other calls, such as those of the recoverer
 */
record BatchRetryContext(WorkerWait waiting, Consumer<?, ?> consumer) implements InvocationHandler {

	<T> T as(Class<T> type) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, this));
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, Object[] args) {
		return switch (method.getName()) {
			case "isRunning" -> this.waiting.tryExtendTimeout();
			case "isPauseRequested", "isPartitionPauseRequested" -> false;
			case "getContainerFor" -> proxy;
			case "poll" -> ConsumerRecords.empty();
			// After a seek, the error handler throws, and the caller then runs the batch
			// again.
			case "pause", "resume", "seek" -> null;
			default -> ReflectionUtils.invokeMethod(method, this.consumer, args);
		};
	}

}
