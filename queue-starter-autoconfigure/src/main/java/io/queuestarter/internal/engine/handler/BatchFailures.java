package io.queuestarter.internal.engine.handler;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.BatchListenerFailedException;

import io.queuestarter.QueueBatchException;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.decode.PreparedMethod.InvalidRecordsException;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.handler.decode.UnreadableElementException;

/**
 * The failed records of a batch, as the handler's exception names them. A {@code
 * QueueBatchException} lists all failed records, and Spring Kafka's {@code
 * BatchListenerFailedException} names the record at which the handler stopped. With any
 * other exception, or an invalid index, a batch of several records has failed as a whole.
 * An {@code OutOfMemoryError} is reported for each record.
 *
 * @param named failures by record index; empty if the batch failed as a whole
 * @param reached number of records that the handler reached; records from this index on
 * run again, unless they are named
 */
record BatchFailures(Map<Integer, Throwable> named, int reached) {

	private static final BatchFailures WHOLE = new BatchFailures(Map.of(), 0);

	/** Whether the handler has got past a record without a failure. */
	boolean isDone(int index) {
		return index < this.reached && !this.named.containsKey(index);
	}

	static BatchFailures of(Throwable error, List<Attempt> records) {
		if (Failures.isOutOfMemory(error)) {
			return allFailed(error, records.size());
		}
		BatchFailures failures = readSafely(error, records);
		boolean areIndexesValid = failures.named.keySet()
			.stream()
			.allMatch((index) -> index >= 0 && index < records.size());
		if (areIndexesValid && !failures.named.isEmpty()) {
			return failures;
		}
		return (records.size() == 1) ? allFailed(error, 1) : WHOLE;
	}

	/**
	 * Reads the exception, whose getters are user code. If a getter throws, the batch has
	 * failed as a whole.
	 */
	private static BatchFailures readSafely(Throwable error, List<Attempt> records) {
		try {
			return read(error, records);
		}
		catch (Throwable ex) {
			return Failures.isOutOfMemory(ex) ? allFailed(ex, records.size()) : WHOLE;
		}
	}

	private static BatchFailures read(Throwable error, List<Attempt> records) {
		for (Throwable current : Failures.chain(error)) {
			if (current instanceof QueueBatchException batch) {
				return new BatchFailures(batch.getFailures(), records.size());
			}
			if (current instanceof InvalidRecordsException invalid) {
				return new BatchFailures(invalid.failures(), 0);
			}
			if (current instanceof UnreadableElementException unreadable) {
				return new BatchFailures(Map.of(indexOf(unreadable.element(), records), unreadable.failure()), 0);
			}
			if (current instanceof BatchListenerFailedException failed) {
				return stoppedAt(failed, records);
			}
		}
		return WHOLE;
	}

	private static BatchFailures allFailed(Throwable error, int size) {
		Map<Integer, Throwable> named = new HashMap<>();
		for (int index = 0; index < size; index++) {
			named.put(index, error);
		}
		return new BatchFailures(named, size);
	}

	private static BatchFailures stoppedAt(BatchListenerFailedException failed, List<Attempt> records) {
		ConsumerRecord<?, ?> record = failed.getRecord();
		int index = (record != null) ? indexOf(record, records) : failed.getIndex();
		Throwable cause = failed.getCause();
		return new BatchFailures(Map.of(index, (cause != null) ? cause : failed), index);
	}

	private static int indexOf(ConsumerRecord<?, ?> record, List<Attempt> records) {
		for (int index = 0; index < records.size(); index++) {
			ConsumerRecord<?, ?> sent = RecordDecoder.asSent(records.get(index));
			if (record.offset() == sent.offset() && record.partition() == sent.partition()
					&& record.topic().equals(sent.topic())) {
				return index;
			}
		}
		return -1;
	}

}
