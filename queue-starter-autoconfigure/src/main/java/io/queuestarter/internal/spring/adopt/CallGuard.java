package io.queuestarter.internal.spring.adopt;

import org.springframework.kafka.listener.ExceptionClassifier;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.spring.listener.ConsumerUseException;

/**
 * What holds for each call of an adopted listener, whether it takes a record or a batch.
 *
 * @param plain the listener
 * @param lane its lane
 */
record CallGuard(PlainListener plain, LaneEngine lane) {

	/**
	 * Waits while the application has paused the container that its customizer got.
	 * Returns false if the records were given back.
	 */
	boolean mayStart(HandlerCall call) {
		return !isPaused() || new WorkerWait(call, this.lane).until(() -> !isPaused());
	}

	private boolean isPaused() {
		return this.plain.container().isPauseRequested();
	}

	/**
	 * Runs code of the application. If that can never work in a queue, the queue stops
	 * before any record is given up.
	 */
	void run(HandlerCall call, Runnable code) {
		try {
			code.run();
		}
		catch (RuntimeException ex) {
			// A listener may set the flag for any failure. A cancelled attempt knows that
			// it is.
			Thread.interrupted();
			Throwable cause = Failures.unwrap(ex);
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
			// As Spring Kafka's container does.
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
