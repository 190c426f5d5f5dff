package io.queuestarter.internal.base.cluster;

import java.util.Objects;

import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

import io.queuestarter.QueueException;

/**
 * Thrown when the cluster denied, refused or did not answer an admin request. The caller
 * must treat the requested state as unknown.
 */
public final class ClusterException extends QueueException {

	private static final long serialVersionUID = 1L;

	ClusterException(String request, Throwable cause) {
		super("Could not " + request + ": " + describe(cause), cause);
	}

	/**
	 * Replaces two of Kafka's messages, because they describe the internals of its
	 * client.
	 */
	private static String describe(Throwable cause) {
		if (cause instanceof TimeoutException) {
			return "no broker answered in time";
		}
		return (cause instanceof GroupAuthorizationException)
				? "GroupAuthorizationException: Grant this application READ on the group" : cause.toString();
	}

	/** Whether an ACL is missing. A failed login does not count. */
	public boolean isDenied() {
		return getCause() instanceof AuthorizationException;
	}

	/**
	 * Whether no broker answered in time.
	 * @return {@code true} if further requests would probably wait as long
	 */
	public boolean isUnanswered() {
		return getCause() instanceof TimeoutException;
	}

	/**
	 * Whether the cluster does not offer the request, as some managed services do.
	 * @return {@code true} if asking again would not help
	 */
	public boolean isUnsupported() {
		return getCause() instanceof UnsupportedVersionException || getCause() instanceof InvalidRequestException;
	}

	/**
	 * Whether the cluster refused to create a topic because of the requested settings.
	 */
	boolean isRefused() {
		Throwable cause = Objects.requireNonNull(getCause());
		// Compare the exact class, because in newer clients denials and other errors
		// extend InvalidConfigurationException.
		return cause instanceof PolicyViolationException || cause.getClass() == InvalidConfigurationException.class;
	}

	/** Whether the topic or group does not exist. */
	boolean isAbsent() {
		return getCause() instanceof UnknownTopicOrPartitionException || getCause() instanceof InvalidTopicException
				|| getCause() instanceof GroupIdNotFoundException;
	}

}
