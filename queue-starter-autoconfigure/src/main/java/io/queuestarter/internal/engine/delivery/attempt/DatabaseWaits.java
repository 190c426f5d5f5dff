package io.queuestarter.internal.engine.delivery.attempt;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Tells from the stack of a thread whether it waits for a database. A wait for a
 * connection of a pool does not count, because no statement has been sent then.
 * <em>Thread-safe.</em>
 */
final class DatabaseWaits {

	private static final List<Class<?>> JDBC = List.of(Connection.class, Statement.class, ResultSet.class);

	/**
	 * Whether a class talks to a database, by its name. It starts with the blocking
	 * drivers that do not use JDBC.
	 */
	private static final Map<String, Boolean> IS_DRIVER = new ConcurrentHashMap<>(Map
		.of("com.mongodb.internal.connection.InternalStreamConnection", true, "redis.clients.jedis.Connection", true));

	private DatabaseWaits() {
	}

	static boolean isInDriver(Thread thread) {
		ClassLoader loader = thread.getContextClassLoader();
		return Stream.of(thread.getStackTrace())
			.anyMatch((frame) -> IS_DRIVER.computeIfAbsent(frame.getClassName(), (name) -> isJdbc(name, loader)));
	}

	private static boolean isJdbc(String name, @Nullable ClassLoader loader) {
		try {
			Class<?> type = ClassUtils.forName(name, loader);
			return JDBC.stream().anyMatch((jdbc) -> jdbc.isAssignableFrom(type));
		}
		catch (ClassNotFoundException | LinkageError ex) {
			// A generated class has no name by which it can be loaded.
			return false;
		}
	}

}
