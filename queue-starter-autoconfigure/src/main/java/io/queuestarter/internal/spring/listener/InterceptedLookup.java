package io.queuestarter.internal.spring.listener;

import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.failure.FailureClassifier;
import io.queuestarter.internal.engine.handler.RecordInterception;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Asks the inbox about a record inside the application's {@code RecordInterceptor}, which
 * may choose the database or schema of the record's tenant. <em>Thread-safe.</em>
 *
 * @param consumer placeholder that the interceptor gets as the consumer
 * @param classifier tells a bad record from an outage
 */
record InterceptedLookup(RecordDecoder decoder, RecordInterception interception, Consumer<Object, Object> consumer,
		FailureClassifier classifier) implements BiConsumer<ConsumerRecord<byte[], byte[]>, Runnable> {

	private static final Logger LOGGER = LoggerFactory.getLogger(InterceptedLookup.class);

	@Override
	public void accept(ConsumerRecord<byte[], byte[]> record, Runnable lookup) {
		ConsumerRecord<Object, Object> decoded;
		try {
			decoded = this.decoder.decode(record, null);
		}
		catch (RuntimeException ex) {
			requireBadRecord(ex);
			lookup.run();
			return;
		}
		this.interception.withThreadState(decoded, this.consumer,
				() -> this.interception.callAndReport(decoded, this.consumer, () -> {
					try {
						this.interception.intercept(decoded, this.consumer);
					}
					catch (RuntimeException ex) {
						requireBadRecord(ex);
					}
					lookup.run();
				}));
	}

	/** A bad record has never reached a tenant's table, and must not wait for ever. */
	private void requireBadRecord(RuntimeException error) {
		if (!this.classifier.isCausedByRecord(error)) {
			throw error;
		}
		LOGGER.debug("A record that is too old is looked up without its tenant", error);
	}

}
