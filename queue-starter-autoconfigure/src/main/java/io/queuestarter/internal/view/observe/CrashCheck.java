package io.queuestarter.internal.view.observe;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding for each partition in a crash search. After its owners have crashed
 * repeatedly, the records that may be the cause (suspects) run a few at a time or wait.
 * The finding explains to operators why the partition is slow.
 */
final class CrashCheck {

	private CrashCheck() {
	}

	/** Reports if the number of calls has turned out to fill the heap. */
	static void reportHeapLimit(Queue queue) {
		queue.findings()
			.report("heap",
					queue.lanes()
						.heapProblem()
						.map((text) -> Finding.of(Kind.HEAP_LIMIT, null, queue.time().now(), text))
						.stream()
						.toList());
	}

	static List<Finding> findings(Queue queue) {
		Set<TopicPartition> searched = queue.records()
			.stream()
			.filter(OpenRecords::hasSuspects)
			.map(OpenRecords::partition)
			.collect(Collectors.toSet());
		return queue.partitions()
			.stream()
			.filter((view) -> searched.contains(view.partition()) && view.head() != null)
			.map((view) -> new Finding(Kind.CRASH_SEARCH, view.partition().topic(), view.partition().partition(),
					view.watermark(), view.unmovedSince(),
					"its owners crashed repeatedly, so suspects run a few at a time or wait; the log has the details. If no record was the cause, use endpoint queues, action end-search"))
			.toList();
	}

}
