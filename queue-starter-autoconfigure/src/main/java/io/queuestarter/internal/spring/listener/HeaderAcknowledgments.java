package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Warns once if a handler of a queue takes its {@link Acknowledgment} from the headers of
 * a message. The queue waits for an acknowledgment only if it is a parameter.
 * <em>Thread-safe.</em>
 */
final class HeaderAcknowledgments {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueDefinitions.class);

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	private final String queue;

	HeaderAcknowledgments(String queue) {
		this.queue = queue;
	}

	/** Returns what to run when the acknowledgment of one of the methods is called. */
	Runnable watch(List<Method> methods) {
		// Otherwise the call may come from a method that has the parameter.
		boolean isFromHeader = methods.stream()
			.noneMatch((method) -> List.of(method.getParameterTypes()).contains(Acknowledgment.class));
		return () -> {
			if (isFromHeader) {
				warn(methods);
			}
		};
	}

	private void warn(List<Method> methods) {
		if (!this.hasWarned.get() && !this.hasWarned.getAndSet(true)) {
			LOGGER
				.warn("Queue '{}': {} takes its Acknowledgment from the message headers, so the queue does not wait for it. "
						+ "When the method has finished, its record is committed even without acknowledge(), and a later nack() is ignored. "
						+ "To make the queue wait, add a parameter of type Acknowledgment. If the method does all the work itself, stop using the header",
						this.queue, methods.stream().map(QueueDefinition::nameOf).collect(Collectors.joining(" or ")));
		}
	}

}
