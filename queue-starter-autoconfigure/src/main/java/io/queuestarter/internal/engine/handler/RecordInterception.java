package io.queuestarter.internal.engine.handler;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.RecordInterceptor;

/**
 * Calls a {@link RecordInterceptor} as Spring Kafka's container does. But the
 * interceptor's thread state is set up and cleared for each record, because the next
 * record may run on another thread.
 *
 * @param interceptor the interceptor, or {@code null}
 */
public record RecordInterception(@Nullable RecordInterceptor<Object, Object> interceptor) {

	private static final Logger LOGGER = LoggerFactory.getLogger(RecordInterception.class);

	/** Returns null if the interceptor drops the record. */
	public @Nullable ConsumerRecord<Object, Object> intercept(ConsumerRecord<Object, Object> record,
			Consumer<Object, Object> consumer) {
		return (this.interceptor != null) ? this.interceptor.intercept(record, consumer) : record;
	}

	/**
	 * Runs all work for a record, including that of an error handler, between the
	 * interceptor's {@code setupThreadState} and {@code clearThreadState}.
	 */
	public void withThreadState(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer,
			Runnable work) {
		RecordInterceptor<Object, Object> present = this.interceptor;
		if (present == null) {
			work.run();
			return;
		}
		present.setupThreadState(consumer);
		try {
			work.run();
		}
		finally {
			runCallback(() -> present.afterRecord(record, consumer));
			runCallback(() -> present.clearThreadState(consumer));
		}
	}

	/** Runs a call, and reports its success or failure to the interceptor. */
	public void callAndReport(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer, Runnable call) {
		RecordInterceptor<Object, Object> present = this.interceptor;
		try {
			call.run();
		}
		catch (RuntimeException ex) {
			if (present != null) {
				runCallback(() -> present.failure(record, ex, consumer));
			}
			throw ex;
		}
		if (present != null) {
			runCallback(() -> present.success(record, consumer));
		}
	}

	/**
	 * Runs an interceptor's callback, and only logs its exception, because it must not
	 * change the result of the call.
	 */
	public static void runCallback(Runnable callback) {
		try {
			callback.run();
		}
		catch (RuntimeException ex) {
			LOGGER.error("An interceptor failed after the call of its listener; the result of that call is unchanged",
					ex);
		}
	}

}
