package io.queuestarter.internal.spring.letters;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;

import io.queuestarter.QueueDeadLetterListener;

/**
 * Finds the dead-letter listeners among the application's beans.
 *
 * @param expressions resolves the attributes
 */
record LetterMethods(ConfigurableListableBeanFactory beans, UnaryOperator<String> expressions) {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterMethods.class);

	Map<String, List<LetterMethod>> byQueue() {
		Map<String, List<LetterMethod>> found = new TreeMap<>();
		for (String name : this.beans.getBeanNamesForType(Object.class, true, false)) {
			annotatedIn(name).forEach((method, annotation) -> {
				LetterMethod listener = new LetterMethod(this.beans.getBean(name), method,
						this.expressions.apply(annotation.queue()).strip(),
						this.expressions.apply(annotation.lane()).strip(), annotation.includeOld());
				listener.check();
				found.computeIfAbsent(listener.queue(), (queue) -> new ArrayList<>()).add(listener);
			});
		}
		return found;
	}

	private Map<Method, QueueDeadLetterListener> annotatedIn(String name) {
		if (ScopedProxyUtils.isScopedTarget(name)) {
			return Map.of();
		}
		String scoped = ScopedProxyUtils.getTargetBeanName(name);
		try {
			Class<?> type = AutoProxyUtils.determineTargetClass(this.beans,
					this.beans.containsBean(scoped) ? scoped : name);
			if (type == null || type.getName().startsWith("org.springframework.")
					|| !AnnotationUtils.isCandidateClass(type, QueueDeadLetterListener.class)) {
				return Map.of();
			}
			MethodIntrospector.MetadataLookup<QueueDeadLetterListener> annotation = (method) -> AnnotatedElementUtils
				.findMergedAnnotation(method, QueueDeadLetterListener.class);
			return MethodIntrospector.selectMethods(type, annotation);
		}
		catch (IllegalStateException | BeansException | LinkageError ex) {
			LOGGER.debug("Bean '{}' is no dead-letter listener, because its class or methods cannot be loaded", name,
					ex);
			return Map.of();
		}
	}

}
