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
 * Reads the deprecated attributes of {@link QueueListener}.
 *
 * @param deprecations receives those in use
 */
@SuppressWarnings("deprecation")
public record DeprecatedAttributes(Deprecations deprecations) {

	/**
	 * Reports the deprecated attributes of a method, and translates those for a lane.
	 * @param method a listener method
	 * @return the annotation that replaces them, if the method handles a lane
	 */
	public Optional<QueueLaneListener> laneOf(Method method) {
		QueueListener annotation = AnnotatedElementUtils.findMergedAnnotation(method, QueueListener.class);
		String place = " of @QueueListener on " + method.getDeclaringClass().getSimpleName() + "." + method.getName();
		if (annotation != null && annotation.retryFor().length > 0) {
			this.deprecations.add("'retryFor'" + place,
					"Still applies; list the other exceptions in 'dlqFor' instead.");
		}
		if (annotation == null || (annotation.queue().isEmpty() && annotation.lane().isEmpty())) {
			return Optional.empty();
		}
		Map<String, Object> lane = Map.of("queue", annotation.queue(), "lane", annotation.lane());
		if (lane.containsValue("") || !annotation.equals(MergedAnnotation.of(QueueListener.class, lane).synthesize())) {
			throw new QueueConfigurationException(
					"'queue' and 'lane'" + place + " must both be set, and no other attribute.",
					"Use @QueueLaneListener, and put the lane's settings under kafka-queue.listeners.<id>.lanes.named.");
		}
		this.deprecations.add("'queue' and 'lane'" + place, "Still apply; use @QueueLaneListener.");
		return Optional.of(MergedAnnotation.of(QueueLaneListener.class, lane).synthesize());
	}

}
