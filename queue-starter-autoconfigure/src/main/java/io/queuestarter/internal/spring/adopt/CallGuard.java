package io.queuestarter.internal.spring.adopt;

import org.springframework.kafka.listener.ExceptionClassifier;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.listener.ConsumerUseException;

/**
 * The checks around each call of a {@code @KafkaListener} that runs as a queue, for
 * records and batches alike. A call waits while the listener's original container is
 * paused, and a fatal failure stops the queue.
 *
 * @param plain the listener
 */
record CallGuard(PlainListener plain, LaneEngine lane) {

	/**
	 * Waits while the application has paused the original container, which its customizer
	 * got. Returns false if the records were postponed instead.
	 */
	boolean mayStart(HandlerCall call) {
		return !isPaused() || new WorkerWait(call, this.lane).until(() -> !isPaused());
	}

	private boolean isPaused() {
		return this.plain.container().isPauseRequested();
	}

	/**
	 * Runs application code. If that code uses the Kafka consumer, which can never work
	 * on a worker thread, the queue stops before any record is dead-lettered for it.
	 */
	void run(HandlerCall call, Runnable code) {
		try {
			code.run();
		}
		catch (RuntimeException ex) {
			// Clear the interrupt flag, which a listener may set after any failure. A
			// cancelled attempt does not need the flag to know that it is cancelled.
			Thread.interrupted();
			Throwable cause = Failures.unwrap(ex);
			// Spring Kafka's fatal exceptions, such as a failed conversion, count as
			// failures before the method was called.
			if (ExceptionClassifier.defaultFatalExceptionsList().stream().noneMatch((type) -> type.isInstance(cause))) {
				call.called();
			}
			Failures.chain(ex)
				.stream()
				.filter(ConsumerUseException.class::isInstance)
				.findAny()
				.ifPresent((use) -> stop(call, new QueueException(
						use.getMessage() + ". Remove that call, or take the listener out of kafka-queue.adopt.", use)));
			throw ex;
		}
		catch (Error ex) {
			// An Error also stops Spring Kafka's container.
			if (this.lane.decisions().decidesFailures()) {
				stop(call, ex);
			}
			throw ex;
		}
	}

	private void stop(HandlerCall call, Throwable error) {
		call.attempts().forEach((attempt) -> this.lane.decisions().stop(attempt, error));
	}

}
