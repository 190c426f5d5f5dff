package io.queuestarter.autoconfigure.settings;

/**
 * Describes the application's pool of database connections. A handler in a transaction
 * holds a connection, so the default {@code max-in-flight} of its queue is lowered to fit
 * the pool.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface ConnectionPool {

	/**
	 * Maximum number of connections.
	 * @return the size of the pool, or {@link Integer#MAX_VALUE} if it is unknown
	 */
	int size();

	/**
	 * Whether a queue must leave connections to its dead-letter listener.
	 * @param queue id of the queue
	 * @return {@code true} if it has such a listener
	 */
	default boolean isSharedWithLettersOf(String queue) {
		return false;
	}

}
