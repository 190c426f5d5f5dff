package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Sends the admin requests of one Kafka user and waits for the answers. Every failure
 * becomes a {@link ClusterException}. <em>Thread-safe.</em>
 *
 * @param timeout maximum duration of a request
 * @param hasDenialBackoff whether a recent denial is thrown again instead of repeating
 * the request; background checks use that, because brokers log each denied request
 * @param denials recent denials by kind of request, such as "topic" or "group"
 * @param descriptions describes topics for checks that repeat
 * @param commits combines the requests for the committed offsets of groups
 */
record AdminRequests(AdminConnection connection, Duration timeout, boolean hasDenialBackoff,
		Map<String, DenialBackoff> denials, TopicDescriber descriptions,
		RequestBatcher<Map<TopicPartition, OffsetAndMetadata>> commits) {

	/**
	 * A caller waits this much longer than the timeout. So the client expires the request
	 * first, and does not send it after the caller has seen it fail.
	 */
	private static final long MARGIN_MILLIS = 2_000;

	AdminRequests(AdminConnection connection) {
		this(connection, Duration.ofSeconds(10), false, new ConcurrentHashMap<>(), new TopicDescriber(),
				new RequestBatcher<>());
	}

	AdminRequests withDenialBackoff() {
		return new AdminRequests(this.connection, this.timeout, true, this.denials, this.descriptions, this.commits);
	}

	AdminRequests withTimeout(Duration limit) {
		return new AdminRequests(this.connection, limit, this.hasDenialBackoff, this.denials, this.descriptions,
				this.commits);
	}

	int timeoutMillis() {
		return (int) Math.min(this.timeout.toMillis(), Integer.MAX_VALUE);
	}

	private DenialBackoff denials(String kind) {
		return this.denials.computeIfAbsent(kind, (key) -> new DenialBackoff(this.connection.time()::nanoTime));
	}

	/**
	 * With denial backoff, returns the recent denial that answers a request for one topic
	 * or group. Returns null if the request may be sent.
	 * @param visible lists the resources that the user may see now
	 */
	@Nullable ClusterException activeDenial(String kind, String name, Supplier<Set<String>> visible) {
		return this.hasDenialBackoff ? denials(kind).activeDenial(name, visible) : null;
	}

	/** Runs a request whose permission no list shows, or throws its active denial. */
	<T> T unlessDenied(String kind, String name, Supplier<T> request) {
		ClusterException denial = activeDenial(kind, name, Set::of);
		if (denial != null) {
			throw denial;
		}
		return denials(kind).sendAndTrack(name, request);
	}

	<T> T send(Function<Admin, T> request) {
		try {
			return request.apply(this.connection.client());
		}
		catch (KafkaException | IllegalStateException ex) {
			throw new ClusterException("create the admin client", NestedExceptionUtils.getMostSpecificCause(ex));
		}
	}

	/**
	 * Sends a request and waits for its answer.
	 * @param what continues the error message "Could not"
	 */
	<T> T sendAndAwait(String what, Function<Admin, KafkaFuture<T>> request) {
		return await(what, send(request));
	}

	/**
	 * Waits for an answer about one topic or group, and remembers whether it was denied.
	 * Returns nothing if the topic or group does not exist.
	 */
	<T> Optional<T> find(String verb, String kind, String name, KafkaFuture<T> answer) {
		return denials(kind).sendAndTrack(name, () -> find(verb + " " + kind + " '" + name + "'", answer));
	}

	/** Waits for an answer. Returns nothing if the topic or group does not exist. */
	<T> Optional<T> find(String what, KafkaFuture<T> answer) {
		try {
			return Optional.of(await(what, answer));
		}
		catch (ClusterException ex) {
			if (ex.isAbsent()) {
				return Optional.empty();
			}
			throw ex;
		}
	}

	<T> T await(String what, KafkaFuture<T> answer) {
		try {
			return answer.get(timeoutMillis() + MARGIN_MILLIS, TimeUnit.MILLISECONDS);
		}
		catch (ExecutionException ex) {
			throw failed(what, Objects.requireNonNullElse(ex.getCause(), ex));
		}
		catch (TimeoutException ex) {
			throw failed(what,
					new org.apache.kafka.common.errors.TimeoutException("No answer within " + this.timeout, ex));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new ClusterException(what, ex);
		}
	}

	private ClusterException failed(String what, Throwable cause) {
		ClusterException error = new ClusterException(what, cause);
		// If a request with a very short timeout expires, that does not show a broken
		// connection.
		if ((error.isUnanswered() && timeoutMillis() > MARGIN_MILLIS) || cause instanceof AuthenticationException) {
			this.connection.onConnectionFailure();
		}
		return error;
	}

}
