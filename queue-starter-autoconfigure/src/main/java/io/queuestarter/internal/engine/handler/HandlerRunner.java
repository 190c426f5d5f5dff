package io.queuestarter.internal.engine.handler;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.TaskRunner;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Runs one attempt on a worker thread: starts it, calls the handler and reports the
 * result. An asynchronous result is reported later. <em>Thread-safe.</em>
 *
 * @param listener calls the handler method
 * @param consumer placeholder that Spring Kafka passes as the consumer
 */
public record HandlerRunner(RecordDecoder decoder, AcknowledgingConsumerAwareMessageListener<Object, Object> listener,
		Consumer<?, ?> consumer, AttemptOpener opener, HandlerEnvironment environment) implements TaskRunner<Delivery> {

	/** Runs a record, and returns whether the caller must release the slot. */
	@Override
	public boolean run(Delivery delivery, int slot) {
		Attempt attempt = this.opener.open(delivery, slot);
		if (attempt == null) {
			return true;
		}
		HandlerScope scope = null;
		try {
			scope = this.environment.begin(attempt);
			attempt.enter();
			ConsumerRecord<Object, Object> record = attempt.trace().decodedAs(this.decoder.decode(attempt));
			attempt.requireOpen();
			this.listener.onMessage(record, attempt, this.consumer);
			if (attempt.isRolledBack()) {
				this.opener.resultListener().failed(attempt, new RolledBackException());
			}
			else if (!attempt.hasAsyncResult()) {
				this.opener.resultListener().handled(attempt);
			}
		}
		catch (Throwable ex) {
			this.opener.resultListener().failed(attempt, ex);
		}
		finally {
			if (scope != null) {
				scope.close();
			}
			attempt.leave();
		}
		return attempt.hold().claimSlotIfEnded();
	}

}
