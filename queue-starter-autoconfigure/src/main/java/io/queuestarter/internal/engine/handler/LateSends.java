package io.queuestarter.internal.engine.handler;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.KafkaResourceHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * Commits what a transactional {@code KafkaTemplate} sends in the callbacks that follow a
 * transaction of one handler call, such as a {@code @TransactionalEventListener}. A
 * failure counts as a failed {@link CallSends send} of that call. <em>Thread-safe.</em>
 */
/*
 * In those callbacks, Spring still shows the transaction as active. So the template
 * begins a Kafka transaction and binds it to the thread, but nothing would commit that
 * any more.
 *
 * An event listener may also run before Spring Kafka has unbound the Kafka transaction of
 * the earlier sends. That one has ended, so it is hidden from the listener.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public final class LateSends {

	private static final String NAME = "A send after the transaction";

	/**
	 * The open transactions of a handler's thread, the innermost first. Null if there are
	 * none.
	 */
	private static final ThreadLocal<@Nullable Deque<Open>> OPEN = new ThreadLocal<>();

	private LateSends() {
	}

	/** Runs before an event listener on any thread. */
	public static void listenerStarts() {
		ending().ifPresent((ended) -> ended.hidden.putAll(ended.unbindOwn()));
	}

	/**
	 * Runs after an event listener on any thread.
	 * @param causes the listener's exception and its causes, which Spring only logs
	 */
	public static void listenerEnded(List<Throwable> causes) {
		ending().ifPresent((ended) -> {
			ended.unbindOwn().values().forEach(LateSends::commit);
			ended.hidden.forEach(TransactionSynchronizationManager::bindResource);
			ended.hidden.clear();
			causes.stream()
				.filter((cause) -> cause instanceof KafkaException
						|| cause instanceof org.springframework.kafka.KafkaException)
				.findFirst()
				.ifPresent((cause) -> CallSends.track(NAME, () -> CompletableFuture.failedFuture(cause)));
		});
	}

	/**
	 * The transaction of this thread's call whose completion callbacks run. Spring ends
	 * the synchronization before it calls those.
	 */
	private static Optional<Open> ending() {
		return innermost().filter((any) -> !TransactionSynchronizationManager.isSynchronizationActive());
	}

	private static Optional<Open> innermost() {
		return CallSends.current().map((any) -> OPEN.get()).map(Deque::peek);
	}

	static void begun(TransactionExecution transaction) {
		if (transaction.isNewTransaction() && CallSends.current().isPresent()) {
			Deque<Open> open = Objects.requireNonNullElseGet(OPEN.get(), ArrayDeque::new);
			open.push(new Open(transaction, kafkaTransactions().values(), new HashMap<>()));
			OPEN.set(open);
		}
	}

	/**
	 * Lets the sends of {@code afterCommit} callbacks commit while their failure still
	 * reaches the handler. Spring Kafka would commit them later, where it is only logged.
	 */
	static void beforeCommit(TransactionExecution transaction) {
		Open innermost = innermost().orElse(null);
		if (innermost != null && innermost.transaction == transaction
				&& TransactionSynchronizationManager.isSynchronizationActive()) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					innermost.own().values().forEach(KafkaResourceHolder::commit);
				}

			});
		}
	}

	/** Commits what other callbacks than event listeners have left open. */
	static void ended(TransactionExecution transaction) {
		Deque<Open> open = OPEN.get();
		if (open == null) {
			return;
		}
		// Spring reports no end if a callback before the commit throws a
		// TransactionException.
		open.removeIf((each) -> each.transaction.isCompleted());
		Open innermost = open.peek();
		if (innermost != null && innermost.transaction == transaction) {
			open.pop().unbindOwn().values().forEach(LateSends::commit);
		}
		if (open.isEmpty()) {
			OPEN.remove();
		}
	}

	private static void commit(KafkaResourceHolder<?, ?> sends) {
		CallSends.track(NAME, () -> {
			try {
				sends.commit();
				return CompletableFuture.completedFuture(true);
			}
			catch (RuntimeException ex) {
				// The factory discards a producer whose commit has failed.
				return CompletableFuture.failedFuture(ex);
			}
			finally {
				sends.close();
			}
		});
	}

	private static Map<Object, KafkaResourceHolder<?, ?>> kafkaTransactions() {
		Map<Object, KafkaResourceHolder<?, ?>> found = new HashMap<>();
		TransactionSynchronizationManager.getResourceMap().forEach((producers, resource) -> {
			if (resource instanceof KafkaResourceHolder<?, ?> sends) {
				found.put(producers, sends);
			}
		});
		return found;
	}

	/**
	 * An open transaction of the call.
	 *
	 * @param enclosing the Kafka transactions that were open when it had begun; whoever
	 * has begun those also ends them
	 * @param hidden those of its own that the running event listener must not use
	 */
	private record Open(TransactionExecution transaction, Collection<KafkaResourceHolder<?, ?>> enclosing,
			Map<Object, KafkaResourceHolder<?, ?>> hidden) {

		Map<Object, KafkaResourceHolder<?, ?>> own() {
			Map<Object, KafkaResourceHolder<?, ?>> own = kafkaTransactions();
			own.values().removeAll(this.enclosing);
			return own;
		}

		Map<Object, KafkaResourceHolder<?, ?>> unbindOwn() {
			Map<Object, KafkaResourceHolder<?, ?>> own = own();
			own.keySet().forEach(TransactionSynchronizationManager::unbindResource);
			return own;
		}

	}

}
