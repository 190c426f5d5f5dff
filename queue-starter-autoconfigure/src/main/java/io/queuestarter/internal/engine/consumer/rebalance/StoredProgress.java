package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.EndMark;

/**
 * Finds out how far partitions have been processed, from their commits and from the
 * memory of this instance. <em>Consumer thread only.</em>
 *
 * @param consumer asks for the ends of the logs
 * @param recreatedTopics knows whether a commit belongs to its topic
 * @param reset where a partition starts whose commit lies beyond its end
 */
record StoredProgress(ConsumerHost queue, Consumer<?, ?> consumer, Intake intake,
		RecreatedTopicDetector recreatedTopics, OffsetReset reset) {

	private static final Logger LOGGER = LoggerFactory.getLogger(StoredProgress.class);

	/**
	 * Determines the progress of partitions. If the broker still holds the last commit of
	 * this instance, the progress comes from its memory, otherwise from the commit
	 * metadata. Settled offsets beyond the end of the log are ignored, since new records
	 * will get these offsets.
	 * @throws KafkaException without a response
	 */
	Map<TopicPartition, Progress> read(Map<TopicPartition, OffsetAndMetadata> committed, Duration leaderTimeout) {
		Set<TopicPartition> copied = this.recreatedTopics.findCopiedCommits(committed);
		forgetProgressOfOtherTopics(committed);
		Map<TopicPartition, Progress> progress = new HashMap<>();
		Set<TopicPartition> needingLogEnd = new HashSet<>();
		Set<TopicPartition> mayStartAtEnd = new HashSet<>();
		committed.forEach((partition, offset) -> {
			Progress stored = (offset != null) ? read(partition, offset, copied.contains(partition)) : Progress.UNKNOWN;
			progress.put(partition, stored);
			if (offset != null && !copied.contains(partition) && mayStartAtEnd(partition, offset)) {
				mayStartAtEnd.add(partition);
			}
			if (!stored.above().settled().isEmpty() || stored.above().hasBacklogs()
					|| mayStartAtEnd.contains(partition)) {
				needingLogEnd.add(partition);
			}
		});
		Map<TopicPartition, Long> ends = needingLogEnd.isEmpty() ? Map.of()
				: this.consumer.endOffsets(needingLogEnd, leaderTimeout);
		ends.forEach((partition, end) -> progress.computeIfPresent(partition, (key, stored) -> {
			if (end < stored.watermark() && mayStartAtEnd.contains(partition)) {
				LOGGER.warn(
						"The commit {} of '{}' lies beyond the end of its log. Queue '{}' continues at that end, {}, because auto.offset.reset is 'latest'; earlier records do not run",
						stored.watermark(), partition, this.queue.id(), end);
				return stored.below(end);
			}
			AckedSet known = stored.above().below(Math.max(end, stored.watermark()));
			if (!known.settled().equals(stored.above().settled())) {
				LOGGER.warn(
						"Commit metadata of '{}' lists offsets beyond the log end {}; their records will be processed",
						partition, end);
			}
			return new Progress(stored.watermark(), known, stored.leaderEpoch(), stored.mark());
		}));
		return progress;
	}

	/**
	 * The ends of the logs in which the last owner may have run records after its last
	 * commit, if the queue needs them. Records do not run from a schedule topic.
	 * @throws KafkaException without a response
	 */
	Map<TopicPartition, Long> possiblyRunEnds(Map<TopicPartition, Progress> progress, Duration leaderTimeout) {
		Set<TopicPartition> inDoubt = new HashSet<>();
		if (this.queue.tracksEarlierRuns()) {
			progress.forEach((partition, stored) -> {
				if (stored.watermark() >= 0 && !(stored.mark() instanceof EndMark)
						&& !this.queue.sideTopics().isScheduleTopic(partition.topic())) {
					inDoubt.add(partition);
				}
			});
		}
		return inDoubt.isEmpty() ? Map.of() : this.consumer.endOffsets(inDoubt, leaderTimeout);
	}

	/**
	 * After a failover, a mirror may hold the last commit of this instance, but other
	 * records above it. So before the memory lets any record be skipped, the broker must
	 * confirm the topic.
	 */
	private void forgetProgressOfOtherTopics(Map<TopicPartition, OffsetAndMetadata> committed) {
		Set<TopicPartition> skipping = new HashSet<>();
		committed.forEach((partition, offset) -> {
			Progress known = (offset != null) ? recall(partition, offset) : null;
			if (known != null && !known.above().settled().isEmpty()) {
				skipping.add(partition);
			}
		});
		this.recreatedTopics.identify(skipping);
		skipping.forEach((partition) -> this.queue.shared()
			.memory()
			.forgetUnlessFrom(partition, this.recreatedTopics.shortIdOf(partition)));
	}

	private @Nullable Progress recall(TopicPartition partition, OffsetAndMetadata committed) {
		return this.queue.shared().memory().recall(partition, committed, this.recreatedTopics.incarnationOf(partition));
	}

	/**
	 * Whether the partition continues at the end of its log if the commit lies beyond
	 * that end. That needs {@code auto.offset.reset=latest}, and never applies to a
	 * recreated, side or schedule topic, whose records must all run. A commit with a
	 * leader epoch is left to Kafka's client, which finds the point of a truncation
	 * itself.
	 */
	private boolean mayStartAtEnd(TopicPartition partition, OffsetAndMetadata commit) {
		return this.reset.isLatest() && commit.leaderEpoch().isEmpty()
				&& this.recreatedTopics.incarnationOf(partition) == 0
				&& this.queue.sideTopics().role(partition.topic()).allowsSkipping();
	}

	private Progress read(TopicPartition partition, OffsetAndMetadata committed, boolean isCopied) {
		if (isCopied) {
			LOGGER.warn("Commit metadata of '{}' was copied from another topic, as MirrorMaker does, and is ignored; "
					+ "all records from offset {} on are processed", partition, committed.offset());
			return new Progress(committed.offset(), AckedSet.EMPTY, -1);
		}
		Progress known = recall(partition, committed);
		if (known != null && mayTrustMemory(partition)) {
			return known;
		}
		Optional<AckedSetText> text = AckedSetText.read(committed.offset(), committed.metadata());
		if (text.isEmpty() && !AckedSetText.isIdleMark(committed.metadata())) {
			LOGGER.warn("Commit metadata of '{}' at {} ({} characters) was not written by a queue of this version and "
					+ "is ignored", partition, committed.offset(), committed.metadata().length());
		}
		return new Progress(committed.offset(), text.map(AckedSetText::set).orElse(AckedSet.EMPTY),
				committed.leaderEpoch().orElse(-1),
				(known != null) ? known.mark() : text.map(AckedSetText::mark).orElse(CrashMark.NONE));
	}

	/**
	 * Another owner may have run old records again, and left no commit. So an ordered
	 * queue repeats all that it could not commit, or an old record of a key would stay
	 * the last.
	 */
	private boolean mayTrustMemory(TopicPartition partition) {
		return !this.intake.strategies().keepsOrder(this.queue.sideTopics().role(partition.topic()));
	}

	/**
	 * The remembered progress of a partition that this instance lost before its first
	 * commit. The topic id is checked, because a recreated topic or a topic of another
	 * cluster has no commit either.
	 */
	Progress recallUncommitted(TopicPartition partition) {
		PartitionMemory.Uncommitted known = this.queue.shared().memory().takeUncommitted(partition);
		// If old records are skipped, only the memory knows where the partition began.
		return (known != null && (mayTrustMemory(partition) || this.reset.skipsOldRecords())
				&& this.recreatedTopics.isSameTopic(partition, known.topicId(), known.incarnation())) ? known.progress()
						: Progress.UNKNOWN;
	}

}
