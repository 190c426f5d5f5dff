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
import io.queuestarter.internal.engine.handler.SendTransactions.Turn;

/**
 * The Kafka transaction of one handler call, as the container of a {@code @KafkaListener}
 * provides it. It begins with the first send, because each needs a producer of its own.
 * <em>Worker thread only.</em>
 */
/*
 * A KafkaTemplate finds it as a resource of the thread. It covers only sends that have no
 * other transaction. Otherwise a rollback that the handler catches would undo all of its
 * sends, or none.
 */
final class SendTransaction implements InvocationHandler {

	private static final Logger LOGGER = LoggerFactory.getLogger(SendTransaction.class);

	private static final int LOOKUP_FRAMES = 4;

	private static final Duration CLOSE = ProducerFactory.DEFAULT_PHYSICAL_CLOSE_TIMEOUT;

	private static final ThreadLocal<@Nullable SendTransaction> CURRENT = new ThreadLocal<>();

	private final ProducerFactory<?, ?> producers;

	private final SendTransactions all;

	private final HandlerCall call;

	private final OpenSends sends = new OpenSends();

	private final Holder<?, ?> holder = new Holder<>((Producer<?, ?>) Proxy
		.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Producer.class }, this));

	/** Whether the handler has tried to send, even if it got no producer. */
	private boolean isUsed;

	private @Nullable Turn turn;

	private @Nullable Producer<?, ?> producer;

	/** The outermost open transaction of the handler itself. */
	private @Nullable TransactionExecution own;

	SendTransaction(SendTransactions all, HandlerCall call) {
		this.all = all;
		this.producers = all.producers();
		this.call = call;
	}

	/** Calls the handler. Its sends are committed only if it has succeeded. */
	@Nullable Object run(Callable<@Nullable Object> handler) throws Exception {
		if (TransactionSynchronizationManager.isActualTransactionActive()
				|| TransactionSynchronizationManager.hasResource(this.producers)) {
			return handler.call();
		}
		TransactionSynchronizationManager.bindResource(this.producers, this.holder);
		CURRENT.set(this);
		this.call.awaitSends(this.sends);
		boolean isCommitted = false;
		try {
			Object result = handler.call();
			Optional.ofNullable(this.turn).ifPresent(Turn::handlerReturned);
			isCommitted = commit(this.holder.isRollbackOnly());
			return result;
		}
		finally {
			CURRENT.remove();
			TransactionSynchronizationManager.unbindResourceIfPossible(this.producers);
			try {
				end(isCommitted);
			}
			finally {
				Optional.ofNullable(this.turn).ifPresent(Turn::end);
			}
		}
	}

	/** Spring Kafka synchronizes sends with a transaction that the handler begins. */
	static void stepAside(TransactionExecution transaction) {
		SendTransaction current = CURRENT.get();
		if (current != null && current.own == null
				&& TransactionSynchronizationManager.getResource(current.producers) == current.holder) {
			current.own = transaction;
			TransactionSynchronizationManager.unbindResource(current.producers);
		}
	}

	static void comeBack(TransactionExecution transaction) {
		SendTransaction current = CURRENT.get();
		if (current != null && current.own == transaction) {
			current.own = null;
			if (!TransactionSynchronizationManager.hasResource(current.producers)) {
				TransactionSynchronizationManager.bindResource(current.producers, current.holder);
			}
		}
	}

	private boolean commit(boolean isRollbackOnly) {
		if (this.call.isRefused() || this.call.attempts().stream().allMatch(Attempt::isCutOff)) {
			return false;
		}
		if (isRollbackOnly) {
			throw new RolledBackException("The handler returned, but its Kafka transaction was marked rollback-only");
		}
		if (this.producer != null) {
			this.producer.commitTransaction();
		}
		return true;
	}

	private void end(boolean isCommitted) {
		boolean isAborted = this.isUsed && !isCommitted;
		if (isAborted) {
			this.call.undone();
		}
		this.sends.ended(isAborted);
		Producer<?, ?> used = this.producer;
		if (used == null) {
			return;
		}
		// After a timeout, the interrupt would end the abort, too.
		boolean isInterrupted = Thread.interrupted();
		try {
			if (!isCommitted) {
				abort(used);
			}
			used.close(CLOSE);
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
			return method.invoke((method.getDeclaringClass() == Object.class) ? this : begun(), args);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	private Producer<?, ?> begun() {
		if (this.producer == null) {
			this.isUsed = true;
			Turn own = (this.turn != null) ? this.turn : this.all.awaitTurn();
			this.turn = own;
			this.producer = this.producers.createProducer();
			own.handlerContinues();
			this.producer.beginTransaction();
		}
		return this.producer;
	}

	private final class Holder<K, V> extends KafkaResourceHolder<K, V> {

		Holder(Producer<K, V> lazy) {
			super(lazy, CLOSE);
		}

		/**
		 * Spring drops a void resource when it is looked up. A transaction manager for
		 * Kafka would join this one, and tells no listener before.
		 */
		@Override
		public boolean isVoid() {
			return SendTransaction.this.producer == null && StackWalker.getInstance()
				.walk((frames) -> frames.limit(LOOKUP_FRAMES)
					.anyMatch((frame) -> frame.getClassName().equals(KafkaTransactionManager.class.getName())));
		}

	}

}
