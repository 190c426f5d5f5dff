package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;

/**
 * Finds out how far source topics reach back. Kafka keeps a segment, and all behind it,
 * until its newest timestamp is old. A record from the future begins a new segment, so it
 * is then the first of its partition, and only the records behind it show the age.
 * <em>Thread-safe.</em>
 */
final class OldestRecords {

	private static final int SAMPLE_RECORDS = 500;

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	/** A partition is sampled again only if its start has changed. */
	private final Map<List<Object>, Sample> samples = new ConcurrentHashMap<>();

	/**
	 * The time of the oldest record of each topic that has one. It is the epoch if a
	 * partition begins only with records from the future. Waits for the broker.
	 */
	Map<String, Instant> of(KafkaCluster cluster, Collection<TopicState> topics) {
		Map<TopicPartition, LogSpan> spans = cluster.topics().spans(TopicState.visiblePartitionsOf(topics));
		Map<String, Instant> oldest = new HashMap<>();
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.toOwnTopics(cluster), cluster.time()::nanoTime)) {
			for (TopicState topic : topics) {
				for (TopicPartition partition : TopicState.visiblePartitionsOf(List.of(topic))) {
					LogSpan span = Objects.requireNonNull(spans.get(partition));
					List<Object> key = List.of(topic.identity(), partition);
					Sample sample = this.samples.get(key);
					if (sample == null || !sample.isValidFor(span)) {
						sample = read(scanner, partition, span, cluster.time().brokerNow());
						this.samples.put(key, sample);
					}
					if (sample.oldest() != null) {
						oldest.merge(topic.name(), sample.oldest(), (one, other) -> one.isBefore(other) ? one : other);
					}
				}
			}
		}
		return oldest;
	}

	private static Sample read(LetterScanner scanner, TopicPartition partition, LogSpan span, Instant now) {
		LogSpan first = new LogSpan(span.start(), Math.min(span.end(), span.start() + SAMPLE_RECORDS));
		LongSummaryStatistics times = new LongSummaryStatistics();
		Scan scan = scanner.read(Map.of(partition, first), TIMEOUT, (record) -> {
			if (record.record().timestamp() >= 0) {
				times.accept(record.record().timestamp());
			}
		});
		if (scan.stoppedBy() != StoppedBy.END) {
			throw new QueueException("The first records of '" + partition + "' could not be read in time", null);
		}
		Instant oldest = (times.getCount() > 0) ? Instant.ofEpochMilli(times.getMin()) : null;
		return new Sample(first,
				(oldest != null && oldest.isAfter(now.plus(Duration.ofDays(1)))) ? Instant.EPOCH : oldest);
	}

	private record Sample(LogSpan read, @Nullable Instant oldest) {

		boolean isValidFor(LogSpan log) {
			return log.start() == this.read.start()
					&& (log.end() == this.read.end() || this.read.size() == SAMPLE_RECORDS);
		}

	}

}
