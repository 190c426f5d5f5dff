package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The conditions of an operator's search for records in the topics of a queue. All
 * conditions must hold.
 *
 * @param content conditions on key, headers and payload
 * @param id the id of a record as its handler sees it, or its first position such as
 * {@code trips-0@1042}; or {@code null}
 * @param isScheduled whether to find only records that are not due
 * @param isRetrying whether to find only records that wait for another attempt
 */
public record Query(LetterFilter content, @Nullable String id, boolean isScheduled, boolean isRetrying) {

	private static final Pattern POSITION = Pattern.compile("[a-zA-Z0-9._-]{1,249}-[0-9]{1,9}@[0-9]{1,18}");

	private static final Pattern IDENTITY = Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

	public Query {
		if (id != null && !POSITION.matcher(id).matches() && !IDENTITY.matcher(id).matches()) {
			throw new InvalidParameterException("record", id,
					List.of("the id from QueueContext.id()", "a position such as trips-0@1042"));
		}
	}

	/**
	 * Whether the query has the UUID that handlers see, instead of a position or no id.
	 */
	public boolean hasIdentity() {
		return this.id != null && this.id.indexOf('@') < 0;
	}

	/**
	 * Whether the query finds only waiting records, so that no settled record can match.
	 */
	boolean isForWaiting() {
		return this.isScheduled || this.isRetrying;
	}

	/** The part of a source partition that can hold a match. */
	LogSpan narrow(TopicPartition partition, LogSpan log) {
		if (this.id == null || hasIdentity()) {
			return log;
		}
		long offset = Long.parseLong(this.id.substring(this.id.indexOf('@') + 1));
		boolean isHere = partition.equals(Command.partitionOf(this.id)) && log.contains(offset);
		return isHere ? new LogSpan(offset, offset + 1) : new LogSpan(log.end(), log.end());
	}

	/**
	 * Whether a record from any of the queue's topics matches. The caller checks {@code
	 * isRetrying}, which depends on the record's status.
	 */
	boolean matches(DeadLetter record, TopicRole role, Queue queue) {
		return this.content.matches(record) && (!this.isScheduled || isNotDue(role.original(record.record()), queue))
				&& (this.id == null || this.id.equalsIgnoreCase(hasIdentity() ? Hit.idOf(record.record(), role, queue)
						: Origin.positionOf(role.original(record.record()))));
	}

	private static boolean isNotDue(ConsumerRecord<?, ?> original, Queue queue) {
		Duration delay = queue.settings().properties().delay();
		return Schedule.millisUntilDue(original, queue.time()) > 0 || (!delay.isZero()
				&& Instant.ofEpochMilli(original.timestamp()).plus(delay).isAfter(queue.time().now()));
	}

	/** A hash that ties a cursor to its query. It is equal on all instances. */
	int fingerprint() {
		return Objects.hash(this.content.toString(), this.id, this.isScheduled) + (this.isRetrying ? 1 : 0);
	}

}
