package io.queuestarter.internal.engine.delivery.range;

import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the records of a queue that Kafka has deleted before they ran. Nobody
 * can look at deleted offsets, so a count is a range: some records are <em>sure</em> to
 * be lost, and further ones are <em>in doubt</em>. <em>Thread-safe.</em>
 */
public final class LostRecords {

	private static final Logger LOGGER = LoggerFactory.getLogger(LostRecords.class);

	/** So long may a doubt last before it raises the meter, on which alerts depend. */
	private static final long DOUBT_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final String queue;

	@GuardedBy("this")
	private long total;

	@GuardedBy("this")
	private long sure;

	@GuardedBy("this")
	private long inDoubt;

	/** The doubt about backlogs since the meter last rose for one. */
	@GuardedBy("this")
	private long unreported;

	@GuardedBy("this")
	private long reportedNanos;

	/** The records that the meter has counted while they were in doubt. */
	@GuardedBy("this")
	private long advance;

	public LostRecords(String queue) {
		this.queue = queue;
	}

	/**
	 * Counts offsets that were never fetched. Some may have held transaction markers, or
	 * nothing.
	 */
	public void unread(TopicPartition partition, long offsets, long from, long to) {
		synchronized (this) {
			this.total += offsets;
			this.inDoubt += offsets;
		}
		LOGGER.warn("Up to {} records of '{}' were lost to retention: queue '{}' had not yet fetched offsets {} to {}",
				offsets, partition, this.queue, from, to - 1);
	}

	/**
	 * Counts records whose content was dropped from memory.
	 * @param isCompacted whether later records with their keys have replaced them
	 */
	public void dropped(TopicPartition partition, long records, boolean isCompacted) {
		synchronized (this) {
			this.total += records;
			this.sure += isCompacted ? 0 : records;
		}
		LOGGER.warn("{} records of '{}' were lost to {} while they waited in queue '{}'", records, partition,
				isCompacted ? "compaction" : "retention", this.queue);
	}

	/** Counts records of backlogs that waited in the log. */
	public void inBacklogs(TopicPartition partition, Count count, long logStart) {
		add(count);
		long most = count.sure() + Math.max(0, count.inDoubt());
		if (most > 0) {
			LOGGER.warn("{} records of '{}' were lost to retention: backlogs of queue '{}' waited before offset {}",
					(most > count.sure()) ? count.sure() + " to " + most : most, partition, this.queue, logStart);
		}
	}

	/** Ends the doubt about a backlog, whose remaining records have all been read. */
	public void recounted(TopicPartition partition, long missing, long doubted) {
		add(new Count(missing, -doubted));
		LOGGER.warn("Queue '{}' has read the rest of a backlog of '{}': {} of the {} records in doubt were lost",
				this.queue, partition, missing, doubted);
	}

	private synchronized void add(Count count) {
		long counted = Math.min(this.advance, count.sure());
		this.advance -= counted;
		this.total += count.sure() - counted;
		this.sure += count.sure();
		this.inDoubt += count.inDoubt();
		this.unreported = (count.sure() > 0) ? 0 : Math.max(0, this.unreported + count.inDoubt());
	}

	/**
	 * Counts one record in advance if a doubt lasts, because a backlog that is held may
	 * not be read for days. Call it every second.
	 */
	public synchronized void reportLastingDoubt(long nowNanos) {
		if (this.unreported == 0) {
			this.reportedNanos = nowNanos;
		}
		else if (nowNanos - this.reportedNanos >= DOUBT_NANOS) {
			this.unreported = 0;
			this.advance++;
			this.total++;
		}
	}

	/**
	 * The value of the meter, which never falls. It includes the offsets that were never
	 * fetched, and the dropped records that compaction has removed.
	 */
	public synchronized long total() {
		return this.total;
	}

	/** What retention has deleted. */
	public synchronized Count expired() {
		return new Count(this.sure, this.inDoubt);
	}

	/**
	 * A number of lost records, or a change of it.
	 *
	 * @param sure the lowest possible number
	 * @param inDoubt the further records that may be lost
	 */
	public record Count(long sure, long inDoubt) {

		/** No loss. */
		public static final Count NONE = new Count(0, 0);

		public Count plus(Count other) {
			return new Count(this.sure + other.sure, this.inDoubt + other.inDoubt);
		}

	}

}
