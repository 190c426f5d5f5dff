package io.queuestarter.internal.base.cluster;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Calls and closes consumers of the application's consumer factory, with every supported
 * version of Kafka's client and Spring Kafka.
 */
public final class Consumers {

	/**
	 * Kafka 4.1 deprecates {@code close(Duration)} in favour of this class, and Spring
	 * Kafka 4, which requires that client, no longer tells the factory's listeners of
	 * such a close.
	 */
	private static final boolean HAS_CLOSE_OPTIONS = ClassUtils
		.isPresent("org.apache.kafka.clients.consumer.CloseOptions", Consumer.class.getClassLoader());

	private Consumers() {
	}

	/** A consumer whose calls go to a handler. */
	@SuppressWarnings("unchecked")
	public static Consumer<byte[], byte[]> proxy(InvocationHandler handler) {
		return (Consumer<byte[], byte[]>) Proxy.newProxyInstance(Consumer.class.getClassLoader(),
				new Class<?>[] { Consumer.class }, handler);
	}

	/** Passes the call of a proxy on to a consumer, and throws what that throws. */
	public static @Nullable Object pass(Consumer<?, ?> consumer, Method method, @Nullable Object @Nullable [] args)
			throws Throwable {
		try {
			return method.invoke(consumer, args);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	/**
	 * Closes a consumer within a time, so that the factory's listeners hear of it.
	 * Otherwise Spring Boot's listener would keep the consumer, its meters and a thread
	 * forever.
	 */
	@SuppressWarnings("deprecation") // Its successor requires Kafka 4.1.
	public static void close(Consumer<?, ?> consumer, Duration timeout) {
		try {
			consumer.close(timeout);
		}
		finally {
			if (HAS_CLOSE_OPTIONS) {
				// The client is closed already, so this only reaches the listeners.
				consumer.close();
			}
		}
	}

}
