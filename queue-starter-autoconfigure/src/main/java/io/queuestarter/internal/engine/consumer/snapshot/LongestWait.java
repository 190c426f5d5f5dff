package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;

/**
 * Finds the longest time for which a record has been due without running. A record is due
 * from the timestamp of its original plus the queue's delay, or from the end of its
 * schedule or retry delay if that is later. So a move to the side topic does not restart
 * its wait, but a merge does. All times are milliseconds on the brokers' clock. <em>Not
 * thread-safe.</em>
 */
public final class LongestWait {

	private final RecordAge age;

	private final long nowNanos;

	private final long now;

	private long oldest;

	private LongestWait(RecordAge age) {
		this.age = age;
		this.nowNanos = age.time().nanoTime();
		this.now = age.time().brokerNow().toEpochMilli();
		this.oldest = this.now;
	}

	/** It is slow, because it visits each polled record. */
	public static Duration of(List<OpenRecords> partitions, List<PartitionView> views, RecordAge age) {
		LongestWait wait = new LongestWait(age);
		partitions.forEach(wait::addPolled);
		views.forEach(wait::addUnread);
		return Duration.ofMillis(wait.now - wait.oldest);
	}

	private void addPolled(OpenRecords partition) {
		Map<Object, Delivery> newestOfBacklog = new HashMap<>();
		partition.forEach((delivery) -> {
			// Asking for the reason takes a lock.
			if ((delivery.polled().sourceTimestamp() < this.oldest || delivery.order().predecessors() != null)
					&& waits(delivery)) {
				add(dueTime(delivery));
			}
			if (delivery.isInBacklog()) {
				newestOfBacklog.put(backlogOf(delivery), delivery);
			}
		});
		// The records that a backlog has left in the log follow its newest in memory.
		// That one stands for them, even if it runs or waits for its retry.
		for (BacklogStrategy.Backlog backlog : partition.backlogs()) {
			Delivery first = (backlog.shownInLog() > 0) ? backlog.first() : null;
			if (first != null) {
				add(firstDueTime(newestOfBacklog.getOrDefault(backlogOf(first), first)));
			}
		}
		TopicRole role = partition.role();
		for (ConsumerRecord<byte[], byte[]> next : partition.pending()) {
			Origin original = (role.history(next).merges() == 0) ? role.copiedFrom(next) : null;
			add(dueTime((original != null) ? original.timestamp() : next.timestamp(), next));
		}
	}

	/**
	 * If the record at the watermark is not in memory, its timestamp is unknown. It has
	 * waited at least since the watermark has stopped at it.
	 */
	private void addUnread(PartitionView view) {
		if (view.head() == null && view.unfinished() > view.early() && view.delayedUntil() == null) {
			add(view.unmovedSince().minus(this.age.time().skew()).plus(this.age.delay()).toEpochMilli());
		}
	}

	private void add(long due) {
		this.oldest = Math.min(this.oldest, due);
	}

	private static boolean waits(Delivery delivery) {
		return switch (delivery.waitsFor()) {
			case null -> false;
			case RETRY, RETRY_AFTER, SCHEDULE, ZONE, MOVE, DEAD_LETTER, RESULT, HANDOVER, CONNECTION -> false;
			// The end of its retry delay is no longer known.
			case FETCH -> !delivery.hasFailed();
			case SLOT, KEY, CALL, RATE, TENANT, OUTAGE, PAUSE, FOREIGN_LANE, SUSPECT, INBOX, UNREADABLE, UNKNOWN ->
				true;
		};
	}

	private static Object backlogOf(Delivery delivery) {
		BacklogStrategy.Backlog party = delivery.range().backlogs().partyOf(delivery);
		return (party != null) ? party.digest() : Objects.requireNonNullElse(delivery.polled().orderKey(), "");
	}

	private long dueTime(Delivery delivery) {
		long due = firstDueTime(delivery);
		Predecessors superseded = delivery.order().predecessors();
		// Otherwise a key that keeps changing would never seem to wait.
		due = (superseded != null) ? Math.min(due, millisOf(superseded.sinceNanos())) : due;
		long ready = delivery.waits().readyNanos();
		return (ready != delivery.polled().admittedNanos()) ? Math.max(due, millisOf(ready)) : due;
	}

	private long firstDueTime(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (record == null && (delivery.polled().hadSchedule() || delivery.isEnded())) {
			// Its due time has left the memory with its headers.
			return millisOf(delivery.waits().readyNanos());
		}
		long sent = (delivery.polled().history().merges() > 0) ? delivery.polled().timestamp()
				: delivery.polled().sourceTimestamp();
		// A timestamp may be missing, or come from a clock that is ahead.
		long polled = millisOf(delivery.polled().admittedNanos());
		return dueTime((sent > 0) ? Math.min(sent, polled) : polled, record);
	}

	private long dueTime(long sent, @Nullable ConsumerRecord<byte[], byte[]> record) {
		long scheduled = (record != null && this.age.followsSchedules()) ? Schedule.dueMillis(record, this.age.time())
				: 0;
		return (sent > 0 && sent < this.now)
				? Math.max(sent + this.age.delay().toMillis(), scheduled - this.age.time().skew().toMillis())
				: this.now;
	}

	private long millisOf(long nanos) {
		return this.now - TimeUnit.NANOSECONDS.toMillis(this.nowNanos - nanos);
	}

}
