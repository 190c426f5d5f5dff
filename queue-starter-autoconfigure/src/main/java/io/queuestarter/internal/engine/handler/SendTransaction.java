package io.queuestarter.internal.engine.handler;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;

import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.core.KafkaResourceHolder;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.transaction.OpenSends;
import io.queuestarter.internal.engine.handler.SendTransactionLimiter.Permit;

/**
 * The Kafka transaction of one handler call, as the container of a {@code @KafkaListener}
 * provides it. The transaction begins only with the first send, because each transaction
 * needs a producer of its own. <em>Worker thread only.</em>
 */
/*
 * A KafkaTemplate finds a proxy of a producer among the thread's transaction resources.
 * The first call of that proxy creates the real producer.
 *
 * While the handler has a transaction of its own, the proxy is unbound, so that its sends
 * belong to that transaction. Otherwise a rollback that the handler catches would undo
 * all of the call's sends, or none.
 */
final class SendTransaction implements InvocationHandler {

	private static final Logger LOGGER = LoggerFactory.getLogger(SendTransaction.class);

	/** Number of stack frames that {@code isVoid()} searches for its caller. */
	private static final int LOOKUP_FRAMES = 4;

	private static final Duration CLOSE_TIMEOUT = ProducerFactory.DEFAULT_PHYSICAL_CLOSE_TIMEOUT;

	private static final ScopedValue<SendTransaction> CURRENT = ScopedValue.newInstance();

	private final ProducerFactory<?, ?> producers;

	private final SendTransactionLimiter limiter;

	private final HandlerCall call;

	private final OpenSends sends = new OpenSends();

	private final Holder<?, ?> holder = new Holder<>((Producer<?, ?>) Proxy
		.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Producer.class }, this));

	/** Whether the handler has tried to send, even if it got no producer. */
	private boolean isUsed;

	private @Nullable Permit permit;

	private @Nullable Producer<?, ?> producer;

	/** The outermost open transaction of the handler itself. */
	private @Nullable TransactionExecution own;

	SendTransaction(SendTransactionLimiter limiter, HandlerCall call) {
		this.limiter = limiter;
		this.producers = limiter.producers();
		this.call = call;
	}

	/**
	 * Calls the handler, and commits its sends only if it has succeeded. If the thread is
	 * already in a transaction, no further one is begun, and the sends are left to that
	 * transaction.
	 */
	@Nullable Object run(Callable<@Nullable Object> handler) throws Exception {
		if (TransactionSynchronizationManager.isActualTransactionActive()
				|| TransactionSynchronizationManager.hasResource(this.producers)) {
			return handler.call();
		}
		TransactionSynchronizationManager.bindResource(this.producers, this.holder);
		this.call.awaitSends(this.sends);
		boolean isCommitted = false;
		try {
			Object result = ScopedValue.where(CURRENT, this).call(handler::call);
			Optional.ofNullable(this.permit).ifPresent(Permit::handlerReturned);
			isCommitted = commit(this.holder.isRollbackOnly());
			return result;
		}
		finally {
			TransactionSynchronizationManager.unbindResourceIfPossible(this.producers);
			try {
				end(isCommitted);
			}
			finally {
				Optional.ofNullable(this.permit).ifPresent(Permit::end);
			}
		}
	}

	/**
	 * Unbinds this thread's producer when the handler begins its own transaction, so that
	 * Spring Kafka synchronizes the sends with that transaction.
	 */
	static void suspendFor(TransactionExecution transaction) {
		SendTransaction current = CURRENT.isBound() ? CURRENT.get() : null;
		if (current != null && current.own == null
				&& TransactionSynchronizationManager.getResource(current.producers) == current.holder) {
			current.own = transaction;
			TransactionSynchronizationManager.unbindResource(current.producers);
		}
	}

	/** Binds the producer again when the handler's own transaction has ended. */
	static void resumeAfter(TransactionExecution transaction) {
		SendTransaction current = CURRENT.isBound() ? CURRENT.get() : null;
		if (current != null && current.own == transaction) {
			current.own = null;
			if (!TransactionSynchronizationManager.hasResource(current.producers)) {
				TransactionSynchronizationManager.bindResource(current.producers, current.holder);
			}
		}
	}

	/**
	 * Commits the sends and returns {@code true}, unless the call has already failed,
	 * timed out or been cancelled. Its records may then run again, which would repeat the
	 * sends.
	 */
	private boolean commit(boolean isRollbackOnly) {
		if (this.call.hasEndedWithoutSuccess() || this.call.attempts().stream().allMatch(Attempt::isCutOff)) {
			return false;
		}
		if (isRollbackOnly) {
			throw new RolledBackException("The handler returned, but its Kafka transaction was marked rollback-only");
		}
		if (this.producer != null) {
			this.call.sends().handlerReturned();
			this.producer.commitTransaction();
		}
		return true;
	}

	private void end(boolean isCommitted) {
		boolean isAborted = this.isUsed && !isCommitted;
		if (isAborted) {
			this.call.markUndone();
		}
		this.sends.ended(isAborted);
		Producer<?, ?> used = this.producer;
		if (used == null) {
			return;
		}
		// Clears the interrupt of a timeout for now, because it would make the abort
		// fail.
		boolean isInterrupted = Thread.interrupted();
		try {
			if (!isCommitted) {
				abort(used);
			}
			used.close(CLOSE_TIMEOUT);
		}
		finally {
			if (isInterrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private static void abort(Producer<?, ?> used) {
		try {
			used.abortTransaction();
		}
		catch (RuntimeException ex) {
			LOGGER.warn(
					"A handler's Kafka transaction could not be aborted; the broker aborts it after its timeout: {}",
					ex.toString());
		}
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args) throws Throwable {
		try {
			return method.invoke((method.getDeclaringClass() == Object.class) ? this : beginIfNeeded(), args);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	private Producer<?, ?> beginIfNeeded() {
		if (this.producer == null) {
			this.isUsed = true;
			Permit own = (this.permit != null) ? this.permit : this.limiter.acquire();
			this.permit = own;
			this.producer = this.producers.createProducer();
			own.handlerContinues();
			this.producer.beginTransaction();
		}
		return this.producer;
	}

	private final class Holder<K, V> extends KafkaResourceHolder<K, V> {

		Holder(Producer<K, V> lazy) {
			super(lazy, CLOSE_TIMEOUT);
		}

		/**
		 * Hides the unused producer from a {@code KafkaTransactionManager}: Spring
		 * unbinds a void resource when it is looked up. The manager would otherwise join
		 * this transaction instead of beginning its own. Only the stack shows that case,
		 * because no listener is called before the lookup.
		 */
		@Override
		public boolean isVoid() {
			return SendTransaction.this.producer == null && StackWalker.getInstance()
				.walk((frames) -> frames.limit(LOOKUP_FRAMES)
					.anyMatch((frame) -> frame.getClassName().equals(KafkaTransactionManager.class.getName())));
		}

	}

}
