package io.queuestarter.internal.autoconfigure.startup;

import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;

/**
 * Creates beans with queue methods at startup, even if they are lazy. Usually no other
 * bean depends on such a bean, so its queues would otherwise never run.
 */
public final class EagerQueueListeners implements BeanFactoryPostProcessor {

	private static final Logger LOGGER = LoggerFactory.getLogger(EagerQueueListeners.class);

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		for (String name : beanFactory.getBeanDefinitionNames()) {
			BeanDefinition definition = beanFactory.getBeanDefinition(name);
			if (definition.isLazyInit() && definition.isSingleton() && hasQueue(beanFactory.getType(name, false))) {
				definition.setLazyInit(false);
			}
		}
	}

	static boolean hasQueue(@Nullable Class<?> type) {
		if (type == null || !AnnotationUtils.isCandidateClass(type,
				List.of(QueueListener.class, QueueLaneListener.class, QueueDeadLetterListener.class))) {
			return false;
		}
		try {
			return AnnotatedElementUtils.hasAnnotation(type, QueueListener.class)
					|| Arrays.stream(ReflectionUtils.getUniqueDeclaredMethods(type))
						.anyMatch((method) -> AnnotatedElementUtils.hasAnnotation(method, QueueListener.class)
								|| AnnotatedElementUtils.hasAnnotation(method, QueueLaneListener.class)
								|| AnnotatedElementUtils.hasAnnotation(method, QueueDeadLetterListener.class));
		}
		catch (IllegalStateException | LinkageError ex) {
			LOGGER.debug("{} stays lazy, because one of its methods uses a missing class", type, ex);
			return false;
		}
	}

}
