package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.handler.EarlierPasses;

/**
 * Collects what happens inside one call of Spring Kafka's listener adapter, which does
 * not reveal the records that it has filtered or the failures that it has caught. The
 * wrappers in a {@link WatchedAdapter} report these through a thread-local, so that the
 * queue knows each record's real outcome. <em>Calling thread only.</em>
 */
final class WatchedCall {

	private static final ScopedValue<WatchedCall> CURRENT = ScopedValue.newInstance();

	private final Consumer<List<ConsumerRecord<Object, Object>>> passed;

	private final Function<ConsumerRecord<?, ?>, List<Attempt>> attempts;

	private final EarlierPasses passes;

	/**
	 * Null if the listener must be called even after its attempt has ended. That applies
	 * to one record of a batch, whose other records may have run already. It also applies
	 * after the application's filter or interceptor, which may take the next attempt for
	 * a duplicate.
	 */
	private final @Nullable HandlerCall call;

	private @Nullable AttemptEndedException refusal;

	private @Nullable Throwable failure;

	/** Null until the adapter sends a reply. */
	private @Nullable List<CompletableFuture<?>> replies;

	/**
	 * Creates a call.
	 * @param passed gets the records that have passed the filter
	 * @param attempts finds the attempts for a record
	 */
	WatchedCall(@Nullable HandlerCall call, Consumer<List<ConsumerRecord<Object, Object>>> passed,
			Function<ConsumerRecord<?, ?>, List<Attempt>> attempts, EarlierPasses passes) {
		this.passes = passes;
		this.call = call;
		this.passed = passed;
		this.attempts = attempts;
	}

	/** The call of this thread; empty if the listener does not run as a queue. */
	static Optional<WatchedCall> current() {
		return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
	}

	/**
	 * Runs the adapter, and returns the listener's failure if the application has
	 * swallowed one.
	 */
	@Nullable Throwable run(Runnable code) {
		ScopedValue.where(CURRENT, this).run(() -> {
			code.run();
			awaitReplies();
		});
		// An advice may have caught it, and the inbox would then store the ids.
		if (this.refusal != null) {
			throw this.refusal;
		}
		return this.failure;
	}

	/** Gets the results of the replies that the adapter sends during the call. */
	List<CompletableFuture<?>> replies() {
		if (this.replies == null) {
			this.replies = new ArrayList<>();
		}
		return this.replies;
	}

	@SuppressWarnings("FutureReturnValueIgnored")
	private void awaitReplies() {
		CallSends sends = (this.replies != null) ? CallSends.current().orElse(null) : null;
		if (sends != null) {
			try {
				replies().forEach((reply) -> CallSends.track("The listener's reply", () -> reply));
				sends.handlerReturned();
			}
			finally {
				sends.forget();
			}
		}
	}

	/**
	 * Runs the listener for one record of a batch, on any thread, and notes its failure
	 * for that record. If the record runs several times, the last run counts. Once all
	 * attempts of the call have ended, the record is left out, without an exception that
	 * a recoverer would get. Until then it runs, because the inbox stores the ids of the
	 * whole batch.
	 */
	void runFor(ConsumerRecord<?, ?> record, Runnable code) {
		List<Attempt> own = this.attempts.apply(record);
		if (this.call != null && this.call.attempts().stream().allMatch(Attempt::isCutOff)) {
			return;
		}
		WatchedCall part = new WatchedCall(null, this.passed, this.attempts, this.passes);
		try {
			part.run(code);
		}
		catch (RuntimeException | Error ex) {
			part.failed(ex);
			throw ex;
		}
		finally {
			for (Attempt attempt : own) {
				attempt.notes().swallowed(part.failure);
			}
		}
	}

	/** See {@link HandlerCall#requireOpen()}. */
	void requireOpen() {
		if (this.refusal != null) {
			throw this.refusal;
		}
		try {
			if (this.call != null) {
				this.call.requireOpen();
			}
		}
		catch (AttemptEndedException ex) {
			this.refusal = ex;
			throw ex;
		}
	}

	/** Whether a record has reached the listener before. */
	boolean hasPassed(ConsumerRecord<?, ?> record) {
		return this.attempts.apply(record)
			.stream()
			.anyMatch((attempt) -> attempt.delivery().filters().hasReachedListener());
	}

	/** See {@link EarlierPasses#overruleDrop}. */
	boolean overrulesDrop(ConsumerRecord<?, ?> record) {
		return this.attempts.apply(record).stream().anyMatch(this.passes::overruleDrop);
	}

	void passed(List<ConsumerRecord<Object, Object>> records) {
		this.passed.accept(records);
	}

	/** Notes the listener's failure. Null clears it, because the listener runs again. */
	void failed(@Nullable Throwable error) {
		this.failure = error;
	}

}
