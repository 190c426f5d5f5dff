package io.queuestarter.autoconfigure.pool;

/**
 * The connection pool of the application's primary data source.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface MainPool {

	/**
	 * Maximum number of connections, or {@link Integer#MAX_VALUE} if it is unknown.
	 * @return the size of the pool
	 */
	int size();

}
