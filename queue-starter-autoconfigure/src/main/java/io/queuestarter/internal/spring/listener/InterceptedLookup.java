package io.queuestarter.internal.spring.listener;

import java.sql.SQLException;
import java.util.function.BiPredicate;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.internal.engine.failure.FailureClassifier;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.RecordInterception;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Asks the inbox about a record inside the application's {@code RecordInterceptor}, which
 * may choose the database or schema of the record's tenant. The interceptor hears of
 * neither a success nor a failure, because no handler runs. <em>Thread-safe.</em>
 *
 * @param consumer placeholder that the interceptor gets as the consumer
 * @param classifier tells a bad record from an outage
 */
record InterceptedLookup(RecordDecoder decoder, RecordInterception interception, Consumer<Object, Object> consumer,
		FailureClassifier classifier) implements BiPredicate<ConsumerRecord<byte[], byte[]>, Runnable> {

	private static final Logger LOGGER = LoggerFactory.getLogger(InterceptedLookup.class);

	/**
	 * Runs the lookup, and returns {@code false} if the record leads to no database. It
	 * throws if a later try may succeed.
	 */
	@Override
	public boolean test(ConsumerRecord<byte[], byte[]> record, Runnable lookup) {
		try {
			runInTenant(record, lookup);
			return true;
		}
		catch (RuntimeException ex) {
			// Spring wraps the refusal of a routing data source as if it were an outage.
			Throwable cause = NestedExceptionUtils.getMostSpecificCause(ex);
			if (Failures.chain(ex).stream().anyMatch(SQLException.class::isInstance)
					|| !this.classifier.isCausedByRecord(cause)) {
				throw ex;
			}
			LOGGER.debug("A record that is too old leads to no inbox", ex);
			return false;
		}
	}

	private void runInTenant(ConsumerRecord<byte[], byte[]> record, Runnable lookup) {
		ConsumerRecord<Object, Object> decoded;
		try {
			decoded = this.decoder.decode(record, null);
		}
		catch (RuntimeException ex) {
			requireBadRecord(ex);
			lookup.run();
			return;
		}
		this.interception.withThreadState(decoded, this.consumer, () -> {
			try {
				this.interception.intercept(decoded, this.consumer);
			}
			catch (RuntimeException ex) {
				requireBadRecord(ex);
			}
			lookup.run();
		});
	}

	/** A bad record has never reached a tenant's table, and must not wait for ever. */
	private void requireBadRecord(RuntimeException error) {
		if (!this.classifier.isCausedByRecord(error)) {
			throw error;
		}
		LOGGER.debug("A record that is too old is looked up without its tenant", error);
	}

}
