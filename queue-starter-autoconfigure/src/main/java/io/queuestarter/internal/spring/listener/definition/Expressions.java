package io.queuestarter.internal.spring.listener.definition;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.BeanExpressionResolver;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.core.Ordered;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerContainerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.names.Spelling;

/**
 * Resolves placeholders and SpEL in the attributes of the queue annotations. As in Spring
 * Kafka, {@code __listener} means the annotated bean. This class is a post-processor only
 * to learn which bean Spring Kafka reads next. <em>Thread-safe.</em>
 */
public final class Expressions implements UnaryOperator<String>, BeanPostProcessor, Ordered {

	static final String NO_FACTORY = "none";

	static final String LISTENER = "__listener";

	@SuppressWarnings("ThreadLocalUsage") // Application contexts may be nested.
	private final ThreadLocal<@Nullable WeakReference<Object>> current = new ThreadLocal<>();

	private final ConfigurableListableBeanFactory beans;

	private final BeanExpressionContext context;

	public Expressions(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		this.context = new BeanExpressionContext(beans, new SimpleThreadScope() {

			@Override
			public @Nullable Object resolveContextualObject(String key) {
				return key.equals(LISTENER) ? listener() : null;
			}

		});
	}

	/** Runs just before Spring Kafka's post-processor. */
	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE - 1;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		this.current.set(new WeakReference<>(bean));
		return bean;
	}

	@Nullable Object listener() {
		WeakReference<Object> bean = this.current.get();
		return (bean != null) ? bean.get() : null;
	}

	@Override
	public String apply(String text) {
		return Objects.toString(evaluate(text), "");
	}

	/**
	 * Resolves the attribute {@code containerFactory}. Returns null if it is empty or
	 * {@value #NO_FACTORY}, or names the queues' default factory.
	 */
	@Nullable ApplicationFactory factory(String text, String method) {
		WeakReference<Object> listener = this.current.get();
		Object value = evaluate(text);
		String name = (value instanceof String resolved) ? resolved.strip() : text;
		if (name.isEmpty() || name.equals(QueueListener.CONTAINER_FACTORY) || name.equalsIgnoreCase(NO_FACTORY)) {
			return null;
		}
		Object bean = this.beans.containsBean(name) ? this.beans.getBean(name) : value;
		// If the factory bean was created just now, it has replaced the current bean.
		this.current.set(listener);
		if (bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory) {
			return new ApplicationFactory(name, factory);
		}
		Set<String> known = new TreeSet<>(
				List.of(this.beans.getBeanNamesForType(KafkaListenerContainerFactory.class, true, false)));
		known.remove(QueueListener.CONTAINER_FACTORY);
		throw new QueueConfigurationException(
				"'containerFactory' of @QueueListener on " + method + " is '" + name
						+ "', but there is no ConcurrentKafkaListenerContainerFactory of that name.",
				"Use one of " + known + ", or \"none\"." + Spelling.suggestion(name, known));
	}

	/** Resolves an attribute that has the name of a bean, or an expression for one. */
	public @Nullable Object bean(String text) {
		Object value = evaluate(text);
		return (value instanceof String name && this.beans.containsBean(name.strip()))
				? this.beans.getBean(name.strip()) : value;
	}

	private @Nullable Object evaluate(String text) {
		String embedded = this.beans.resolveEmbeddedValue(text);
		BeanExpressionResolver expressions = this.beans.getBeanExpressionResolver();
		return (embedded != null && expressions != null) ? expressions.evaluate(embedded, this.context) : embedded;
	}

}
