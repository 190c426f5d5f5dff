package io.queuestarter.internal.engine.consumer.commit;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;

/**
 * Schedules the commits of one consumer. <em>Consumer thread only.</em>
 * <p>
 * At most one commit is in flight. If it fails or its outcome is unknown, the next one
 * follows after the commit interval or 100 milliseconds, whichever is shorter.
 */
public final class CommitSchedule {

	/**
	 * Time from the start of a failed commit to the next commit, unless the commit
	 * interval is shorter.
	 */
	private static final long RETRY_NANOS = 100_000_000;

	private final long intervalNanos;

	private Map<OwnedPartition, OffsetAndMetadata> inFlight = Map.of();

	private boolean isRetry;

	private boolean isUrgent;

	/** A shorter interval that the search for a crashing record has requested. */
	private long intervalCapNanos = Long.MAX_VALUE;

	private long lastNanos;

	/** No commit starts before this time. */
	private long earliestNanos;

	private int failures;

	private @Nullable Instant failingSince;

	CommitSchedule(long intervalNanos, long nowNanos) {
		this.intervalNanos = intervalNanos;
		this.lastNanos = nowNanos;
		this.earliestNanos = nowNanos;
	}

	/**
	 * The offsets to commit: those that the broker is not known to hold, or whose renewal
	 * is due.
	 */
	public static Map<OwnedPartition, OffsetAndMetadata> changes(Collection<OwnedPartition> partitions) {
		Map<OwnedPartition, OffsetAndMetadata> changes = new LinkedHashMap<>();
		for (OwnedPartition partition : partitions) {
			OffsetAndMetadata change = partition.offsetToCommit();
			if (change != null) {
				changes.put(partition, change);
			}
		}
		return changes;
	}

	/**
	 * Converts to the type of Kafka's consumer, and marks each partition's commit as
	 * sent.
	 */
	public static Map<TopicPartition, OffsetAndMetadata> toSend(Map<OwnedPartition, OffsetAndMetadata> changes) {
		Map<TopicPartition, OffsetAndMetadata> commit = new HashMap<>();
		changes.forEach((partition, offset) -> {
			partition.sent(offset);
			commit.put(partition.id(), offset);
		});
		return commit;
	}

	/**
	 * Time until the next commit: zero or less if it is due, and {@link Long#MAX_VALUE}
	 * while a commit is in flight.
	 */
	public long nanosUntilDue(long nowNanos) {
		if (isInFlight()) {
			return Long.MAX_VALUE;
		}
		long pause = this.isUrgent ? 0
				: Math.min(this.intervalNanos, this.isRetry ? RETRY_NANOS : this.intervalCapNanos);
		return Math.max(this.lastNanos + pause - nowNanos, this.earliestNanos - nowNanos);
	}

	/** Time until the commit interval ends, or {@link Long#MAX_VALUE} if it has ended. */
	public long nanosLeftOfInterval(long nowNanos) {
		long left = this.lastNanos + this.intervalNanos - nowNanos;
		return (left > 0) ? left : Long.MAX_VALUE;
	}

	/** Makes the next commit due at once. */
	public void hurry() {
		this.isUrgent = true;
	}

	/** Delays a commit that is due. */
	void postponeUntil(long nanos) {
		this.earliestNanos = nanos;
	}

	/**
	 * Caps the commit interval until the next call. The cap does not apply after a failed
	 * commit.
	 */
	public void capInterval(long nanos) {
		this.intervalCapNanos = nanos;
	}

	public boolean isInFlight() {
		return !this.inFlight.isEmpty();
	}

	/** A commit starts. Without changes, nothing is sent. */
	void begin(long nowNanos, Map<OwnedPartition, OffsetAndMetadata> changes) {
		this.lastNanos = nowNanos;
		this.isRetry = false;
		this.isUrgent = false;
		this.inFlight = changes;
	}

	void succeeded() {
		this.inFlight.forEach(OwnedPartition::acknowledged);
		this.inFlight = Map.of();
		this.failures = 0;
		this.failingSince = null;
	}

	/** The commit failed or its outcome is unknown. */
	void failed(Instant now) {
		if (this.failures == 0) {
			this.failingSince = now;
		}
		this.inFlight = Map.of();
		this.isRetry = true;
		this.failures++;
	}

	/** Commits that failed since the last success. */
	int failures() {
		return this.failures;
	}

	/** Time of the first failure since the last success, or null. */
	public @Nullable Instant failingSince() {
		return this.failingSince;
	}

}
