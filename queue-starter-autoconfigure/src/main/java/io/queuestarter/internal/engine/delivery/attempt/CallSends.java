package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.QueueException;
import io.queuestarter.QueuePartialCommitException;

/**
 * The records that one handler call sends with the {@code QueueTemplate}, or as replies.
 * The call neither commits a transaction nor succeeds before the broker has answered
 * them. A failed send fails the call, unless the handler {@link SendFuture watches} it.
 * <em>Thread-safe</em>, except where a method says otherwise.
 */
/*
 * A send belongs to the call if the handler makes it, or a callback of an earlier send.
 * So a send is first "answered", and "finished" only after its callbacks have run. An
 * open transaction waits only briefly for those, because a callback may need its locks.
 *
 * Each commit waits for the sends so far. So if a send fails although the call's last
 * transaction has committed, it was made after that commit. A retry would repeat the
 * committed work, so the record is rejected instead. With a single record, that also
 * holds if the failure ends a later transaction. A batch may then have records that have
 * not run yet. A handler that joins or returns a send decides itself, so its exception is
 * retried as any other. Otherwise an outage of the target would dead-letter each record.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public final class CallSends {

	/**
	 * Set while a thread runs a handler: the worker, the executor of {@code @Async}, or a
	 * thread of its coroutine.
	 */
	public static final ThreadLocal<@Nullable CallSends> OF_HANDLER = new ThreadLocal<>();

	/** Set while a thread runs the callbacks of a send. */
	private static final ScopedValue<CallSends> OF_CALLBACK = ScopedValue.newInstance();

	/**
	 * A wait ends this long before the attempt would time out, or after nine tenths of a
	 * shorter time. Its failure then counts as an outage, and not as a slow record.
	 */
	private static final long MARGIN_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final String NO_ANSWER = " got no answer from Kafka within the attempt's timeout";

	private final HandlerCall call;

	/** Null until the first send, because most calls have none. */
	@GuardedBy("this")
	private @Nullable Set<Send> unfinishedOrFailed;

	/** Volatile; spares a call without sends the lock. */
	private volatile boolean hasSent;

	/** Volatile; an earlier commit, such as that of a filter, holds no work. */
	private volatile boolean isCalled;

	/** Volatile; set while a commit of the handler and its callbacks run. */
	private volatile @Nullable Commit commit;

	/** Volatile; whether the handler's last transaction has committed. */
	private volatile boolean isCommitted;

	public CallSends(HandlerCall call) {
		this.call = call;
	}

	/** The calling thread starts the call. */
	public void enter() {
		OF_HANDLER.set(this);
	}

	/** The calling thread has finished the call. */
	public void leave() {
		OF_HANDLER.set(null);
	}

	/** The sends of the call whose handler the calling thread runs. */
	public static Optional<CallSends> current() {
		return Optional.ofNullable(OF_HANDLER.get());
	}

	/**
	 * Makes a send, which the call of this thread awaits, if there is one.
	 * @param name begins the message of a failure, such as "A reply"
	 */
	public static <T> CompletableFuture<T> track(String name, Supplier<CompletableFuture<T>> send) {
		CallSends ofHandler = OF_HANDLER.get();
		CallSends current = (ofHandler == null && OF_CALLBACK.isBound()) ? OF_CALLBACK.get() : ofHandler;
		if (current == null) {
			return send.get();
		}
		CompletableFuture<Boolean> answered = new CompletableFuture<>();
		if (current.commit != null && current.isCommitted) {
			current.rejectBeforeTimeout(name, answered);
		}
		try {
			return current.add(name, send.get(), answered);
		}
		catch (RuntimeException ex) {
			// Spring only logs the exception of a @TransactionalEventListener.
			if (current.commit != null) {
				current.add(name, CompletableFuture.failedFuture(ex), answered);
			}
			answered.complete(true);
			throw ex;
		}
	}

	private boolean hasCommittedItsOnlyRecord() {
		return this.isCommitted && this.isCalled && this.call.attempts().size() == 1;
	}

	/**
	 * A callback of the commit can block in its send, or in a join. A timeout would then
	 * retry the committed work, so the records are rejected just before it.
	 */
	private void rejectBeforeTimeout(String name, CompletableFuture<Boolean> answered) {
		answered.copy()
			.completeOnTimeout(false, remainingNanos() - marginNanos(), TimeUnit.NANOSECONDS)
			.thenAccept((isInTime) -> {
				if (isInTime || isDecided()) {
					return;
				}
				// The handler has extended its timeout.
				if (remainingNanos() > 2 * MARGIN_NANOS) {
					rejectBeforeTimeout(name, answered);
					return;
				}
				this.call.run(() -> rejectIfCommitted(this.call.attempts(),
						new QueueException(name + NO_ANSWER, new TimeoutException())));
			});
	}

	private <T> SendFuture<T> add(String name, CompletableFuture<T> answer, CompletableFuture<Boolean> answered) {
		SendFuture<T> result = new SendFuture<>();
		Send send = new Send(name, result, answered, this.commit != null);
		send.isAfterCommit = hasCommittedItsOnlyRecord();
		synchronized (this) {
			if (this.unfinishedOrFailed == null) {
				this.unfinishedOrFailed = new LinkedHashSet<>();
			}
			this.unfinishedOrFailed.add(send);
			this.hasSent = true;
		}
		answer.whenComplete((value, error) -> {
			send.error = error;
			send.answered.complete(true);
			try {
				ScopedValue.where(OF_CALLBACK, this)
					.call(() -> (error != null) ? result.completeExceptionally(error) : result.complete(value));
			}
			finally {
				finished(send);
			}
		});
		result.joined().thenRun(() -> {
			// The handler has set a time limit of its own, and has dealt with its end.
			if (send.answered.complete(true)) {
				finished(send);
			}
		});
		return result;
	}

	private void finished(Send send) {
		synchronized (this) {
			if (send.error == null && this.unfinishedOrFailed != null) {
				this.unfinishedOrFailed.remove(send);
			}
		}
		send.finished.complete(true);
	}

	private @Nullable Send find(Predicate<Send> wanted) {
		if (!this.hasSent) {
			return null;
		}
		synchronized (this) {
			return sends().filter(wanted).findFirst().orElse(null);
		}
	}

	private synchronized void forEach(Predicate<Send> wanted, Consumer<Send> mark) {
		sends().filter(wanted).forEach(mark);
	}

	@GuardedBy("this")
	private Stream<Send> sends() {
		return (this.unfinishedOrFailed != null) ? this.unfinishedOrFailed.stream() : Stream.empty();
	}

	/**
	 * Drops the sends so far, because an adopted listener may be called again within the
	 * same attempt.
	 */
	public void forget() {
		if (this.hasSent) {
			synchronized (this) {
				this.unfinishedOrFailed = null;
			}
		}
	}

	/** The worker calls the handler. */
	public void handlerStarts() {
		this.isCalled = true;
		this.isCommitted = false;
	}

	/** The handler has begun an outermost transaction that may write. */
	public void begun() {
		this.isCommitted = false;
	}

	/**
	 * Waits before the handler commits such a transaction.
	 * @throws QueueException if it must be rolled back
	 */
	public void beforeCommit(TransactionExecution transaction) {
		awaitInTransaction();
		Commit running = new Commit(transaction, new CompletableFuture<>(), new AtomicBoolean());
		this.commit = running;
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			TransactionSynchronizationManager.registerSynchronization(new Callback(Ordered.HIGHEST_PRECEDENCE, () -> {
				committed();
				running.isInCallbacks().set(true);
			}));
			TransactionSynchronizationManager.registerSynchronization(
					new Callback(Ordered.LOWEST_PRECEDENCE, () -> running.isInCallbacks().set(false)));
		}
	}

	/** Notes the commit, also for the sends that it could not wait for. */
	private void committed() {
		this.isCommitted = true;
		if (this.hasSent && hasCommittedItsOnlyRecord()) {
			forEach((send) -> !send.answered.isDone() || send.hasFailedUnwatched(),
					(send) -> send.isAfterCommit = true);
		}
	}

	/**
	 * Waits for the answers, and a moment for their callbacks, which may send or fail the
	 * handler's future. The moment is short, because they may need the transaction's
	 * locks.
	 * @throws QueueException if a send has failed unwatched, or has no answer in time
	 */
	public void awaitInTransaction() {
		// A coroutine goes on in the producer's thread, which must stay free to answer.
		if (isDecided()
				|| (this.hasSent && Thread.currentThread().getName().startsWith(KafkaProducer.NETWORK_THREAD_PREFIX))) {
			return;
		}
		Send running;
		do {
			await(false);
			running = find((send) -> !send.finished.isDone());
		}
		while (running != null
				&& running.finished.copy().completeOnTimeout(false, marginNanos(), TimeUnit.NANOSECONDS).join());
		await(false);
	}

	/**
	 * Notes an exception that a callback of the commit has thrown. If a send has caused
	 * it, the callback has not dealt with that failure.
	 */
	public void callbackThrew(List<Throwable> causes) {
		Send failed = find((send) -> send.isInCommit && send.error != null && causes.contains(send.cause()));
		if (failed != null) {
			failed.hasEscaped = true;
		}
	}

	/** A transaction of the handler has ended, and its callbacks have run. */
	public void ended(TransactionExecution transaction, boolean committed) {
		Commit running = this.commit;
		if (running != null && running.transaction() == transaction) {
			// A callback has thrown. An acknowledgment must not outrun that exception.
			if (running.isInCallbacks().get()) {
				forEach((send) -> send.isInCommit && send.error != null, (send) -> send.hasEscaped = true);
			}
			this.isCommitted = committed;
			this.commit = null;
			running.end().complete(true);
		}
	}

	/**
	 * Waits for the sends. Worker thread only.
	 * @throws QueueException if one has failed unwatched, or has no answer in time
	 */
	public void await() {
		await(!TransactionSynchronizationManager.isActualTransactionActive());
	}

	private void await(boolean withCallbacks) {
		Predicate<Send> isPending = (send) -> !send.end(withCallbacks).isDone();
		Send pending = find(isPending);
		long marginNanos = (pending != null) ? marginNanos() : 0;
		while (pending != null) {
			try {
				pending.end(withCallbacks).get(remainingNanos() - marginNanos, TimeUnit.NANOSECONDS);
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				throw new QueueException(pending.name + " had no answer when its attempt was cancelled", ex);
			}
			catch (TimeoutException | ExecutionException ex) {
				pending.timeout = ex;
				throw new QueueException(pending.name + NO_ANSWER, ex);
			}
			pending = find(isPending);
		}
		Send failed = find(Send::hasFailedUnwatched);
		if (failed != null) {
			throw failed.failure();
		}
	}

	private long marginNanos() {
		return Math.min(MARGIN_NANOS, remainingNanos() / 10);
	}

	private long remainingNanos() {
		return this.call.attempts()
			.stream()
			.map(Attempt::remaining)
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO)
			.toNanos();
	}

	/**
	 * Waits for the sends of a handler that has returned. Worker thread only.
	 * @throws QueueException if the call has failed
	 * @throws AttemptEndedException if its records were rejected
	 */
	public void handlerReturned() {
		if (find((any) -> true) == null || isDecided()) {
			return;
		}
		try {
			await();
		}
		catch (QueueException ex) {
			throw rejectIfCommitted(this.call.attempts(), ex) ? new AttemptEndedException() : ex;
		}
	}

	/**
	 * Rejects the records if their handler has failed with a {@link #partialCommit}.
	 * @return whether they were rejected
	 */
	public boolean handlerFailed(List<Throwable> causes) {
		Optional<QueuePartialCommitException> error = partialCommit(causes);
		error.ifPresent((present) -> this.call.attempts().forEach((attempt) -> attempt.partlyCommitted(present)));
		return error.isPresent();
	}

	/**
	 * The exception that replaces that of a handler, if it is due to a send after the
	 * commit.
	 * @param causes the handler's exception and its causes
	 */
	public Optional<QueuePartialCommitException> partialCommit(List<Throwable> causes) {
		Send failed = find((send) -> (send.isInCommit && send.error != null && this.isCommitted)
				|| (send.isAfterCommit && !send.result.isWatched() && causes.contains(send.cause())));
		return Optional.ofNullable(failed).map(Send::failure).map(QueuePartialCommitException::new);
	}

	/**
	 * Reports a success once the sends have ended, or fails the call instead. Never
	 * blocks. A running commit is awaited too, because its callbacks may still send.
	 * @param done the records whose work the handler has done. No other record of a batch
	 * may get a letter that calls its work committed
	 */
	public void then(List<Attempt> done, Runnable success) {
		whenEnded(success, (failure) -> {
			// A handler that acknowledges in a callback of this send will never answer.
			this.call.attempts().forEach((each) -> each.hold().markAnswered());
			rejectIfCommitted(done, failure);
			if (!isDecided()) {
				this.call.failed(failure);
			}
		});
	}

	/** Completes when the sends have ended, and fails if the call must fail. */
	public CompletableFuture<Boolean> outcome() {
		CompletableFuture<Boolean> outcome = new CompletableFuture<>();
		whenEnded(() -> outcome.complete(true), outcome::completeExceptionally);
		return outcome;
	}

	private void whenEnded(Runnable success, Consumer<QueueException> failure) {
		Commit running = this.commit;
		Send pending = find((send) -> !send.finished.isDone());
		CompletableFuture<?> next = (pending != null) ? pending.finished : null;
		if (running != null) {
			next = running.end();
		}
		if (next != null) {
			next.thenRun(() -> this.call.run(() -> whenEnded(success, failure)));
			return;
		}
		Send failed = find(Send::hasFailedUnwatched);
		if (failed != null) {
			failure.accept(failed.failure());
		}
		else {
			success.run();
		}
	}

	private boolean rejectIfCommitted(List<Attempt> done, QueueException failure) {
		if (!this.isCommitted
				&& find((send) -> send.isAfterCommit && (send.error != null || !send.answered.isDone())) == null) {
			return false;
		}
		for (Attempt attempt : done) {
			attempt.partlyCommitted(new QueuePartialCommitException(failure));
		}
		return true;
	}

	private boolean isDecided() {
		return this.call.attempts().stream().allMatch(Attempt::isDecided);
	}

	private record Commit(TransactionExecution transaction, CompletableFuture<Boolean> end,
			AtomicBoolean isInCallbacks) {
	}

	/** Runs before or after the application's {@code afterCommit} callbacks. */
	private record Callback(int order, Runnable action) implements TransactionSynchronization {

		@Override
		public int getOrder() {
			return this.order;
		}

		@Override
		public void afterCommit() {
			this.action.run();
		}

	}

	private static final class Send {

		private final String name;

		private final SendFuture<?> result;

		/** Whether a callback of a commit has made it. */
		private final boolean isInCommit;

		private final CompletableFuture<Boolean> answered;

		private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

		/** Volatile; set before the send counts as answered. */
		private volatile @Nullable Throwable error;

		/** Volatile; set if a wait for its answer has timed out. */
		private volatile @Nullable Throwable timeout;

		/** Volatile; whether work of the call's only record commits without it. */
		private volatile boolean isAfterCommit;

		/** Volatile; whether the callback that has joined it has thrown its failure. */
		private volatile boolean hasEscaped;

		Send(String name, SendFuture<?> result, CompletableFuture<Boolean> answered, boolean isInCommit) {
			this.name = name;
			this.result = result;
			this.answered = answered;
			this.isInCommit = isInCommit;
		}

		CompletableFuture<Boolean> end(boolean withCallbacks) {
			return withCallbacks ? this.finished : this.answered;
		}

		boolean hasFailedUnwatched() {
			return this.error != null && (this.hasEscaped || !this.result.isWatched());
		}

		QueueException failure() {
			return new QueueException(this.name + " has failed", cause());
		}

		@Nullable Throwable cause() {
			Throwable cause = (this.error != null) ? this.error : this.timeout;
			return (cause instanceof CompletionException) ? cause.getCause() : cause;
		}

	}

}
