package io.queuestarter.internal.control.browse.search;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;

/**
 * One pass over all dead letters at the offsets that a filter allows, as the dry run of a
 * job needs it. The pass keeps its position, because it can take several calls of
 * {@code DeadLetterBrowser.advance}. <em>Not thread-safe.</em>
 */
public final class LetterPass {

	private final LetterSearch search;

	private final BiConsumer<DeadLetter, Boolean> visitor;

	private final Map<TopicPartition, Long> positions = new HashMap<>();

	private final Map<String, Uuid> topics = new HashMap<>();

	/** For each partition, a hash of its resolved offsets when the pass first saw it. */
	private final Map<TopicPartition, Integer> resolvedHashes = new HashMap<>();

	private final BooleanSupplier isFull;

	private long scanned;

	private long left;

	/**
	 * Creates a pass.
	 * @param filter limits the offsets
	 * @param resolvedToo whether to begin at the start of each partition
	 * @param visitor gets each record at these offsets once, and whether it is resolved
	 * @param isFull whether the visitor can take no further record for now
	 */
	public LetterPass(LetterFilter filter, boolean resolvedToo, BiConsumer<DeadLetter, Boolean> visitor,
			BooleanSupplier isFull) {
		this.isFull = isFull;
		this.search = new LetterSearch(filter, resolvedToo, Integer.MAX_VALUE, null);
		this.visitor = visitor;
	}

	/**
	 * Reads until the end or the deadline. Returns false without reading if the earlier
	 * results are stale, because letters were resolved or a topic was created again.
	 */
	public boolean advance(Map<TopicPartition, LetterLog> logs, LetterScanner scanner, Deadline deadline) {
		for (Map.Entry<TopicPartition, LetterLog> entry : logs.entrySet()) {
			LetterLog log = entry.getValue();
			int hash = log.resolved().hashCode();
			if (!log.topicId().equals(this.topics.computeIfAbsent(entry.getKey().topic(), (topic) -> log.topicId()))
					|| hash != this.resolvedHashes.computeIfAbsent(entry.getKey(), (partition) -> hash)) {
				return false;
			}
		}
		if (this.isFull.getAsBoolean()) {
			return true;
		}
		ScanPlan plan = ScanPlan.of(logs, this.search, (partition) -> this.positions.getOrDefault(partition, 0L),
				scanner, deadline);
		Scan scan = scanner.scan(LogSpan.between(plan.positions(), plan.ends()), deadline.remaining(), (letter) -> {
			this.visitor.accept(letter, plan.isResolved(letter));
			return !this.isFull.getAsBoolean();
		});
		plan.positions().putAll(scan.next());
		this.positions.putAll(scan.next());
		this.scanned += scan.scanned();
		this.left = plan.left();
		return true;
	}

	/** The next offset to read, by partition. */
	public Map<TopicPartition, Long> positions() {
		return OrderedCopy.of(this.positions);
	}

	/** The ids of the topics that the positions belong to, by name. */
	public Map<String, Uuid> topics() {
		return OrderedCopy.of(this.topics);
	}

	/** Number of records read so far. */
	public long scanned() {
		return this.scanned;
	}

	/** Number of offsets that are left to read; 0 if the pass is complete. */
	public long left() {
		return this.left;
	}

}
