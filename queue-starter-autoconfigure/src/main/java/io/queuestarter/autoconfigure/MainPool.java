package io.queuestarter.autoconfigure;

/**
 * The connection pool of the application's primary data source.
 */
@FunctionalInterface
interface MainPool {

	/** Maximum number of connections, or {@link Integer#MAX_VALUE} if it is unknown. */
	int size();

}
