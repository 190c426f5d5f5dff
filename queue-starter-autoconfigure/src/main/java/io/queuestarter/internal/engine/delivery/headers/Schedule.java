package io.queuestarter.internal.engine.delivery.headers;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;

/**
 * Reads when a record is due, and chooses the partition of the schedule topic in which it
 * waits.
 * <p>
 * All records of a partition wait equally long: no time in partition 0, 10 s in partition
 * 1, 40 s in partition 2, and so on. So they leave in offset order, and only the first
 * records of each partition need to be in memory. A record always takes the longest wait
 * that ends at least 2 s before it is due. For example, a record that is due in 60 s
 * waits 40 s in partition 2, then 10 s in partition 1, and then goes to the side topic
 * for the last 10 s.
 */
public final class Schedule {

	/**
	 * Number of partitions of a schedule topic, or a multiple of it to spread the records
	 * over more instances.
	 */
	public static final int PARTITIONS = 8;

	private static final long MAX_DELAY_MILLIS = QueueSchedule.MAX_DELAY.toMillis();

	/** Wait in partition 1; each further partition waits four times as long. */
	private static final long STEP_MILLIS = 10_000;

	/** A record leaves a partition at least this long before it is due. */
	private static final long SPARE_MILLIS = 2_000;

	/** A record that is due within this time goes to the side topic. */
	private static final long NEAR_MILLIS = STEP_MILLIS + SPARE_MILLIS;

	private Schedule() {
	}

	/** Whether a record names a time, even one that is over or unreadable. */
	public static boolean hasHeader(ConsumerRecord<?, ?> record) {
		return LenientHeaders.last(record.headers(), QueueSchedule.HEADER) != null;
	}

	/**
	 * Time until a record is due.
	 * @return the milliseconds; 0 or less if it is due, or has no valid schedule
	 */
	public static long millisUntilDue(ConsumerRecord<?, ?> record, TimeSource time) {
		long due = dueMillis(record, time);
		return (due > 0) ? due - time.now().toEpochMilli() : 0;
	}

	/**
	 * Time at which a record is due, by the clock of this host.
	 * @return milliseconds since 1970; 0 if the record has no valid schedule
	 */
	public static long dueMillis(ConsumerRecord<?, ?> record, TimeSource time) {
		return dueMillis(record.headers(), time);
	}

	/** The due time of a record with these headers. */
	public static long dueMillis(Headers headers, TimeSource time) {
		Header header = LenientHeaders.last(headers, QueueSchedule.HEADER);
		if (header == null) {
			return 0;
		}
		try {
			long due = Math.max(0, DueTime.read(header.value()));
			if (due > 0 && headers.lastHeader(RetryState.HEADER) != null) {
				// The due time of a retry is stored by the brokers' clock, so that a
				// wrong host clock does not change the delay. Convert it to this host's
				// clock.
				due += time.skew().toMillis();
			}
			return (due - time.now().toEpochMilli() <= MAX_DELAY_MILLIS) ? due : 0;
		}
		catch (ConversionException ex) {
			// The record runs at once, and check() then fails its attempt.
			return 0;
		}
	}

	/**
	 * The time for which the producer has scheduled the original of a copy, even if the
	 * queue has since added the due time of a retry.
	 * @return milliseconds since 1970; 0 if the original had no valid schedule
	 */
	public static long originalDueMillis(ConsumerRecord<?, ?> copy, TimeSource time) {
		return dueMillis(new RecordHeaders(RetryState.withoutDueTime(copy)).remove(RetryState.HEADER), time);
	}

	/**
	 * Checks a header of a record that is about to run.
	 * @param retriedNanos time since the record's first attempt. A time that was too far
	 * ahead then stays invalid, or a retry would run the record weeks early
	 * @throws ConversionException if it is the schedule header, and is not valid
	 */
	public static void check(Header header, QueueContext attempt, long retriedNanos) {
		// A record that is due in more than 30 days runs at once, in order to be
		// rejected here. Comparing with half of that limit allows for clock differences.
		if (LenientHeaders.isNamed(header.key(), QueueSchedule.HEADER) && DueTime
			.read(header.value()) > attempt.deadline().minusNanos(retriedNanos).toEpochMilli() + MAX_DELAY_MILLIS / 2) {
			throw DueTime.invalid(header.value(), "at most 30 days ahead", null);
		}
	}

	/** Time that each record waits in a partition of a schedule topic. */
	public static Duration waitTimeOf(int partition) {
		int step = partition % PARTITIONS;
		return (step == 0) ? Duration.ZERO : Duration.ofMillis(STEP_MILLIS << (2 * (step - 1)));
	}

	/**
	 * Spreads records with the same wait over a topic with more partitions.
	 * @param partition one of the first {@link #PARTITIONS} partitions
	 * @param source number of the record's source partition
	 * @param partitions number of partitions of the topic
	 * @return a partition with the same wait
	 */
	public static int spread(int partition, int source, int partitions) {
		return partition + PARTITIONS * Math.floorMod(source, Math.max(1, partitions / PARTITIONS));
	}

	/**
	 * Partition of a schedule topic in which a record waits next.
	 * @param millis time until it is due
	 * @return one of the first {@link #PARTITIONS} partitions
	 */
	public static int partition(long millis) {
		int partition = PARTITIONS - 1;
		while (partition > 0 && waitTimeOf(partition).toMillis() + SPARE_MILLIS > millis) {
			partition--;
		}
		return partition;
	}

	/**
	 * Whether a record is due late enough to wait in the schedule topic. Otherwise it
	 * goes to the side topic.
	 * @param millis time until the record is due
	 */
	public static boolean isFar(long millis) {
		return millis >= NEAR_MILLIS;
	}

}
