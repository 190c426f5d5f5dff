package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.SkippedCopies;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;

/**
 * Skips the old copies in side and schedule topics when their source topic skips its old
 * records, under an explicit {@code auto.offset.reset} of {@code latest} or
 * {@code by_duration}. Otherwise old records would be skipped in the source, but would
 * run from these topics. With any other start, it skips only the finished copies in
 * schedule topics, which outlive their originals by a month. <em>Consumer thread
 * only.</em>
 */
/*
 * Copies are skipped only while the group has no commit for their source. A copy that
 * another member has just written must never be skipped. So no record of such a source is
 * admitted before its first commit is stored.
 */
final class SideTopicReset {

	private static final Logger LOGGER = LoggerFactory.getLogger(SideTopicReset.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	/** Source partitions that have started without a commit, until they have one. */
	private final Set<TopicPartition> uncommitted = new HashSet<>();

	SideTopicReset(ConsumerHost queue, Consumer<?, ?> consumer) {
		this.queue = queue;
		this.consumer = consumer;
	}

	/**
	 * Skips the old copies, if the group has no commit of their source. Waits for the
	 * broker.
	 * @param partitions source partitions without a commit
	 * @param fromBeginning partitions that are new; no copy of their topics may be
	 * skipped
	 */
	void started(List<TopicPartition> partitions, Set<TopicPartition> fromBeginning) {
		this.uncommitted.addAll(partitions);
		Set<String> sources = partitions.stream()
			.map(TopicPartition::topic)
			.collect(Collectors.toCollection(TreeSet::new));
		fromBeginning.forEach((partition) -> sources.remove(partition.topic()));
		if (sources.isEmpty()) {
			return;
		}
		try {
			// Resolves the lazy seek to the end now, so that records which arrive during
			// the search for copies still run.
			partitions.forEach((partition) -> this.consumer.position(partition, TIMEOUT));
			this.queue.startEvents().copiesToSkip(sources, true).forEach(this::skip);
		}
		catch (KafkaException | QueueException | IllegalStateException ex) {
			LOGGER.warn(
					"Queue '{}' skips the old records of {}, but could not check their side and schedule topics; any records in those run, perhaps again: {}",
					this.queue.id(), sources, ex.toString());
			if (ex instanceof WakeupException) {
				this.consumer.wakeup();
			}
		}
	}

	private void skip(SkippedCopies copies) {
		this.queue.shared().metadataLimit().commitSync(this.consumer, copies.commits(), TIMEOUT);
		LOGGER.warn(
				"Queue '{}' has no commit for '{}', and auto.offset.reset skips its old records. So it also skips {} copies in the side and schedule topics, whether they have run or not. Records that wait for their time and still run: {}",
				this.queue.id(), copies.source(), copies.skipped(), copies.kept());
	}

	/**
	 * Skips the finished copies in schedule topics, if the group has no commit of their
	 * source. No record has to wait for that, because a new copy never looks finished.
	 * Waits for the broker.
	 * @param partitions source partitions without a commit
	 */
	void skipFinished(List<TopicPartition> partitions) {
		Set<String> sources = partitions.stream()
			.map(TopicPartition::topic)
			.collect(Collectors.toCollection(TreeSet::new));
		if (sources.isEmpty()) {
			return;
		}
		try {
			for (SkippedCopies copies : this.queue.startEvents().copiesToSkip(sources, false)) {
				this.queue.shared().metadataLimit().commitSync(this.consumer, copies.commits(), TIMEOUT);
				LOGGER.info(
						"Queue '{}' has no commit for '{}'. In the schedule topic, it skips {} copies whose records have moved on, and keeps {}",
						this.queue.id(), copies.source(), copies.skipped(), copies.kept());
			}
		}
		catch (KafkaException | QueueException | IllegalStateException ex) {
			LOGGER.info(
					"Queue '{}' starts {} without offsets, and could not check their schedule topics; any records in those run, perhaps again: {}",
					this.queue.id(), sources, ex.toString());
			if (ex instanceof WakeupException) {
				this.consumer.wakeup();
			}
		}
	}

	/**
	 * Whether polled records must wait for the first commit of their partition. A
	 * partition that cannot be committed, because its topic is missing or was recreated,
	 * causes no wait.
	 */
	boolean awaitsFirstCommit(Intake intake, Predicate<OwnedPartition> canCommit) {
		if (this.uncommitted.isEmpty()) {
			return false;
		}
		this.uncommitted
			.removeIf((id) -> intake.partition(id) == null || intake.requirePartition(id).committedOffset() >= 0);
		return this.uncommitted.stream()
			.map(intake::requirePartition)
			.anyMatch((partition) -> partition.reader().hasPending() && canCommit.test(partition));
	}

}
