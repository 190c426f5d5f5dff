package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * The length of commit metadata that the brokers allow, for all consumers of a queue.
 * Reading {@code offset.metadata.max.bytes} needs a permission for the cluster. So the
 * limit is found with <em>probes</em>: true commits whose text is filled or cut to a
 * length. That takes one probe with Kafka's default, and up to 14 otherwise.
 * <em>Thread-safe.</em>
 */
public final class MetadataLimit {

	private static final Logger LOGGER = LoggerFactory.getLogger(MetadataLimit.class);

	/** Volatile; written under the lock. */
	private volatile int length = AckedSetCodec.MAX_LENGTH;

	/** Volatile; written under the lock. */
	private volatile boolean isKnown;

	/** The limit, or an upper bound while it is unknown. */
	public int length() {
		return this.length;
	}

	public boolean isKnown() {
		return this.isKnown;
	}

	/** Notes that the broker has found at least one of these commits too large. */
	public synchronized void refused(Collection<OffsetAndMetadata> commits) {
		int longest = commits.stream().mapToInt((commit) -> commit.metadata().length()).max().orElseThrow();
		if (longest <= this.length) {
			this.length = Math.max(0, longest - 1);
			this.isKnown = false;
		}
	}

	/**
	 * Finds the limit. The caller must commit again afterwards, because the broker holds
	 * a probe.
	 * @param commit the current commit of a partition
	 * @param sender commits a probe for that partition, and waits for the answer. Any
	 * failure but a refusal of the length ends the search, and is thrown.
	 */
	public void find(OffsetAndMetadata commit, java.util.function.Consumer<OffsetAndMetadata> sender) {
		int own = commit.metadata().length();
		int accepted = 0;
		int low = 0;
		int trial = this.length;
		while (low < this.length) {
			// The codec would write nothing within the length of a very short text.
			OffsetAndMetadata probe = (trial == own) ? commit : resized(commit, trial, true);
			try {
				sender.accept(probe);
				low = trial;
				accepted = Math.max(accepted, probe.metadata().length());
			}
			catch (OffsetMetadataTooLarge ex) {
				refused(List.of(probe));
			}
			// The commit's own length comes early, so that no probe is cut without need.
			trial = (low < own && own <= this.length) ? own : (low + this.length + 1) / 2;
		}
		found((low == AckedSetCodec.MAX_LENGTH) ? low : accepted);
	}

	private synchronized void found(int limit) {
		if (!this.isKnown && limit < AckedSetCodec.MAX_LENGTH) {
			LOGGER.info("The brokers allow {} instead of {} characters of commit metadata, so windows are smaller",
					limit, AckedSetCodec.MAX_LENGTH);
		}
		this.length = Math.min(this.length, limit);
		this.isKnown = true;
	}

	/** Commits and waits. Of a text that is too long, the broker gets as much as fits. */
	public void commitSync(Consumer<?, ?> consumer, Map<TopicPartition, OffsetAndMetadata> commits, Duration timeout) {
		Map<TopicPartition, OffsetAndMetadata> sent = fitted(commits);
		try {
			consumer.commitSync(sent, timeout);
		}
		catch (OffsetMetadataTooLarge ex) {
			refused(sent.values());
			Map.Entry<TopicPartition, OffsetAndMetadata> longest = Collections.max(commits.entrySet(),
					Comparator.comparingInt((commit) -> commit.getValue().metadata().length()));
			find(longest.getValue(), (probe) -> consumer.commitSync(Map.of(longest.getKey(), probe), timeout));
			consumer.commitSync(fitted(commits), timeout);
		}
	}

	private Map<TopicPartition, OffsetAndMetadata> fitted(Map<TopicPartition, OffsetAndMetadata> commits) {
		int limit = this.length;
		Map<TopicPartition, OffsetAndMetadata> fitted = new HashMap<>(commits);
		fitted
			.replaceAll((id, commit) -> (commit.metadata().length() > limit) ? resized(commit, limit, false) : commit);
		return fitted;
	}

	private static OffsetAndMetadata resized(OffsetAndMetadata commit, int length, boolean fills) {
		AckedSetCodec codec = new AckedSetCodec();
		codec.limitTo(length);
		return new OffsetAndMetadata(commit.offset(), commit.leaderEpoch(),
				codec.resize(commit.offset(), commit.metadata(), fills));
	}

}
