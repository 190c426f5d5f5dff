package io.queuestarter.internal.spring.adopt;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.KafkaBackoffException;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.serializer.DeserializationException;
import org.springframework.kafka.support.serializer.SerializationUtils;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.RecordInterception;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.inbox.LaneInbox;
import io.queuestarter.internal.spring.listener.TracingAgent;

/**
 * Calls a single-record {@code @KafkaListener} that runs as a queue, as Spring Kafka's
 * container would: with its headers, interceptor, manual acknowledgement and error
 * handler.
 * <p>
 * If an asynchronous result fails, the record comes here again. The listener is not
 * called then; only the stored failure is handled. <em>Thread-safe.</em>
 */
final class RecordCalls implements AcknowledgingConsumerAwareMessageListener<Object, Object> {

	private static final LogAccessor LOGGER = new LogAccessor(RecordCalls.class);

	private final PlainListener plain;

	/**
	 * Emulates the listener's error handler; null if the queue's retry settings apply
	 * instead.
	 */
	private final @Nullable ErrorHandlerRule rule;

	private final LaneEngine lane;

	private final AcknowledgingConsumerAwareMessageListener<Object, Object> adapter;

	private final AcknowledgingConsumerAwareMessageListener<Object, Object> callInInbox;

	private final @Nullable LaneInbox inbox;

	private final RecordInterception interception;

	private final PendingResults results;

	private final CallGuard guard;

	private final RunningCalls running;

	private final boolean addsAttempt;

	private final boolean hasFilter;

	private final boolean isManual;

	private final boolean acknowledgesEach;

	private final boolean hasExplicitOrder;

	/**
	 * Whether the queue acknowledges for a method that takes no {@code Acknowledgment}.
	 * So a call that returns no future is finished at once, although other calls may
	 * return one.
	 */
	private final boolean needsNoAcknowledgment;

	@SuppressWarnings("unchecked")
	RecordCalls(AdoptedHandler handler, LaneEngine lane, @Nullable LaneInbox inbox) {
		PlainListener plain = handler.plain();
		WatchedAdapter watched = handler.watched();
		this.plain = plain;
		this.rule = handler.rule();
		this.running = handler.calls();
		this.addsAttempt = plain.properties().isDeliveryAttemptHeader()
				&& (this.rule == null || this.rule.settings().handler().deliveryAttemptHeader());

		this.lane = lane;
		this.inbox = inbox;
		this.guard = new CallGuard(plain, lane);
		this.adapter = (AcknowledgingConsumerAwareMessageListener<Object, Object>) watched.listener();
		this.hasFilter = watched.hasFilter();
		this.interception = new RecordInterception(
				TracingAgent.aroundRecords((RecordInterceptor<Object, Object>) plain.interceptor()));
		this.results = new PendingResults(plain, lane.decisions());
		this.isManual = plain.isManual();
		this.acknowledgesEach = plain.acknowledgesEach();
		this.hasExplicitOrder = new ExplicitOrder(plain, lane.settings()).isSet();
		this.needsNoAcknowledgment = (plain.registration().isAsync() || !plain.hasManualMode())
				&& !plain.registration().takes(Acknowledgment.class);
		AcknowledgingConsumerAwareMessageListener<Object, Object> call = (record, attempt, consumer) -> call(record,
				(Attempt) Objects.requireNonNull(attempt), (Consumer<Object, Object>) Objects.requireNonNull(consumer));
		this.callInInbox = (inbox != null) ? inbox.guard(call) : call;
	}

	@Override
	@SuppressWarnings("unchecked")
	public void onMessage(ConsumerRecord<Object, Object> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> untyped) {
		Attempt attempt = (Attempt) Objects.requireNonNull(acknowledgment);
		Consumer<Object, Object> consumer = (Consumer<Object, Object>) Objects.requireNonNull(untyped);
		addHeaders(record, attempt);
		RuntimeException failure = this.results.takeFailure(attempt.delivery());
		if (failure != null && failure.getCause() instanceof QueuePartialCommitException error) {
			attempt.called();
			this.lane.decisions().rejectPartlyCommitted(attempt, error);
			return;
		}
		// Older versions of Spring Kafka do not pass a failed result to the error
		// handler.
		if (failure != null && this.rule != null && !ErrorHandlerSettings.seesFailedResults()
				&& !this.plain.registration().hasRetryTopics()) {
			ErrorHandlerRule.logFinalFailure(attempt, failure);
			this.rule.giveUp(attempt, failure, false, 1, this.lane.decisions());
			return;
		}
		// The record's asynchronous result has failed, so the listener has already run.
		if (failure != null) {
			attempt.called();
			handleFailure(attempt, record, this.plain.decorate(failure), consumer);
			return;
		}
		if (!this.guard.mayStart(attempt)) {
			return;
		}
		// Too many records wait for their results. They hold no slot, so the slots do
		// not limit them.
		if (this.acknowledgesEach && this.results.isFull()
				&& !new WorkerWait(attempt, this.lane).until(() -> !this.results.isFull())) {
			return;
		}
		// As for a plain listener, it is no failure if the database silently rolls back
		// instead of committing.
		if (this.rule != null && this.lane.settings().inbox() == null) {
			TransactionGuard.allowHiddenRollback();
		}
		this.running.run(attempt, () -> this.guard.run(attempt, () -> this.interception.withThreadState(record,
				consumer, () -> callOrHandle(record, attempt, consumer))));
	}

	private void callOrHandle(ConsumerRecord<Object, Object> record, Attempt attempt,
			Consumer<Object, Object> consumer) {
		try {
			this.guard.run(attempt, () -> this.interception.callAndReport(record, consumer,
					() -> this.callInInbox.onMessage(record, attempt, consumer)));
		}
		catch (RuntimeException ex) {
			handleFailure(attempt, record, ex, consumer);
		}
	}

	private void addHeaders(ConsumerRecord<?, ?> record, Attempt attempt) {
		if (this.addsAttempt) {
			int number = (this.rule != null) ? this.rule.deliveryAttempt(attempt.delivery()) : attempt.attempt();
			record.headers()
				.add(KafkaHeaders.DELIVERY_ATTEMPT, ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
		}
		this.plain.addInfo(record);
	}

	private void call(ConsumerRecord<Object, Object> record, Attempt attempt, Consumer<Object, Object> consumer) {
		requireDecoded(record, record.value(), KafkaUtils.VALUE_DESERIALIZER_EXCEPTION_HEADER);
		requireDecoded(record, record.key(), KafkaUtils.KEY_DESERIALIZER_EXCEPTION_HEADER);
		boolean mayDrop = this.hasFilter || this.plain.interceptor() != null;
		if (mayDrop) {
			this.lane.passes().restore(attempt);
		}
		ConsumerRecord<Object, Object> intercepted = this.interception.intercept(record, consumer);
		if (intercepted == null && !this.lane.passes().overruleDrop(attempt)) {
			noteFilterResult(attempt, false);
			return;
		}
		ConsumerRecord<Object, Object> kept = Objects.requireNonNullElse(intercepted, record);
		if (!this.hasFilter) {
			noteFilterResult(attempt, true);
		}
		ManualAcknowledgment manual = this.isManual ? new ManualAcknowledgment(attempt.attempts(), this.results,
				this.acknowledgesEach, this.hasExplicitOrder) : null;
		try {
			WatchedCall call = new WatchedCall(mayDrop ? null : attempt,
					(records) -> noteFilterResult(attempt, !records.isEmpty()), (same) -> attempt.attempts(),
					this.lane.passes());
			attempt.notes().swallowed(call.run(() -> this.adapter.onMessage(kept, manual, consumer)));
		}
		catch (Exception ex) {
			throw this.plain.decorate(ex);
		}
		if (manual != null) {
			returned(attempt, manual);
		}
	}

	private static void noteFilterResult(Attempt attempt, boolean hasPassed) {
		attempt.notes().filtered(!hasPassed);
		if (hasPassed) {
			attempt.delivery().filters().markReachedListener();
		}
	}

	private void returned(Attempt attempt, ManualAcknowledgment manual) {
		ManualAcknowledgment.Nack nack = manual.nacked();
		if (nack != null) {
			this.lane.decisions().nack(attempt, nack.delay());
			return;
		}
		if (this.needsNoAcknowledgment) {
			manual.acknowledge();
		}
		manual.returned();
	}

	/**
	 * Throws if the key or value could not be deserialized. A header that came with the
	 * record does not count, because Spring Kafka only reads an exception header that its
	 * own deserializer has just added.
	 */
	private void requireDecoded(ConsumerRecord<?, ?> record, @Nullable Object part, String header) {
		if (part instanceof DeserializationException error) {
			throw error;
		}
		DeserializationException error = (part != null) ? null
				: SerializationUtils.getExceptionFromHeader(record, header, LOGGER);
		if (error != null) {
			throw this.plain.decorate(error);
		}
	}

	/**
	 * Applies the error handler. The failure is rethrown for the queue to handle if there
	 * is no error handler to follow, if memory has run out, or if the attempt is decided
	 * already. In the last case the queue has ended the call, for example after a
	 * timeout, so no recoverer must get its record.
	 */
	private void handleFailure(Attempt attempt, ConsumerRecord<?, ?> record, RuntimeException error,
			Consumer<?, ?> consumer) {
		if (Failures.unwrap(error) instanceof KafkaBackoffException early) {
			// Spring Kafka's adapter for retry topics has found that the record is not
			// due yet.
			attempt.retryAfter(
					Duration.ofMillis(Math.max(1, early.getDueTimestamp() - TimeSource.SYSTEM.now().toEpochMilli())));
			return;
		}
		if (this.rule == null || attempt.isDecided() || Failures.isOutOfMemory(error)) {
			throw error;
		}
		if (this.inbox != null && this.plain.registration().hasRetryTopics()) {
			ForwardedRecord.addHeader(record, this.inbox.recordOf(attempt, attempt),
					this.inbox.ids().identityRule().group());
		}
		this.rule.handle(attempt, record, error, consumer, this.lane.decisions())
			.ifPresent((delay) -> this.lane.decisions().retry(attempt, error, delay));
	}

}
