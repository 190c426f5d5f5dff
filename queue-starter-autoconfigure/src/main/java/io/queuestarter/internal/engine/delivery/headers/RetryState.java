package io.queuestarter.internal.engine.delivery.headers;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * The failure counts and next attempt of a record that is being retried. Copies in side
 * and schedule topics carry this state in headers, so that a move neither shortens the
 * retry delay nor gives the record more attempts. All times are by the brokers' clock.
 *
 * @param faults counted failures that do not look like an outage
 * @param outages counted failures that look like an outage
 * @param retries retries that the gRPC service of a push queue has caused
 * @param sinceMillis time from which {@code give-up-after} counts, if a failure was
 * counted
 * @param dueMillis time of the next attempt
 */
/*
 * The due time is stored as an additional QueueSchedule.HEADER. The producer may also
 * have set one. If a record has RetryState.HEADER, its last schedule header is the one
 * that the queue added.
 */
public record RetryState(int faults, int outages, int retries, long sinceMillis, long dueMillis) {

	/**
	 * Header with faults, outages and {@link #sinceMillis()}; decimal text, separated by
	 * slashes.
	 */
	public static final String HEADER = "kafka_queue-failures";

	/** Header with the retries, if there were any; decimal text. */
	public static final String RETRIES = "kafka_queue-retry-count";

	private static final Pattern TEXT = Pattern.compile("([0-9]{1,9})/([0-9]{1,9})/([0-9]{1,18})");

	/**
	 * Reads the state of a copy.
	 * @param copy a record of a topic that the queue writes, or {@code null}
	 * @return its state without the due time, or {@code null} if it has none
	 */
	public static @Nullable RetryState of(@Nullable ConsumerRecord<?, ?> copy) {
		if (copy == null) {
			return null;
		}
		Matcher text = TEXT.matcher(StoredHeaders.text(copy.headers(), HEADER));
		return text.matches() ? new RetryState(Integer.parseInt(text.group(1)), Integer.parseInt(text.group(2)),
				HeaderHistory.number(copy, RETRIES), Long.parseLong(text.group(3)), 0) : null;
	}

	/**
	 * Headers of a copy without the due time that the queue has added.
	 * @param copy a record of a topic that the queue writes
	 * @return a new list
	 */
	public static List<Header> withoutDueTime(ConsumerRecord<?, ?> copy) {
		List<Header> headers = new ArrayList<>(List.of(copy.headers().toArray()));
		if (copy.headers().lastHeader(HEADER) != null && of(copy) != null) {
			int index = headers.lastIndexOf(copy.headers().lastHeader(QueueSchedule.HEADER));
			if (index >= 0) {
				headers.remove(index);
			}
		}
		return headers;
	}

	/** Value of the header {@link #HEADER}. */
	public String text() {
		return this.faults + "/" + this.outages + "/" + this.sinceMillis;
	}

	/** Whether a failure was counted. */
	public boolean isCounted() {
		return this.faults + this.outages > 0;
	}

}
