package io.queuestarter.internal.engine.handler.pool;

import java.util.function.IntSupplier;

/**
 * One of the application's pools of database connections. <em>Thread-safe.</em>
 *
 * @param identity the pool's data source, without the wrappers around it
 * @param size maximum number of connections
 * @param active counts the connections in use; it returns -1 if that is unknown
 */
public record ConnectionPool(Object identity, int size, IntSupplier active) {

	private static final int LARGEST_RESERVE = 16;

	/**
	 * Returns how many connections handlers get by default, such as 7 of 10. A quarter of
	 * the pool, from 1 to 16, is left to the rest of the application. One more is left
	 * for a handler that needs a second connection.
	 */
	public static int handlerShareOf(int size) {
		return Math.max(1, size - Math.max(1, Math.min(LARGEST_RESERVE, size / 4)) - 1);
	}

	public boolean isExhausted() {
		return this.active.getAsInt() >= this.size;
	}

}
