package io.queuestarter.internal.autoconfigure.pool;

/**
 * The connection pool of the application's primary data source.
 */
@FunctionalInterface
public interface MainPool {

	/**
	 * Maximum number of connections, or {@link Integer#MAX_VALUE} if it is unknown.
	 * @return the size of the pool
	 */
	int size();

}
