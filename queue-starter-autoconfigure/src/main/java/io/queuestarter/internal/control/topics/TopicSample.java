package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Who wrote a topic, judging by the headers of the first and last ten records of some
 * partitions. A queue uses this to recognize its own former topics, and those of others.
 * A name alone proves nothing: {@code trips-eu-billing-retry} may belong to {@code trips}
 * or to {@code trips-eu}.
 *
 * @param copies the different kinds of copies that were found
 * @param hasOthers whether a record was found that no queue wrote
 */
record TopicSample(Set<Copy> copies, boolean hasOthers) {

	private static final int RECORDS_AT_EACH_END = 10;

	private static final int MAX_PARTITIONS = 8;

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/**
	 * Reads a few records of a topic.
	 * @throws QueueException if the broker does not answer
	 */
	static TopicSample read(KafkaCluster cluster, List<TopicPartition> filled) {
		List<Optional<Copy>> found = new ArrayList<>();
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.toOwnTopics(cluster), cluster.time()::nanoTime)) {
			scanner.spans(filled.stream().limit(MAX_PARTITIONS).toList(), TIMEOUT).forEach((partition, span) -> {
				for (long start : new TreeSet<>(
						List.of(span.start(), Math.max(span.start(), span.end() - RECORDS_AT_EACH_END)))) {
					int wanted = found.size() + RECORDS_AT_EACH_END;
					Scan scan = scanner.scan(Map.of(partition, span.from(start)), TIMEOUT, (record) -> {
						found.add(Copy.of(record));
						return found.size() < wanted;
					});
					if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
						throw new QueueException("'" + partition + "' could not be read in time", null);
					}
				}
			});
		}
		return new TopicSample(found.stream().flatMap(Optional::stream).collect(Collectors.toSet()),
				found.contains(Optional.<Copy>empty()));
	}

	/**
	 * Finds any matching copy at or after the committed offsets of a group.
	 * @throws QueueException if they cannot be read in time
	 */
	static Optional<Copy> findUncommitted(KafkaCluster cluster, TopicState topic,
			Map<TopicPartition, OffsetAndMetadata> commits, Predicate<Copy> isWanted) {
		List<Copy> found = new ArrayList<>();
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.toOwnTopics(cluster), cluster.time()::nanoTime)) {
			Map<TopicPartition, LogSpan> spans = new HashMap<>(scanner.spans(topic.partitions(), TIMEOUT));
			spans.replaceAll(
					(partition, span) -> span.from(commits.getOrDefault(partition, new OffsetAndMetadata(0)).offset()));
			Scan scan = scanner.scan(spans, TIMEOUT, (record) -> {
				Copy.of(record).filter(isWanted).ifPresent(found::add);
				return found.isEmpty();
			});
			if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
				throw new QueueException("'" + topic.name() + "' could not be read in time", null);
			}
		}
		return found.stream().findAny();
	}

	/**
	 * Whether the topic holds nothing but waiting records. Dead letters have nearly the
	 * same headers, so ambiguous copies alone are enough only if the group has read the
	 * topic.
	 * @param isCommitted whether the group has offsets in the topic, which it never has
	 * in a dead-letter topic
	 */
	boolean isOnlyWaiting(boolean isCommitted) {
		Set<CopyKind> kinds = this.copies.stream().map(Copy::kind).collect(Collectors.toSet());
		return !this.hasOthers && !kinds.contains(CopyKind.DEAD)
				&& (isCommitted || kinds.contains(CopyKind.WAITING) || kinds.contains(CopyKind.SCHEDULED));
	}

	/**
	 * What a copy is, judging by its headers: a record in a schedule topic, a record that
	 * waits in a side topic, or a dead letter. The last two cannot always be
	 * distinguished.
	 */
	enum CopyKind {

		SCHEDULED, WAITING, WAITING_OR_DEAD, DEAD

	}

	/**
	 * A record that a queue wrote.
	 *
	 * @param group consumer group of the queue
	 * @param source source topic of the record
	 * @param kind why it was written
	 */
	record Copy(String group, String source, CopyKind kind) {

		/** Classifies a record by its headers. Returns nothing if no queue wrote it. */
		static Optional<Copy> of(DeadLetter copy) {
			String group = copy.group();
			String source = copy.originTopic();
			ConsumerRecord<?, ?> record = copy.record();
			boolean isScheduled = record.topic().endsWith(SideTopics.SCHEDULED)
					&& LenientHeaders.last(record.headers(), QueueSchedule.HEADER) != null;
			// A record that was moved without a failure names no listener. Spring
			// Kafka's dead letters name none either, but they have an exception.
			boolean hasNoFailure = copy.listener() == null
					&& record.headers().lastHeader(KafkaHeaders.DLT_EXCEPTION_FQCN) == null;
			if (group == null || source == null || (!isScheduled && !hasNoFailure && copy.listener() == null)) {
				return Optional.empty();
			}
			return Optional.of(new Copy(group, source,
					isScheduled ? CopyKind.SCHEDULED : hasNoFailure ? CopyKind.WAITING_OR_DEAD : kindOf(copy)));
		}

		/**
		 * Classifies a copy that names its listener. Format version 1 wrote the counts of
		 * both retries and timeouts to waiting records, but only counts above 0 to dead
		 * letters. So a count of 0 proves that the record waits.
		 */
		private static CopyKind kindOf(DeadLetter copy) {
			List<String> counts = List.of(DeadLetterHeaders.RETRIES, DeadLetterHeaders.TIMEOUTS);
			if (counts.stream().allMatch((name) -> copy.record().headers().lastHeader(name) != null)) {
				return counts.stream().anyMatch((name) -> HeaderHistory.number(copy.record(), name) == 0)
						? CopyKind.WAITING : CopyKind.WAITING_OR_DEAD;
			}
			// The stored name counts, because that of format version 1 proves a letter.
			String reason = LenientHeaders.text(copy.record().headers(), DeadLetterHeaders.REASON);
			return DeadLetterReason.BLOCKING.tag().equals(reason) ? CopyKind.WAITING_OR_DEAD : CopyKind.DEAD;
		}

		TopicRole role() {
			return (this.kind == CopyKind.SCHEDULED) ? TopicRole.schedule(this.source) : TopicRole.side(this.source);
		}

	}

}
