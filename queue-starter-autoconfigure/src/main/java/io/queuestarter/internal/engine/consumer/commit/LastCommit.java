package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.host.MetadataLimit;

/**
 * Commits partitions before they are revoked or the consumer leaves, within a time limit.
 * <em>Consumer thread only.</em>
 */
/*
 * A wakeup is meant for a poll. If it hits the commit, it is raised again after a commit
 * inside a poll, and dropped if the consumer is leaving. With the consumer protocol, one
 * wakeup may throw twice. During a rebalance the classic client refuses to commit, even
 * if a cooperative assignor left the member its partitions. Only polls complete the
 * rebalance, so a leaving consumer polls until the commit is accepted. Such a poll may
 * revoke partitions, which is the last chance to commit them, or lose them.
 */
public final class LastCommit {

	private static final Logger LOGGER = LoggerFactory.getLogger(LastCommit.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

	private static final int ATTEMPTS_WITHIN_POLL = 3;

	private final String queue;

	private final Consumer<?, ?> consumer;

	private final MetadataLimit limit;

	private final TimeSource time;

	/** Whether a regular, asynchronous commit has no answer yet. */
	private final BooleanSupplier isCommitInFlight;

	/** The offsets that a leaving consumer has yet to commit. */
	private final Map<TopicPartition, OffsetAndMetadata> pendingOffsets = new HashMap<>();

	private int failures;

	public LastCommit(String queue, Consumer<?, ?> consumer, MetadataLimit limit, TimeSource time,
			BooleanSupplier isCommitInFlight) {
		this.queue = queue;
		this.consumer = consumer;
		this.limit = limit;
		this.time = time;
		this.isCommitInFlight = isCommitInFlight;
	}

	/** Commits outside of a poll, before the consumer leaves its group. */
	public void beforeLeaving(Map<TopicPartition, OffsetAndMetadata> offsets) {
		this.pendingOffsets.putAll(offsets);
		commit(this.pendingOffsets, true);
		this.pendingOffsets.clear();
	}

	/** Commits inside a poll, before the partitions move to another member. */
	public void beforeRevocation(Map<TopicPartition, OffsetAndMetadata> offsets) {
		if (commit(offsets, false)) {
			this.consumer.wakeup();
		}
	}

	/**
	 * Commits partitions that are revoked while the commit before leaving is still
	 * pending.
	 */
	public void revoked(Collection<TopicPartition> partitions) {
		Map<TopicPartition, OffsetAndMetadata> revoked = new HashMap<>(this.pendingOffsets);
		revoked.keySet().retainAll(partitions);
		commit(revoked, false);
		lost(partitions);
	}

	/**
	 * Removes partitions from the pending commit, because another member may already own
	 * them.
	 */
	public void lost(Collection<TopicPartition> partitions) {
		this.pendingOffsets.keySet().removeAll(partitions);
	}

	/** Returns whether a wakeup was caught. */
	private boolean commit(Map<TopicPartition, OffsetAndMetadata> offsets, boolean leaving) {
		long start = this.time.nanoTime();
		boolean woken = false;
		int attempts = 0;
		while (!offsets.isEmpty()) {
			try {
				this.limit.commitSync(this.consumer, offsets, TIMEOUT);
				repeatWhileOlderCommitIsOpen(offsets, start);
				return woken;
			}
			catch (WakeupException ex) {
				woken = true;
			}
			catch (RetriableException | RebalanceInProgressException ex) {
				attempts++;
				if (hasTimedOut(start) || (!leaving && attempts == ATTEMPTS_WITHIN_POLL)) {
					failed(offsets, ex);
					return woken;
				}
				if (leaving && ex instanceof RebalanceInProgressException) {
					poll();
				}
			}
			catch (KafkaException ex) {
				failed(offsets, ex);
				return woken;
			}
		}
		return woken;
	}

	/**
	 * A synchronous commit normally brings the answers to all earlier ones. If one is
	 * still open, Kafka's classic client has held it back while it looked for the
	 * coordinator, and will send it late. The last commit is therefore repeated until it
	 * has been sent after that answer.
	 */
	private void repeatWhileOlderCommitIsOpen(Map<TopicPartition, OffsetAndMetadata> offsets, long startNanos) {
		boolean isOpen = this.isCommitInFlight.getAsBoolean();
		while (isOpen && !hasTimedOut(startNanos)) {
			this.time.sleep(POLL_TIMEOUT);
			isOpen = this.isCommitInFlight.getAsBoolean();
			this.limit.commitSync(this.consumer, offsets, TIMEOUT);
		}
		if (isOpen) {
			LOGGER.warn(
					"An older commit of queue '{}' may overwrite its final one; records settled in between would then run again: {}",
					this.queue, offsets.keySet());
		}
	}

	private boolean hasTimedOut(long startNanos) {
		return this.time.nanoTime() - startNanos > TIMEOUT.toNanos();
	}

	/** Number of commits that have failed so far. */
	public int failures() {
		return this.failures;
	}

	private void failed(Map<TopicPartition, OffsetAndMetadata> offsets, KafkaException error) {
		this.failures++;
		LOGGER.warn("Final commit of queue '{}' failed; records settled since the previous commit run again: {}",
				this.queue, offsets.keySet(), error);
	}

	/**
	 * Continues the rebalance. Records of new partitions are left to their next owner.
	 */
	private void poll() {
		try {
			this.consumer.pause(this.consumer.assignment());
			this.consumer.poll(POLL_TIMEOUT);
		}
		catch (KafkaException ex) {
			LOGGER.debug("Poll of queue '{}' failed while it leaves its group; it leaves anyway", this.queue, ex);
		}
	}

}
