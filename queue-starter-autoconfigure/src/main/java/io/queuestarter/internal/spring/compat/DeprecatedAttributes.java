package io.queuestarter.internal.spring.compat;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;

/**
 * Reports the deprecated attributes of {@link QueueListener}, and translates {@code
 * queue} and {@code lane} to the {@code @QueueLaneListener} that replaces them.
 *
 * @param deprecations collects the attributes in use for a startup warning
 */
@SuppressWarnings("deprecation")
public record DeprecatedAttributes(Deprecations deprecations) {

	/**
	 * Reports the deprecated attributes of a method, and returns the replacing annotation
	 * if the method handles a lane.
	 */
	public Optional<QueueLaneListener> laneOf(Method method) {
		QueueListener annotation = AnnotatedElementUtils.findMergedAnnotation(method, QueueListener.class);
		String location = " of @QueueListener on " + method.getDeclaringClass().getSimpleName() + "."
				+ method.getName();
		if (annotation != null && annotation.retryFor().length > 0) {
			this.deprecations.add("'retryFor'" + location,
					"Still applies; list the other exceptions in 'dlqFor' instead.");
		}
		if (annotation == null || (annotation.queue().isEmpty() && annotation.lane().isEmpty())) {
			return Optional.empty();
		}
		Map<String, Object> lane = Map.of("queue", annotation.queue(), "lane", annotation.lane());
		if (lane.containsValue("") || !annotation.equals(MergedAnnotation.of(QueueListener.class, lane).synthesize())) {
			throw new QueueConfigurationException(
					"'queue' and 'lane'" + location + " must both be set, and no other attribute.",
					"Use @QueueLaneListener, and put the lane's settings under kafka-queue.listeners.<id>.lanes.named.");
		}
		this.deprecations.add("'queue' and 'lane'" + location, "Still apply; use @QueueLaneListener.");
		return Optional.of(MergedAnnotation.of(QueueLaneListener.class, lane).synthesize());
	}

}
