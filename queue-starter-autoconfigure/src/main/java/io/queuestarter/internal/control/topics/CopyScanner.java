package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reads the copies in side and schedule topics for a check, without running or committing
 * them. All reads of one scanner share a time limit, so the result may be incomplete.
 * <em>Not thread-safe.</em>
 */
final class CopyScanner implements AutoCloseable {

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration MIN_SCAN_TIME = Duration.ofSeconds(1);

	private final LetterScanner scanner;

	private final Deadline deadline;

	private boolean isComplete = true;

	CopyScanner(KafkaCluster cluster, Duration limit) {
		this(LetterScanner.open(ReadAccess.toOwnTopics(cluster), cluster.time()::nanoTime), cluster, limit);
	}

	private CopyScanner(LetterScanner scanner, KafkaCluster cluster, Duration limit) {
		this.scanner = scanner;
		this.deadline = new Deadline(limit, cluster.time()::nanoTime);
	}

	/** A scanner for a check that each survey may repeat, for days. */
	static CopyScanner recurring(KafkaCluster cluster, Duration limit) {
		return new CopyScanner(LetterScanner.openRecurring(cluster), cluster, limit);
	}

	/**
	 * The time for a scan on a consumer's thread. The consumer does not poll meanwhile,
	 * and startup has checked that it may pause for this long.
	 */
	static Duration limitForConsumer(Queue queue) {
		return Collections.max(List.of(queue.settings().properties().shutdown().drainTimeout(), MIN_SCAN_TIME));
	}

	/**
	 * The side and schedule topics of the given sources, if they hold records and may be
	 * read.
	 */
	static List<TopicState> filledTopics(Queue queue, Collection<String> sources) {
		List<String> names = sources.stream().flatMap(queue.topics().sideTopics()::allFor).toList();
		return queue.cluster()
			.topics()
			.withDenialBackoff()
			.readable(names)
			.stream()
			.filter((topic) -> !TopicCatalog.ends(queue.cluster(), topic).isEmpty())
			.sorted(Comparator.comparing(TopicState::name))
			.toList();
	}

	/**
	 * Visits the copies of a group that are not settled according to its commits.
	 * @return for each partition, the offset up to which it was read
	 */
	Map<TopicPartition, Long> read(List<TopicPartition> partitions, String group,
			Map<TopicPartition, OffsetAndMetadata> commits, Consumer<ConsumerRecord<byte[], byte[]>> visitor) {
		Map<TopicPartition, LogSpan> uncommitted = new HashMap<>();
		Map<Integer, AckedSet> progress = new HashMap<>();
		this.scanner.spans(partitions, REQUEST_TIMEOUT).forEach((partition, span) -> {
			OffsetAndMetadata commit = commits.getOrDefault(partition, new OffsetAndMetadata(0));
			uncommitted.put(partition, span.from(commit.offset()));
			AckedSetCodec.decode(commit.offset(), commit.metadata())
				.ifPresent((set) -> progress.put(partition.partition(), set));
		});
		Scan scan = this.scanner.read(uncommitted, this.deadline.remaining(), (copy) -> {
			ConsumerRecord<byte[], byte[]> record = copy.record();
			AckedSet set = progress.getOrDefault(record.partition(), AckedSet.EMPTY);
			// As in the engine, a copy that names no group belongs to every group.
			if (group.equals(Objects.requireNonNullElse(copy.group(), group))
					&& (!set.settled().contains(record.offset()) || PartyRule.isCovered(set, record))) {
				visitor.accept(record);
			}
		});
		this.isComplete &= scan.stoppedBy() == StoppedBy.END;
		return scan.next();
	}

	/**
	 * Formats a number of copies for a finding, as a lower bound if the time ran out.
	 */
	String describe(long count) {
		return (this.isComplete ? "" : "at least ") + count;
	}

	/** Whether all reads so far have reached the end within the time limit. */
	boolean isComplete() {
		return this.isComplete;
	}

	@Override
	public void close() {
		this.scanner.close();
	}

}
