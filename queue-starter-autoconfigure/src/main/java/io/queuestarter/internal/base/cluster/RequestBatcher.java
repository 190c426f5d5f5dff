package io.queuestarter.internal.base.cluster;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.jspecify.annotations.Nullable;

/**
 * Combines the queries of many queues, each about some topics or groups, into one admin
 * request. The admin client sends one request at a time to a broker, which is too slow
 * for hundreds of queues. <em>Thread-safe.</em>
 * <p>
 * A query is sent at once, unless an earlier request has no answer yet. It then waits,
 * for at most 500 ms, and is sent together with all other waiting queries. If 200 queues
 * ask at the same time, the first request has one query and the second has 199. A query
 * never joins a request that was already sent, so its answer is never older than itself.
 *
 * @param <V> type of an answer
 */
final class RequestBatcher<V> {

	/**
	 * Maximum wait for an earlier request, so that a silent broker does not hold up
	 * queries to other brokers.
	 */
	private static final long MAX_WAIT_MILLIS = 500;

	/** The queries that are not sent yet, by topic or group. */
	@GuardedBy("this")
	private Map<String, KafkaFutureImpl<V>> waiting = new HashMap<>();

	/**
	 * The sender of the waiting query with the longest timeout. It sends the whole batch.
	 */
	@GuardedBy("this")
	private @Nullable Sender<V> sender;

	@GuardedBy("this")
	private int senderTimeoutMillis;

	/**
	 * Whether new queries must wait. That ends when the last request has its first answer
	 * or is 500 ms old, and no query is left to send.
	 */
	@GuardedBy("this")
	private boolean isBusy;

	/**
	 * Adds a query, and returns a future for each name. Never blocks.
	 * @param names groups or topics
	 * @param timeoutMillis timeout that the sender gives to its request
	 * @param callerSender sends a request; it may also get the names of other callers,
	 * and may be called on the admin client's thread
	 */
	Map<String, KafkaFuture<V>> ask(Collection<String> names, int timeoutMillis, Sender<V> callerSender) {
		Map<String, KafkaFuture<V>> answers = new HashMap<>();
		boolean isFirst;
		synchronized (this) {
			names.forEach(
					(name) -> answers.put(name, this.waiting.computeIfAbsent(name, (key) -> new KafkaFutureImpl<>())));
			if (this.sender == null || timeoutMillis >= this.senderTimeoutMillis) {
				this.sender = callerSender;
				this.senderTimeoutMillis = timeoutMillis;
			}
			isFirst = !this.isBusy;
			this.isBusy = true;
		}
		if (isFirst) {
			send();
		}
		return answers;
	}

	private void send() {
		Map<String, KafkaFutureImpl<V>> queries;
		Sender<V> chosen;
		synchronized (this) {
			queries = this.waiting;
			chosen = this.sender;
			this.waiting = new HashMap<>();
			this.sender = null;
			this.isBusy = chosen != null;
		}
		if (chosen == null) {
			return;
		}
		CompletableFuture<Boolean> answered = new CompletableFuture<>();
		try {
			Map<String, KafkaFuture<V>> answers = chosen.send(queries.keySet());
			queries.forEach((name, query) -> {
				KafkaFuture<V> ignored = Objects.requireNonNull(answers.get(name)).whenComplete((value, error) -> {
					if (error != null) {
						query.completeExceptionally(error);
					}
					else {
						query.complete(value);
					}
					answered.complete(true);
				});
			});
		}
		catch (RuntimeException ex) {
			queries.values().forEach((query) -> query.completeExceptionally(ex));
			answered.complete(true);
		}
		Future<?> unused = answered.completeOnTimeout(false, MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
			.thenRun(this::send);
	}

	/**
	 * Sends one admin request for all names of a batch, without blocking. It must return
	 * a future for each name.
	 *
	 * @param <V> type of an answer
	 */
	@FunctionalInterface
	interface Sender<V> {

		Map<String, KafkaFuture<V>> send(Set<String> names);

	}

}
