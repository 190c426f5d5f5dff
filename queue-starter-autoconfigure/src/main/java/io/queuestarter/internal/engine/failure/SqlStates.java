package io.queuestarter.internal.engine.failure;

import java.sql.SQLException;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.log.Errors;

/**
 * Says what the SQL state in an exception of JDBC, R2DBC or a library above them means.
 */
final class SqlStates {

	/**
	 * A connection exception, a server that shuts down, one that is out of disk, memory
	 * or connections, and one that is read-only, as in a failover. Like the patterns
	 * below, it matches "state/error code", because MySQL and Oracle use one state for
	 * many errors.
	 */
	private static final Pattern UNAVAILABLE = Pattern.compile("(08.*|57P0.|53[123]00|25006)/.*|HY000/(1290|1836)");

	/** A serialization failure, a deadlock, or the timeout of a lock or statement. */
	private static final Pattern CONTENDED = Pattern
		.compile("(4000[13]|40P01|55P03|57014|HYT0[01])/.*|HY000/1205|61000/(54|60)|72000/8177");

	private static final Pattern TOO_MANY_CONNECTIONS = Pattern.compile("53300/.*|08004/1040|42000/(1203|1226)");

	/**
	 * Hikari's message for a rollback on a broken connection. With JPA, it is the only
	 * trace of the outage.
	 */
	private static final String EVICTED = "Connection is closed";

	private SqlStates() {
	}

	static Trouble troubleOf(Throwable error) {
		if (matches(TOO_MANY_CONNECTIONS, error)) {
			return Trouble.THROTTLED;
		}
		return (isUnavailable(error) || matches(CONTENDED, error)) ? Trouble.PASSING : Trouble.UNKNOWN;
	}

	static boolean isUnavailable(Throwable error) {
		return matches(UNAVAILABLE, error) || (error instanceof SQLException
				&& Accessors.read(error, "sqlstate") == null && EVICTED.equals(Errors.messageOf(error)));
	}

	private static boolean matches(Pattern pattern, Throwable error) {
		return Accessors.read(error, "sqlstate") instanceof String state
				&& pattern.matcher(state + "/" + Accessors.read(error, "errorcode")).matches();
	}

}
