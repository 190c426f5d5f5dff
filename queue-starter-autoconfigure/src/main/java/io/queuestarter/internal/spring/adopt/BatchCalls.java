package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.RecordInterception;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.listener.TracingAgent;

/**
 * Calls a batch {@code @KafkaListener} that runs as a queue, as Spring Kafka's container
 * would: with its interceptor, observation and manual acknowledgement. After a {@code
 * nack}, it waits on the worker thread and repeats the call with the remaining records.
 * <em>Thread-safe.</em>
 */
@SuppressWarnings("unchecked")
final class BatchCalls implements BatchAcknowledgingConsumerAwareMessageListener<Object, Object> {

	private final PlainListener plain;

	private final LaneEngine lane;

	private final BatchInterceptor<Object, Object> interceptor;

	private final PendingResults results;

	private final BatchMessageListener<Object, Object> adapter;

	private final CallGuard guard;

	private final RunningCalls running;

	private final HandlerEnvironment environment;

	private final boolean observesRecords;

	private final boolean hasFilter;

	/** Whether a filter or an interceptor of the application can drop records. */
	private final boolean mayDrop;

	private final boolean isManual;

	BatchCalls(AdoptedHandler handler, LaneEngine lane, HandlerEnvironment environment) {
		PlainListener plain = handler.plain();
		WatchedAdapter watched = handler.watched();
		this.running = handler.calls();
		this.environment = environment;
		this.observesRecords = plain.properties().isObservationEnabled() && plain.isOn("recordObservationsInBatch");
		this.plain = plain;
		this.lane = lane;
		this.adapter = (BatchMessageListener<Object, Object>) watched.listener();
		this.hasFilter = watched.hasFilter();
		this.mayDrop = this.hasFilter || plain.interceptor() != null;
		this.guard = new CallGuard(plain, lane);
		this.interceptor = Objects.requireNonNullElse(
				TracingAgent.aroundBatches((BatchInterceptor<Object, Object>) plain.interceptor()),
				(records, consumer) -> records);
		this.results = new PendingResults(plain, lane.decisions());
		this.isManual = plain.isManual();
	}

	/**
	 * Wraps work in the interceptor's {@code setupThreadState} and {@code
	 * clearThreadState}. The work includes the error handling, which must still see that
	 * state.
	 */
	BatchAcknowledgingConsumerAwareMessageListener<Object, Object> withThreadState(
			BatchAcknowledgingConsumerAwareMessageListener<Object, Object> work) {
		return (records, acknowledgment, consumer) -> {
			Consumer<?, ?> present = Objects.requireNonNull(consumer);
			HandlerCall call = (HandlerCall) Objects.requireNonNull(acknowledgment);
			if (!this.guard.mayStart(call)) {
				return;
			}
			this.guard.run(call, () -> this.interceptor.setupThreadState(present));
			try {
				this.guard.run(call, () -> work.onMessage(records, acknowledgment, present));
			}
			finally {
				RecordInterception.runCallback(() -> this.interceptor.clearThreadState(present));
			}
		};
	}

	@Override
	public void onMessage(List<ConsumerRecord<Object, Object>> records, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer) {
		records.forEach(this.plain::addInfo);
		Batch batch = new Batch(records, acknowledgment);
		this.guard.run(batch.call(), () -> {
			ManualAcknowledgment.Nack nack;
			do {
				nack = call(batch, (Consumer<Object, Object>) Objects.requireNonNull(consumer));
			}
			while (nack != null && new WorkerWait(batch.call(), this.lane).sleepOrPostpone(nack.delay()));
		});
	}

	/** Makes one call, and returns the listener's {@code nack}, or null. */
	private ManualAcknowledgment.@Nullable Nack call(Batch batch, Consumer<Object, Object> consumer) {
		batch.forgetLastCall();
		ConsumerRecords<Object, Object> kept = intercept(batch, consumer);
		if (kept == null) {
			batch.markPassed(List.of());
			return null;
		}
		ManualAcknowledgment manual = this.isManual
				? new ManualAcknowledgment(batch.attempts(), this.results, false, false) : null;
		List<ConsumerRecord<Object, Object>> seen = new ArrayList<>();
		kept.forEach(seen::add);
		// With a filter, it is not known yet which records reach the listener. The
		// filter reports them during the call.
		if (this.hasFilter) {
			batch.markKept(seen);
		}
		else {
			batch.markPassed(seen);
		}
		Throwable swallowed = new WatchedCall(this.mayDrop ? null : batch.call(), batch::markPassed, batch::attemptsOf,
				this.lane.passes())
			.run(() -> this.running.run(batch.call(),
					() -> observe(batch.attempts(), () -> invoke(kept, new ArrayList<>(seen), manual, consumer))));
		// The listener has failed, but an errorHandler or advice has caught the
		// exception.
		if (swallowed != null) {
			batch.attempts().forEach((attempt) -> attempt.notes().swallowed(swallowed));
			batch.noteSharedFailure(this.lane.decisions());
		}
		if (manual == null) {
			return null;
		}
		ManualAcknowledgment.Nack nack = manual.nacked();
		if (nack == null) {
			manual.returned();
			return null;
		}
		// Finish the records before the nack. Its index must be translated, because an
		// interceptor may have removed or reordered records.
		List<ConsumerRecord<Object, Object>> again = seen.subList(Math.min(nack.index(), seen.size()), seen.size());
		int done = Math.max(0, again.stream().mapToInt(batch::indexOf).min().orElse(0));
		if (done > 0) {
			manual.acknowledge(done - 1);
			batch.settleFirst(done);
		}
		return nack;
	}

	/** Applies the interceptor, which cannot drop a record that has passed before. */
	private @Nullable ConsumerRecords<Object, Object> intercept(Batch batch, Consumer<Object, Object> consumer) {
		if (this.mayDrop) {
			batch.attempts().forEach(this.lane.passes()::restore);
		}
		ConsumerRecords<Object, Object> intercepted = this.interceptor.intercept(batch.polled(), consumer);
		if (this.plain.interceptor() == null) {
			return intercepted;
		}
		List<ConsumerRecord<Object, Object>> kept = new ArrayList<>();
		if (intercepted != null) {
			intercepted.forEach(kept::add);
		}
		List<ConsumerRecord<Object, Object>> all = Batch.restore(batch.list(), kept,
				(record) -> batch.attemptsOf(record).stream().anyMatch(this.lane.passes()::overruleDrop));
		return (all.size() > kept.size()) ? RecordFiltering.asPollResult(all) : intercepted;
	}

	/**
	 * Observes either the call, or each record before the call, as Spring Kafka does.
	 */
	private void observe(List<Attempt> attempts, Runnable call) {
		if (this.observesRecords || attempts.isEmpty()) {
			attempts.forEach((attempt) -> this.environment.observeCall(attempt, () -> {
			}));
			call.run();
		}
		else {
			this.environment.observeCall(attempts.get(0), call);
		}
	}

	private void invoke(ConsumerRecords<Object, Object> records, List<ConsumerRecord<Object, Object>> list,
			@Nullable Acknowledgment manual, Consumer<Object, Object> consumer) {
		try {
			if (this.adapter.wantsPollResult()) {
				this.adapter.onMessage(records, manual, consumer);
			}
			else {
				this.adapter.onMessage(list, manual, consumer);
			}
		}
		catch (Exception ex) {
			// Spring Kafka's container does not wrap the exception of a listener that
			// takes ConsumerRecords.
			RuntimeException error = (this.adapter.wantsPollResult() && ex instanceof RuntimeException same) ? same
					: this.plain.decorate(ex);
			RecordInterception.runCallback(() -> this.interceptor.failure(records, error, consumer));
			throw error;
		}
		RecordInterception.runCallback(() -> this.interceptor.success(records, consumer));
	}

}
