package io.queuestarter.internal.spring.listener;

import java.lang.ref.WeakReference;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.BeanExpressionResolver;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.core.Ordered;

/**
 * Resolves placeholders and SpEL in attributes. {@code __listener} is the bean whose
 * annotations Spring Kafka is reading. <em>Thread-safe.</em>
 */
public final class Expressions implements UnaryOperator<String>, BeanPostProcessor, Ordered {

	static final String LISTENER = "__listener";

	@SuppressWarnings("ThreadLocalUsage") // Application contexts may be nested.
	private final ThreadLocal<@Nullable WeakReference<Object>> current = new ThreadLocal<>();

	private final ConfigurableBeanFactory beans;

	private final BeanExpressionContext context;

	/**
	 * Creates a resolver.
	 * @param beans the application's beans
	 */
	public Expressions(ConfigurableBeanFactory beans) {
		this.beans = beans;
		this.context = new BeanExpressionContext(beans, new SimpleThreadScope() {

			@Override
			public @Nullable Object resolveContextualObject(String key) {
				return key.equals(LISTENER) ? listener() : null;
			}

		});
	}

	/** Just before Spring Kafka's post-processor. */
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
		String embedded = this.beans.resolveEmbeddedValue(text);
		BeanExpressionResolver expressions = this.beans.getBeanExpressionResolver();
		Object value = (embedded != null && expressions != null) ? expressions.evaluate(embedded, this.context)
				: embedded;
		return (value != null) ? value.toString() : "";
	}

}
