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
 * Puts the questions of many queues into one request. The admin client sends one request
 * at a time to a broker, which is too slow for hundreds of queues. <em>Thread-safe.</em>
 *
 * @param <V> type of an answer
 */
/*
 * A question is sent at once, unless an earlier request has no answer yet. It then waits
 * for that answer together with later questions. It never gets an answer that is older
 * than itself.
 */
final class RequestBatcher<V> {

	/** A broker that does not answer holds up the questions for others no longer. */
	private static final long PATIENCE_MILLIS = 500;

	@GuardedBy("this")
	private Map<String, KafkaFutureImpl<V>> waiting = new HashMap<>();

	/** That of the waiting question with the longest timeout. */
	@GuardedBy("this")
	private @Nullable Sender<V> sender;

	@GuardedBy("this")
	private int longestMillis;

	@GuardedBy("this")
	private boolean isBusy;

	/**
	 * Never blocks.
	 * @param names groups or topics
	 * @param millis timeout of the sender
	 * @param own sends a request; it may be called for other names, and on the client's
	 * thread
	 */
	Map<String, KafkaFuture<V>> ask(Collection<String> names, int millis, Sender<V> own) {
		Map<String, KafkaFuture<V>> answers = new HashMap<>();
		boolean isFirst;
		synchronized (this) {
			names.forEach(
					(name) -> answers.put(name, this.waiting.computeIfAbsent(name, (key) -> new KafkaFutureImpl<>())));
			if (this.sender == null || millis >= this.longestMillis) {
				this.sender = own;
				this.longestMillis = millis;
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
		Map<String, KafkaFutureImpl<V>> questions;
		Sender<V> chosen;
		synchronized (this) {
			questions = this.waiting;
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
			Map<String, KafkaFuture<V>> answers = chosen.send(questions.keySet());
			questions.forEach((name, question) -> {
				KafkaFuture<V> ignored = Objects.requireNonNull(answers.get(name)).whenComplete((value, error) -> {
					if (error != null) {
						question.completeExceptionally(error);
					}
					else {
						question.complete(value);
					}
					answered.complete(true);
				});
			});
		}
		catch (RuntimeException ex) {
			questions.values().forEach((question) -> question.completeExceptionally(ex));
			answered.complete(true);
		}
		Future<?> unused = answered.completeOnTimeout(false, PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
			.thenRun(this::send);
	}

	/**
	 * Sends one request.
	 *
	 * @param <V> type of an answer
	 */
	@FunctionalInterface
	interface Sender<V> {

		Map<String, KafkaFuture<V>> send(Set<String> names);

	}

}
