package io.queuestarter.internal.engine.handler;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.support.MethodArgumentNotValidException;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;

/**
 * Calls a handler method, and reports an asynchronous result such as a {@code
 * CompletionStage} to the {@link HandlerCall} once it is complete. So a record is settled
 * when its work is done, which may be after the method has returned. If the application
 * uses Kafka transactions, the call runs in one.
 * <p>
 * The invocation always returns {@code null}, so that Spring Kafka sends no reply.
 */
final class AnsweringHandlerMethod extends InvocableHandlerMethod {

	private static final Logger LOGGER = LoggerFactory.getLogger(AnsweringHandlerMethod.class);

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	private final CheckedInvocation invocation;

	private final ResultKind kind;

	private final boolean takesAcknowledgment;

	private final boolean mayReturnFutures;

	private final @Nullable SendTransactionLimiter transactions;

	AnsweringHandlerMethod(InvocableHandlerMethod delegate, ResultKind kind,
			@Nullable SendTransactionLimiter transactions) {
		super(delegate.getBean(), delegate.getMethod());
		this.invocation = new CheckedInvocation(delegate);
		this.kind = kind;
		this.transactions = transactions;
		this.takesAcknowledgment = ResultKind.takesAcknowledgment(delegate.getMethod());
		this.mayReturnFutures = kind == ResultKind.RETURN && ResultKind.mayContainWork(delegate.getMethod());
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		HandlerCall call = callAmong(providedArgs);
		// No handler takes the consumer, but its proxy would fit a Serializable payload.
		Arrays.setAll(providedArgs, (index) -> (providedArgs[index] instanceof Consumer) ? null : providedArgs[index]);
		StartedCoroutines started = (this.invocation.startsCoroutine() && call.isOrdered()) ? new StartedCoroutines()
				: null;
		Object result = (this.transactions != null)
				? new SendTransaction(this.transactions, call).run(() -> invoke(call, message, providedArgs, started))
				: invoke(call, message, providedArgs, started);
		// A @Transactional method that is marked rollback-only returns normally,
		// although its work is lost. That is a failure, unless the call already has one.
		boolean isRolledBack = TransactionGuard.isRolledBack(getBean(), getMethod()) && !call.hasEndedWithoutSuccess();
		ResultKind actualKind = this.mayReturnFutures ? ResultKind.ofValue(result) : this.kind.refinedBy(result);
		if (actualKind != ResultKind.RETURN && TransactionSynchronizationManager.isActualTransactionActive()
				&& AnsweringHandlerMethodFactory.isDoneOnReturn(getMethod())) {
			awaitOnWorker(call, result);
			actualKind = ResultKind.RETURN;
		}
		switch (actualKind) {
			case RETURN -> {
				// Without a rollback, the caller settles the record when this method
				// returns.
				if (isRolledBack) {
					throw rolledBack();
				}
				call.sends().handlerReturned();
			}
			case ACKNOWLEDGMENT -> {
				call.expectAsyncResult();
				call.attempts().forEach((each) -> each.hold().awaitAcknowledgment());
				// A handler that acknowledges in thenAccept never hears of a failed send.
				call.sends().then(call.attempts(), () -> {
				});
			}
			case STAGE, MONO, PLAIN_FUTURE, JOB, DETACHED, ALL -> {
				if (result == null) {
					throw new NullPointerException(
							getMethod() + " returned null instead of a CompletionStage, Mono or Job");
				}
				call.expectAsyncResult();
				WorkControls controls = new WorkControls(this::warnOfDetachedWork);
				await(call,
						(started != null) ? started.toStage(result, controls) : actualKind.toStage(result, controls),
						controls, isRolledBack, QueueThreads.likeCurrent());
			}
		}
		return null;
	}

	private @Nullable Object invoke(HandlerCall call, Message<?> message, @Nullable Object[] providedArgs,
			@Nullable StartedCoroutines started) throws Exception {
		call.sends().handlerStarts();
		try {
			Object result = this.invocation.invoke(message, providedArgs, call::requireOpen, started);
			call.called();
			return result;
		}
		catch (Exception ex) {
			if (!isArgumentFailure(ex)) {
				call.called();
				if (call.sends().handlerFailed(Failures.chain(ex))) {
					throw new AttemptEndedException();
				}
			}
			else if (message.getPayload() instanceof KafkaNull && ex instanceof MethodArgumentNotValidException) {
				throw new ConversionException("The record is a tombstone, but the parameter of " + getMethod().getName()
						+ " is not @Nullable", ex);
			}
			throw ex;
		}
	}

	/**
	 * Whether an exception was thrown while the arguments were resolved. The stack trace
	 * decides, because the handler itself may throw the same types. The frames are read
	 * from the innermost out to this class. The last frame of Spring's handler method,
	 * apart from {@code invoke}, must be {@code getMethodArgumentValues}. An exception of
	 * the handler passes through {@code doInvoke} instead.
	 */
	private static boolean isArgumentFailure(Exception error) {
		boolean arguments = false;
		for (StackTraceElement frame : error.getStackTrace()) {
			if (frame.getClassName().equals(AnsweringHandlerMethod.class.getName())) {
				return arguments;
			}
			if (frame.getClassName().endsWith(InvocableHandlerMethod.class.getSimpleName())) {
				arguments = frame.getMethodName().equals("getMethodArgumentValues")
						|| (arguments && frame.getMethodName().equals("invoke"));
			}
		}
		return false;
	}

	/**
	 * Reports the result when the stage completes. If the method also takes an {@code
	 * Acknowledgment}, a successful stage does not settle the record; only the
	 * acknowledgment does.
	 */
	private void await(HandlerCall call, CompletionStage<?> stage, WorkControls controls, boolean isRolledBack,
			QueueThreads threads) {
		Runnable ended = watch(call, stage, controls, threads);
		// Runs on a user thread; call.run() restores its log context afterwards.
		whenHandled(stage, (value, error) -> call.run(() -> {
			if (error != null) {
				ended.run();
				if (!call.sends().handlerFailed(Failures.chain(error))) {
					call.failed(error);
				}
			}
			else if (isRolledBack) {
				ended.run();
				call.failed(rolledBack());
			}
			else if (this.takesAcknowledgment) {
				call.attempts().forEach((each) -> each.hold().awaitAcknowledgment());
				ended.run();
			}
			else {
				completed(call, value, ended, threads);
			}
		}));
	}

	/** Unlike {@code whenComplete}, it counts as dealing with a send that is returned. */
	private static void whenHandled(CompletionStage<?> stage, BiConsumer<Object, @Nullable Throwable> action) {
		stage.handle((value, error) -> {
			action.accept(value, error);
			return true;
		});
	}

	/**
	 * Lets a cancellation stop the work. An ordered queue stops only what its
	 * {@link WorkControls} allow, and keeps the key until the work has ended. Cancelling
	 * may run user code, which must not block the timer or consumer thread.
	 * @return must be run once, when the stage has completed
	 */
	private static Runnable watch(HandlerCall call, CompletionStage<?> stage, WorkControls controls,
			QueueThreads threads) {
		if (!call.isOrdered()) {
			if (stage instanceof Future<?> future) {
				call.onCancel(() -> threads.runInCommonPool(() -> future.cancel(true)));
			}
			return () -> {
			};
		}
		if (!controls.interrupts().isEmpty()) {
			call.onCancel(() -> controls.interrupts().forEach(threads::runInCommonPool));
		}
		return call.continuesLater(() -> controls.lastResorts().forEach(threads::runInCommonPool));
	}

	/**
	 * Settles the record, unless the value is itself unfinished work, as with {@code
	 * suspend fun … = launch}. That work is awaited, too.
	 */
	private void completed(HandlerCall call, @Nullable Object value, Runnable ended, QueueThreads threads) {
		try {
			if (!awaitIfWork(call, value, ended, threads)) {
				call.handled();
			}
		}
		catch (RuntimeException ex) {
			call.failed(ex);
		}
	}

	/** The outer work ends only when the inner is known, so the key stays held. */
	private boolean awaitIfWork(HandlerCall call, @Nullable Object value, Runnable outerEnded, QueueThreads threads) {
		try {
			ResultKind inner = ResultKind.ofValue(value);
			if (value == null || inner == ResultKind.RETURN) {
				return false;
			}
			WorkControls controls = new WorkControls(this::warnOfDetachedWork);
			await(call, inner.toStage(value, controls), controls, false, threads);
			return true;
		}
		finally {
			outerEnded.run();
		}
	}

	/**
	 * Blocks until undeclared work has ended, or the worker is interrupted. The
	 * transaction of an inbox commits when this call returns, so after a later failure,
	 * the retry would be skipped as a duplicate.
	 */
	private void awaitOnWorker(HandlerCall call, @Nullable Object result) throws Exception {
		Object value = result;
		while (value != null && ResultKind.ofValue(value) != ResultKind.RETURN) {
			WorkControls controls = new WorkControls(this::warnOfDetachedWork);
			CompletableFuture<?> work = ResultKind.ofValue(value).toStage(value, controls).toCompletableFuture();
			Runnable ended = watch(call, work, controls, QueueThreads.likeCurrent());
			try {
				value = work.get();
			}
			catch (ExecutionException ex) {
				throw new CompletionException(ex.getCause());
			}
			finally {
				if (!call.isOrdered()) {
					work.cancel(true);
				}
				Future<?> unused = work.whenComplete((done, error) -> ended.run());
			}
		}
	}

	private void warnOfDetachedWork() {
		if (!this.hasWarned.getAndSet(true)) {
			LOGGER.warn(
					"{}.{} has returned a Thread or Disposable. The queue awaits its end, but cannot see every failure of it, and then commits the record. Do the work in the method, or return a CompletionStage or Mono",
					getBeanType().getSimpleName(), getMethod().getName());
		}
	}

	private static RolledBackException rolledBack() {
		return new RolledBackException("The handler returned, but its transaction was marked rollback-only. "
				+ "To discard work on purpose, use a TransactionTemplate instead of @Transactional");
	}

	private static HandlerCall callAmong(@Nullable Object[] arguments) {
		for (Object argument : arguments) {
			if (argument instanceof HandlerCall call) {
				return call;
			}
		}
		throw new IllegalStateException("Handler called without an attempt");
	}

}
