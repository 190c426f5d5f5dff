package io.queuestarter.internal.engine.failure;

import java.util.Set;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.log.Errors;

/**
 * Reads the exceptions of clients that have no status or flag, but name the trouble by a
 * class or a code of their own. The class names of an application are never interpreted:
 * its {@code SeatUnavailableException} is no outage.
 */
final class KnownClients {

	/** Matches up to any position in the simple name of a class. */
	private static final String CLIENTS = "^(com.(amazonaws|braintreegateway|couchbase|datastax|mongodb|rabbitmq|stripe|twilio)"
			+ "|io.(lettuce|netty|r2dbc|rsocket)|(jakarta|javax).(jms|naming|persistence)"
			+ "|org.(apache.pulsar|hibernate|neo4j|redisson)|org.springframework.(amqp|graphql|jms|ldap)"
			+ "|redis.clients|software.amazon)\\..*";

	private static final TypePattern THROTTLED = new TypePattern(
			CLIENTS + "(TooManyRequests|RateLimited|Throttling|Overloaded|BusyConnection|Queue(Is)?Full"
					+ "|ResourceAllocation(Runtime)?|ResourceNotAvailable)(Exception|Error)$");

	private static final TypePattern PASSING = new TypePattern(CLIENTS
			+ "(Timeout|(?<!Non)Transient|TemporaryFailure|\\b(Service|MongoServer|Node)?Unavailable|ServiceNotAvailable"
			+ "|Connect|Connection(Close|Error|PoolCleared|NotCurrentlyOpen)?|Disconnected|Communication|MongoSocket"
			+ "|AllNodesFailed|Bootstrapping|\\bSessionExpired|(Not|Stale)Primary|NodeIsRecovering|ServerOutOfMemory"
			+ "|(Optimistic|Pessimistic)Lock|StaleObjectState|CasMismatch|DocumentLocked|DurableWrite\\w*InProgress"
			+ "|DurabilityAmbiguous|RequestCanceled|InternalServerFailure|DownForMaintenance)Exception$"
			+ "|^(com.braintreegateway.exceptions.Server|io.rsocket.exceptions.Rejected"
			+ "|reactor.netty.channel.Aborted)Exception$");

	private static final TypePattern REDIS = new TypePattern("(?i)[rj]edis");

	/**
	 * An error of Redis begins with a word that is its code; in the error of a script, a
	 * dash marks that word. The sentences are those of Lettuce and Jedis without a
	 * connection.
	 */
	private static final Pattern REDIS_PASSING = Pattern.compile("(^|^ERR Error running script .* -)"
			+ "(READONLY|LOADING|BUSY|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|MISCONF|OOM)\\b"
			+ "|^(Currently not connected|Connection (is )?(closed|disconnected)|Could not get a resource)");

	private static final TypePattern MONGO = new TypePattern("^com\\.mongodb\\.MongoException$");

	/**
	 * Outside of transactions, these have no label: timeouts of locks and replication, a
	 * write conflict, a shutdown and a change of the primary.
	 */
	private static final Set<Integer> MONGO_PASSING = Set.of(24, 64, 91, 112, 189, 262, 10107, 11600, 11602, 13435,
			13436);

	private static final TypePattern AMQP = new TypePattern("^com\\.rabbitmq\\.client\\.ShutdownSignalException$");

	/** The reply codes connection-forced, resource-error and internal-error. */
	private static final Set<Integer> AMQP_PASSING = Set.of(320, 506, 541);

	private KnownClients() {
	}

	static Trouble troubleOf(Throwable error) {
		String ofRedis = REDIS.matches(error) ? String.valueOf(Errors.messageOf(error)) : "";
		if (THROTTLED.matches(error) || ofRedis.startsWith("ERR max number of clients")) {
			return Trouble.THROTTLED;
		}
		return (PASSING.matches(error) || REDIS_PASSING.matcher(ofRedis).find() || hasPassingCode(error))
				? Trouble.PASSING : Trouble.UNKNOWN;
	}

	private static boolean hasPassingCode(Throwable error) {
		if (MONGO.matches(error)) {
			return Accessors.read(error, "code") instanceof Integer code && MONGO_PASSING.contains(code);
		}
		return AMQP.matches(error)
				&& Accessors.read(Accessors.read(error, "reason"), "replycode") instanceof Integer code
				&& AMQP_PASSING.contains(code);
	}

}
