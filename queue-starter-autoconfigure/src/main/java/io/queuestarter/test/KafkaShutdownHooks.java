package io.queuestarter.test;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringApplication;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs Kafka's JVM shutdown hooks only after Spring has closed its contexts. Otherwise
 * one of these hooks would delete the files of an embedded broker while the queues drain.
 */
final class KafkaShutdownHooks implements ContextCustomizerFactory {

	/**
	 * Postpones the hooks at once. A customizer would run too late, because another
	 * customizer starts the broker.
	 */
	@Override
	public @Nullable ContextCustomizer createContextCustomizer(Class<?> test,
			List<ContextConfigurationAttributes> attributes) {
		postpone();
		return null;
	}

	/**
	 * Passes the hooks that Kafka adds from now on to Spring Boot's shutdown handlers. It
	 * uses reflection, because Kafka 4.4 has moved the class {@code Exit}.
	 */
	static void postpone() {
		String moved = "org.apache.kafka.common.utils.internals.Exit";
		Class<?> exit = ClassUtils
			.resolveClassName(ClassUtils.isPresent(moved, null) ? moved : "org.apache.kafka.common.utils.Exit", null);
		Method setter = Objects.requireNonNull(BeanUtils.findMethodWithMinimalParameters(exit, "setShutdownHookAdder"));
		ReflectionUtils.invokeMethod(setter, null, Proxy.newProxyInstance(exit.getClassLoader(),
				setter.getParameterTypes(), (proxy, method, nameAndHook) -> {
					SpringApplication.getShutdownHandlers().add((Runnable) nameAndHook[1]);
					return null;
				}));
	}

}
