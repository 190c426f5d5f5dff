package io.queuestarter.internal.spring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the wait for the database's answer. A query timeout cannot do that, because it
 * asks the database to end the statement.
 */
public final class NetworkTimeout {

	private static final Logger LOGGER = LoggerFactory.getLogger(NetworkTimeout.class);

	private NetworkTimeout() {
	}

	/**
	 * Sets the network timeout, if the driver supports it.
	 * @return the previous timeout, which the caller must restore; zero means none
	 */
	public static Duration set(Connection connection, Duration limit) throws SQLException {
		try {
			Duration before = Duration.ofMillis(connection.getNetworkTimeout());
			connection.setNetworkTimeout(Runnable::run, (int) limit.toMillis());
			return before;
		}
		catch (SQLFeatureNotSupportedException ex) {
			LOGGER.debug("The connection has no network timeout", ex);
			return Duration.ZERO;
		}
	}

}
