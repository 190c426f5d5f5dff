package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * The task decorators of a container's {@code listenerTaskExecutor}, which set a security
 * context, for example. When a {@code @KafkaListener} runs as a queue, they are applied
 * to the queue's threads. The executor itself cannot run the workers, because it is often
 * sized for one thread per consumer.
 *
 * @param decorators the innermost comes first
 * @param isComplete {@code false} if the executor may also set up threads in a way that
 * cannot be copied, such as with a thread factory
 */
record ExecutorDecorators(List<TaskDecorator> decorators, boolean isComplete) {

	private static final String SECURITY_EXECUTOR = "org.springframework.security.task.DelegatingSecurityContextAsyncTaskExecutor";

	static ExecutorDecorators of(@Nullable Object given) {
		Object executor = (given != null) ? PrivateField.targetOf(given) : null;
		if (executor == null || executor.getClass() == VirtualThreadTaskExecutor.class) {
			return new ExecutorDecorators(List.of(), true);
		}
		return switch (executor) {
			case SimpleAsyncTaskExecutor simple -> of(PrivateField.SIMPLE_DECORATOR, simple,
					simple.getClass() == SimpleAsyncTaskExecutor.class && simple.getThreadFactory() == null);
			case ThreadPoolTaskExecutor pool -> of(PrivateField.POOL_DECORATOR, pool,
					pool.getClass() == ThreadPoolTaskExecutor.class && pool.equals(PrivateField.POOL_THREADS.of(pool)));
			case ConcurrentTaskExecutor concurrent -> of(PrivateField.CONCURRENT_DECORATOR, concurrent, false);
			case TaskExecutorAdapter adapter -> of(PrivateField.ADAPTER_DECORATOR, adapter, false);
			default -> executor.getClass().getName().equals(SECURITY_EXECUTOR) ? ofSecurity(executor)
					: new ExecutorDecorators(List.of(), false);
		};
	}

	private static ExecutorDecorators of(PrivateField field, Object executor, boolean isComplete) {
		TaskDecorator decorator = (TaskDecorator) field.of(executor);
		return new ExecutorDecorators((decorator != null) ? List.of(decorator) : List.of(), isComplete);
	}

	private static ExecutorDecorators ofSecurity(Object executor) {
		Method wrap = ReflectionUtils.findMethod(executor.getClass(), "wrap", Runnable.class);
		Method delegate = ReflectionUtils.findMethod(executor.getClass(), "getDelegateExecutor");
		if (wrap == null || delegate == null) {
			return new ExecutorDecorators(List.of(), false);
		}
		ReflectionUtils.makeAccessible(wrap);
		ReflectionUtils.makeAccessible(delegate);
		TaskDecorator own = (
				task) -> (Runnable) Objects.requireNonNull(ReflectionUtils.invokeMethod(wrap, executor, task));
		ExecutorDecorators outer = of(ReflectionUtils.invokeMethod(delegate, executor));
		return new ExecutorDecorators(Stream.concat(Stream.of(own), outer.decorators.stream()).toList(),
				outer.isComplete);
	}

	Runnable decorate(Runnable task) {
		Runnable decorated = task;
		for (TaskDecorator decorator : this.decorators) {
			decorated = decorator.decorate(decorated);
		}
		return decorated;
	}

}
